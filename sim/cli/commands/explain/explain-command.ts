import { AbortedError, RunawayError } from "../../../engine/kernel/kernel.ts";
import { warningsOf } from "../../../engine/contract/invariant.ts";
import { NondeterminismError } from "../../../engine/kernel/tripwire.ts";
import { judgeRun, MISMATCH, savedFailureOf } from "../../../engine/failure/failure.ts";
import { errorPage } from "../../../campaign/report/html/index.ts";
import { tryWrite } from "../../write-problem.ts";
import { visible } from "../../../campaign/report/text/visible.ts";
import type { CallReporter } from "../../../campaign/report/calls/call-reporter.ts";
import { reporterFor } from "../../../engine/trace/recording.ts";
import { knownSecrets } from "../../../engine/text/secrets.ts";
import { replayLine, ownCommand } from "../../../campaign/report/text/command-line.ts";
import {
  explainProgressText,
  renderReruns,
  renderSteps,
} from "../../../campaign/report/run/explain-report.ts";
import { nextLines } from "../../../campaign/report/text/screen.ts";
import { renderFailedReplay } from "../../../campaign/report/run/replay-report.ts";
import type { FailureExplanation, FailureSteps } from "../../../campaign/explain/explain.ts";
import { NO_COMMIT, Repository } from "../../../campaign/explain/edits/repository.ts";
import { reasonOf } from "../../../engine/registry/expected-violations.ts";
import { optionsFor } from "../../../engine/registry/registry.ts";
import { explainWatched } from "../../../campaign/search/watched-trials.ts";
import { type CliContext, printLines, screenFor, toAction, withCheckSummaries } from "../../context.ts";
import { EXIT, type ExitCode } from "../../exit-code.ts";
import { loadReplayable } from "../../load-replayable.ts";
import { requireInvariant } from "../../require-invariant.ts";
import type { ExplainFlags } from "../../routes/explain.ts";
import { UsageError } from "../../usage-error.ts";
import { withSystem } from "../../user-subjects.ts";
import type { Plan } from "../../../engine/contract/plan.ts";
import { describerOf } from "../../../campaign/report/run/explanation.ts";
import { writeExplainedPage } from "./explained-page.ts";
import { warningAdvice } from "./warning-advice.ts";
import { substitutionText } from "../../../campaign/report/run/regressions-report.ts";
import { beginProgress } from "../../interrupt.ts";

/** The default budgets of the reruns. A run of Node.js programs takes far longer than one of the cache. */
const BUDGET_MS = { usual: 4000, programs: 60_000 };

async function explainPlan(context: CliContext, given: ExplainFlags, word: string): Promise<ExitCode> {
  const { process } = context;
  const flags = await withSystem(given, process.cwd());
  const { stdout, stderr } = process;
  requireCommit(flags.since, process.cwd());
  const replayable = await loadReplayable(word, flags, process);
  const { plan, registry } = replayable;
  const wanted = requireInvariant(flags.invariant, process.cwd(), replayable);
  // A plan whose runs differed must not be explained by some violation that it happens to have too.
  const meant = wanted ?? (savedFailureOf(plan)?.invariant === MISMATCH ? MISMATCH : undefined);
  const { system } = optionsFor(registry, plan);
  const reporter = await reporterFor<CallReporter>(system);
  const describe = describerOf(system);
  const page = withCheckSummaries(screenFor(process, flags), registry);
  const withoutSecrets = <Steps extends FailureSteps>(steps: Steps): Steps =>
    steps.callStory === undefined
      ? steps
      : { ...steps, plan: { ...steps.plan, operations: knownSecrets.hideIn(steps.plan.operations) } };
  let why: string | null = null;
  const isBrief = !flags.json && !flags.full;
  let printed: FailureSteps | undefined;
  let printedCount = 0;
  function printSteps(steps: FailureSteps): void {
    printed = withoutSecrets(steps);
    why = steps.kind === undefined ? reasonOf(registry, plan, false)(steps.violation) : null;
    const lines = renderSteps(printed, why, describe, page, reporter);
    printedCount = lines.length;
    work.clear();
    printLines(stdout, lines);
  }
  const defaultBudgetMs = BUDGET_MS[system.host === undefined ? "usual" : "programs"];
  const work = beginProgress(context, "at once");
  work.show("explaining: running the plan, and experiments with its code");
  let explanation: FailureExplanation | null;
  try {
    explanation = await explainWatched(
      plan,
      {
        registry,
        isMeant: ({ invariant }) => meant === undefined || invariant === meant,
        runs: flags.runs,
        since: flags.since,
        timeMsMax: flags.timeBudget ?? (flags.runs === undefined ? defaultBudgetMs : undefined),
        // The default output of a race or a partial failure shows nothing that depends on reruns.
        skipsReruns: isBrief && flags.html === undefined && plan.trials !== undefined,
        skipsTimingOfEdit: isBrief && flags.html === undefined && flags.runs === undefined,
        signal: work.signal,
        onSteps: flags.json ? undefined : printSteps,
        onProgress: (runsDone) => work.show(explainProgressText(runsDone)),
      },
      {
        signal: work.signal,
        onSubstitution: (variation) => printLines(stderr, [substitutionText(variation)]),
      },
    );
  } catch (error) {
    work.clear();
    if (error instanceof RunawayError || error instanceof NondeterminismError) {
      printLines(stdout, renderFailedReplay(plan, error, page));
      const html = errorPage(plan, replayLine(word, flags), [["error", error.message]]);
      if (flags.html !== undefined) printLines(stderr, await tryWrite(flags.html, html));
      return EXIT.violation;
    }
    if (!(error instanceof AbortedError)) throw error;
    printLines(stderr, [`interrupted before ${printed ? "the reruns ended" : "there was a result"}`]);
    return work.exitCode ?? EXIT.sigint;
  } finally {
    work.release();
  }
  if (explanation === null) {
    const { mismatch, outcome } = await judgeRun(registry, plan, { isRepeated: true, warns: true });
    if (mismatch && mismatch.isOutside !== true) {
      printLines(stdout, [page.style.bad(visible(`NOT DETERMINISTIC: ${mismatch.summary}`))]);
      return EXIT.violation;
    }
    const warned = outcome === null ? [] : warningsOf(outcome.record).map(({ invariant }) => invariant);
    if (flags.invariant === undefined && warned.length > 0)
      throw new UsageError(warningAdvice(word, "explain", warned));
    const what = flags.invariant === undefined ? "it passes" : `${flags.invariant} holds`;
    const next = `${replayLine(word, flags)} shows the run`;
    throw new UsageError(`${word}: nothing to explain, ${what}; ${next}`);
  }
  const shown = withoutSecrets(explanation);
  if (flags.json) {
    const callStory = shown.callStory && reporter?.describeCalls(shown.callStory);
    stdout.write(`${JSON.stringify({ ...shown, callStory }, infinityAsText, 2)}\n`);
  } else printLines(stdout, renderReruns(shown, printed ?? shown, describe, page, printedCount));
  const [text, command] = nextStepOf(plan, word, flags);
  const { invariant } = shown.violation;
  // The exit code says that the explanation succeeded, so this line must not read as a failure of the
  // command.
  const verdict = `${shown.skipped ? "Partly explained" : "Explained"} above: ${why === null ? "an unexpected failure" : "an expected violation"} (${visible(invariant)}).`;
  if (isBrief) printLines(stdout, ["", page.style.strong(verdict), ...nextLines(text, command, page)]);
  if (flags.html === undefined) return EXIT.ok;
  const options = { registry, command: replayLine(word, flags) };
  const problems = await writeExplainedPage(flags.html, explanation, options);
  printLines(stderr, problems);
  return problems.length === 0 ? EXIT.ok : EXIT.usage;
}

function requireCommit(since: string | undefined, cwd: string): void {
  if (since === undefined || since === NO_COMMIT) return;
  const repository = Repository.around(cwd);
  if (repository === null) throw new UsageError(`--since needs git, and a repository: ${cwd} is not in one`);
  if (repository.hashOf(since) === null)
    throw new UsageError(
      `--since: "${since}" is no commit of ${repository.root}. Check its name, or fetch it`,
    );
}

function nextStepOf(plan: Plan, word: string, flags: ExplainFlags): [text: string, command: string] {
  // `verify` needs a saved plan that records its failure, so any other plan is shrunk first.
  return savedFailureOf(plan) === undefined
    ? ["To reduce the run and save it:", replayLine(word, flags).replace(" replay ", " shrink ")]
    : ["After you have changed the code, check your fix:", ownCommand("verify", word)];
}

/** Writes Infinity as a string, because `JSON.stringify` would turn it into null. */
function infinityAsText(_name: string, value: unknown): unknown {
  return value === Number.POSITIVE_INFINITY ? "Infinity" : value;
}

export default toAction(explainPlan);
