/** The bundle entry `fuzz`: what the operations `edge`, `own` and `model` of a plan run. */
import { createPick, must } from "../workload/api/api-call.ts";
import type { FuzzEntry } from "../workload/api/fuzz-entry.ts";
import { own } from "./cluster/index.ts";
import { compareWithModel } from "./model/compare.ts";
import { runNamedFuzzer } from "./named-fuzzers.ts";

export const entry: FuzzEntry = {
  async edge(id, name) {
    const problem = await runNamedFuzzer(createPick(id), name);
    must(problem === null, problem ?? "");
  },
  own,
  model: compareWithModel,
};
