import { planText } from "../../engine/plan/plan-text.ts";
import { type CliContext, toAction } from "../context.ts";
import { EXIT, type ExitCode } from "../exit-code.ts";
import { drawFromFile } from "../load-replayable.ts";
import type { PlanFlags } from "../routes/plan.ts";
import { withSystem } from "../user-subjects.ts";

async function printPlan({ process }: CliContext, flags: PlanFlags, word: string): Promise<ExitCode> {
  const { plan } = await drawFromFile(word, await withSystem(flags, process.cwd()), process);
  process.stdout.write(planText(plan));
  return EXIT.ok;
}

export default toAction(printPlan);
