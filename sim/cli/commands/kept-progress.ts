import { type KeptRunOptions, runKeptPlans } from "../../campaign/search/kept-runs.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { count, counted } from "../../campaign/report/text/units.ts";
import { createStatusLine } from "../status-line.ts";

/** Runs plans of earlier failures, and shows the progress. @param noun what the progress calls one of them */
export type RunKept = (plans: readonly Plan[], noun: string) => ReturnType<typeof runKeptPlans>;

/** Fewer plans than this are done before anybody wonders. */
const MANY_PLANS = 10;

export function withProgress(
  stderr: NodeJS.WriteStream,
  options: Omit<KeptRunOptions, "onProgress">,
): RunKept {
  return async (plans, noun) => {
    const status = createStatusLine(stderr, plans.length < MANY_PLANS ? "when slow" : "at once");
    const all = counted(plans.length, noun);
    try {
      return await runKeptPlans(plans, {
        ...options,
        onProgress: (doneCount) => status.show(`replaying ${all}: ${count(doneCount)} done`),
      });
    } finally {
      status.clear();
    }
  };
}
