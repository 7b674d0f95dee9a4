import { statSync } from "node:fs";
import { hasOwnCode } from "../../../campaign/search/require-end.ts";
import { isInvariantFile } from "../../../engine/contract/invariant-file.ts";
import { isSubjectFile } from "../../../engine/contract/subject-file.ts";
import { shippedFile } from "../../../engine/files/shipped-files.ts";
import { readPlan } from "../../../engine/plan/load/load-file.ts";
import { looksLikeTrace, readTrace } from "../../../engine/trace/load-trace.ts";
import { type CliContext, toAction } from "../../context.ts";
import type { ExitCode } from "../../exit-code.ts";
import { knownNames } from "../../known.ts";
import type { ReplayFlags } from "../../routes/replay.ts";
import { isInspected } from "./replay-flags.ts";
import { replayInThread } from "./replay-watchdog.ts";
import { tryOr } from "../../../engine/kernel/try-or.ts";

/**
 * Replays a plan. User code may loop forever, so it is loaded and run in a worker thread that this thread can
 * terminate.
 */
async function replayCommand(context: CliContext, flags: ReplayFlags, ...words: string[]): Promise<ExitCode> {
  const needsThisThread = isInspected(flags) || flags.real || flags.diff || flags.step;
  if (!needsThisThread && namesOwnCode(words[0] ?? "", flags, context.process.cwd()))
    return replayInThread(context, flags, words);
  return (await import("./replay-plan.ts")).replayPlan(context, flags, words);
}

/** Whether the replay involves user code, decided without loading that code. */
function namesOwnCode(source: string, { system, policy, invariant }: ReplayFlags, cwd: string): boolean {
  if (system !== undefined || isInvariantFile(invariant ?? "")) return true;
  if (policy !== undefined) return isSubjectFile(policy);
  const file = shippedFile(source, cwd) ?? source;
  if (!canBeReadTwice(file)) return false;
  if (looksLikeTrace(file)) {
    const trace = readTrace(file, knownNames);
    return trace.ok && hasOwnCode(trace.value.plan);
  }
  const plan = readPlan(file, knownNames);
  return plan.ok && hasOwnCode(plan.value);
}

/** Whether this is a regular file. Reading a pipe would consume its contents. */
function canBeReadTwice(file: string): boolean {
  return tryOr(() => statSync(file).isFile(), false);
}

export default toAction(replayCommand);
