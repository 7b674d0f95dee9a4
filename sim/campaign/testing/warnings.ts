/** Prints what the built-in checks of programs warn of during a test, each once. */
import { basename, join } from "node:path";
import { warningsOf } from "../../engine/contract/built-in-checks.ts";
import { renderWarning } from "../report/run/certificate.ts";
import { plainPage } from "../report/text/page.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import { keepPlan, replayLineOf } from "./kept-plans.ts";

/** A test that passes leaves nothing to commit. */
const PLANS = "node_modules/.cache/cache-sim-warnings";

/** @param folder that of the test's failing plans */
export function createWarner(folder: string, writesPlans: boolean): (outcome: Outcome) => void {
  const printed = new Set<string>();
  return ({ plan, record, digest }) => {
    for (const warning of warningsOf(record).filter(({ summary }) => !printed.has(summary))) {
      printed.add(warning.summary);
      const replay = writesPlans
        ? `: ${replayLineOf(keepPlan(join(PLANS, basename(folder)), digest, plan))}`
        : "";
      // oxlint-disable-next-line no-console -- Test runners show it under the name of the test.
      console.warn(
        [...renderWarning(warning, plainPage), `  ${plan.scenario} with seed ${plan.seed}${replay}`].join(
          "\n",
        ),
      );
    }
  };
}
