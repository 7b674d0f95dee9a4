import { AbortedError, RunawayError } from "../../engine/kernel/kernel.ts";
import type { CallReporter } from "../../campaign/report/calls/call-reporter.ts";
import { reporterFor } from "../../engine/trace/recording.ts";
import { knownSecrets } from "../../engine/text/secrets.ts";
import { replayLine } from "../../campaign/report/text/command-line.ts";
import { explainProgressText, renderExplanation } from "../../campaign/report/run/explain-report.ts";
import { renderFailedReplay } from "../../campaign/report/run/replay-report.ts";
import type { FailureExplanation } from "../../campaign/explain/explain.ts";
import { reasonOf } from "../../campaign/search/findings.ts";
import { optionsFor } from "../../engine/registry/registry.ts";
import { explainWatched } from "../../campaign/search/watched-trials.ts";
import { type CliContext, pageFor, printLines, toAction } from "../context.ts";
import { EXIT, type ExitCode } from "../exit-code.ts";
import { catchInterrupt } from "../interrupt.ts";
import { loadReplayable } from "../load-replayable.ts";
import { requireInvariant } from "../require-invariant.ts";
import type { ExplainFlags } from "../routes/explain.ts";
import { createStatusLine } from "../status-line.ts";
import { UsageError } from "../usage-error.ts";
import { withSystem } from "../user-subjects.ts";
import { describerOf, writeExplainedPage } from "./explained-page.ts";

async function explainPlan(context: CliContext, given: ExplainFlags, word: string): Promise<ExitCode> {
  const flags = await withSystem(given, context.process.cwd());
  const { process, takeOver } = context;
  const { stdout, stderr } = process;
  const replayable = await loadReplayable(word, flags, process);
  const { plan, registry } = replayable;
  const wanted = requireInvariant(flags.invariant, process.cwd(), replayable);
  const interrupt = catchInterrupt(process, takeOver);
  const status = createStatusLine(stderr, "at once");
  let explanation: FailureExplanation | null;
  try {
    explanation = await explainWatched(
      plan,
      {
        registry,
        isMeant: ({ invariant }) => wanted === undefined || invariant === wanted,
        runs: flags.runs,
        signal: interrupt.signal,
        onProgress: (runsDone) => status.show(explainProgressText(runsDone)),
      },
      { signal: interrupt.signal },
    );
  } catch (error) {
    status.clear();
    if (error instanceof RunawayError) {
      printLines(stdout, renderFailedReplay(plan, error, pageFor(stdout, process.env)));
      return EXIT.violation;
    }
    if (!(error instanceof AbortedError)) throw error;
    printLines(stderr, ["interrupted before there was a result"]);
    return interrupt.exitCode ?? EXIT.sigint;
  } finally {
    status.clear();
    interrupt.release();
  }
  if (explanation === null) {
    const what = flags.invariant === undefined ? "it passes" : `${flags.invariant} holds`;
    const next = `${replayLine(word, flags)} shows the run`;
    throw new UsageError(`${word}: nothing to explain, ${what}; ${next}`);
  }
  const { callStory } = explanation;
  const { system } = optionsFor(registry, plan);
  const reporter = await reporterFor<CallReporter>(system);
  const shown =
    callStory === undefined
      ? explanation
      : { ...explanation, plan: { ...plan, operations: knownSecrets.hideIn(plan.operations) } };
  if (flags.json)
    stdout.write(
      `${JSON.stringify({ ...shown, callStory: callStory && reporter?.describeCalls(callStory) }, infinityAsText, 2)}\n`,
    );
  else {
    const why = reasonOf(registry, plan, false)(explanation.violation);
    const describe = describerOf(system);
    printLines(
      stdout,
      renderExplanation(shown, why, describe, pageFor(stdout, process.env), { reporter, isFull: flags.full }),
    );
  }
  if (flags.html === undefined) return EXIT.ok;
  const command = replayLine(word, flags);
  const options = { registry, command, nodeVersion: process.version };
  const problems = await writeExplainedPage(flags.html, explanation, options);
  printLines(stderr, problems);
  return problems.length === 0 ? EXIT.ok : EXIT.usage;
}

/** Writes Infinity as a string, because `JSON.stringify` would turn it into null. */
function infinityAsText(_name: string, value: unknown): unknown {
  return value === Number.POSITIVE_INFINITY ? "Infinity" : value;
}

export default toAction(explainPlan);
