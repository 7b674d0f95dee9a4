/**
 * The entry point of the `fuzz` bundle. It exports the fuzzers that a plan runs through operations named
 * `edge`, `own` and `model`.
 */
import { createPick, must } from "../workload/api/api-call.ts";
import type { FuzzerName } from "../workload/fuzzer-names.ts";
import { own } from "./cluster/index.ts";
import { compareWithModel } from "./model/compare.ts";
import { runNamedFuzzer } from "./named-fuzzers.ts";

/**
 * The fuzzers that a plan can run. Each returns a promise that rejects if the cache gave a wrong response.
 */
export const entry = {
  /** Runs one fuzzer in its own virtual time. Without a name, the id chooses one of `DEFAULT_EDGES`. */
  async edge(id: string, name: FuzzerName | undefined): Promise<void> {
    const problem = await runNamedFuzzer(createPick(id), name);
    must(problem === null, problem ?? "");
  },
  /**
   * Starts a small private cluster on the current simulated machine, using that machine's clock, and injects
   * faults into it.
   */
  own,
  /**
   * Runs random calls on a randomly configured cluster, and compares the results with a reference model. The
   * simulated machine that runs this test must not be paused.
   */
  model: compareWithModel,
};
