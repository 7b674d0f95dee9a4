/** The `fuzz` bundle entry, which implements the plan operations `edge`, `own` and `model`. */
import { createPick, must } from "../workload/api/api-call.ts";
import type { FuzzerName } from "../workload/fuzzer-names.ts";
import { own } from "./cluster/index.ts";
import { compareWithModel } from "./model/compare.ts";
import { runNamedFuzzer } from "./named-fuzzers.ts";

/** Each function rejects if the cache gave a wrong response. */
export const entry = {
  /** Runs one fuzzer in its own virtual time. Without a name, the id chooses one of `DEFAULT_EDGES`. */
  async edge(id: string, name: FuzzerName | undefined): Promise<void> {
    const problem = await runNamedFuzzer(createPick(id), name);
    must(problem === null, problem ?? "");
  },
  /** Injects faults into a small cluster that runs on the machine's clock. */
  own,
  /** Compares a random cluster with a model. The machine must not pause meanwhile. */
  model: compareWithModel,
};
