import { planText } from "../../engine/plan/plan-text.ts";
import { type CliContext, toAction } from "../context.ts";
import { EXIT, type ExitCode } from "../exit-code.ts";
import { drawFromFile, type SeedFlags } from "../load-replayable.ts";
import { withSystem } from "../user-subjects.ts";

export type PlanFlags = Required<Pick<SeedFlags, "seed">> &
  Pick<SeedFlags, "system" | "variant" | "policy" | "invariant" | "strategy" | "under" | "release">;

/** Prints the plan that a seed draws from a scenario. */
async function printPlan({ process }: CliContext, flags: PlanFlags, word: string): Promise<ExitCode> {
  const { plan } = await drawFromFile(word, await withSystem(flags, process.cwd()), process);
  process.stdout.write(planText(plan));
  return EXIT.ok;
}

export default toAction(printPlan);
