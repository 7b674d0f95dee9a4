/** What the searches of orders and of durations have in common. */
import { type CaseResult, notApplicable } from "../../engine/contract/account.ts";
import { userLines } from "../../engine/kernel/user-lines.ts";
import type { SweptCase } from "./coverage.ts";
import type { PlacedFault } from "./placed-fault.ts";
import type { FinishedRun } from "./script-runner.ts";
import { methodOf } from "./sweep.ts";
import { anchorText, type TrackedCall } from "./tracked-call.ts";

export interface StallSearch {
  readonly faultFree: FinishedRun;
  /** Runs the script. Throws if it fails, unless `isExcused` accepts the failure. */
  readonly run: (
    faults: readonly PlacedFault[],
    isExcused?: (failed: FinishedRun) => boolean,
  ) => Promise<FinishedRun>;
  readonly runsMax: number;
  readonly stallMsMax: number;
}

export const TOO_LONG = notApplicable("the stall would be too long (raise stallMsMax)");

export function stallCase(call: TrackedCall, outcome: SweptCase["outcome"], result: CaseResult): SweptCase {
  const source = call.programLine ?? userLines(call.at)[0] ?? "";
  return { ...result, call: anchorText(call), source, outcome, place: `${source} ${methodOf(call)}` };
}
