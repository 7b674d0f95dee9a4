import { join } from "node:path";
import { useReportFolder } from "../../../engine/files/report-folders.ts";
import type { Plan, PlanRegression } from "../../../engine/contract/plan.ts";
import { AbortedError, RunawayError } from "../../../engine/kernel/kernel.ts";
import { replayLine, ownCommand } from "../../../campaign/report/text/command-line.ts";
import { explainProgressText } from "../../../campaign/report/run/explain-report.ts";
import { nextLines } from "../../../campaign/report/text/screen.ts";
import { partTexts, renderShrunk, shrinkProgressText } from "../../../campaign/report/run/shrink-report.ts";
import { renderFailedReplay } from "../../../campaign/report/run/replay-report.ts";
import { visible } from "../../../campaign/report/text/visible.ts";
import { warningAdvice } from "../explain/warning-advice.ts";
import { reasonOf } from "../../../engine/registry/expected-violations.ts";
import type { Registry } from "../../../engine/registry/registry.ts";
import { planText } from "../../../engine/plan/plan-text.ts";
import { asRegression } from "../../../engine/regressions/regressions.ts";
import { withFailure } from "../../../engine/failure/failure.ts";
import {
  explainWatched,
  type FirstRunOptions,
  shrinkWatched,
} from "../../../campaign/search/watched-trials.ts";
import type { Shrinking, ShrinkOptions, Shrunk } from "../../../engine/shrink/shrink.ts";
import {
  type CliContext,
  printLines,
  screenFor,
  toAction,
  printText,
  withCheckSummaries,
} from "../../context.ts";
import { EXIT, type ExitCode } from "../../exit-code.ts";
import { loadReplayable, type Replayable } from "../../load-replayable.ts";
import { requireInvariant } from "../../require-invariant.ts";
import type { ShrinkFlags } from "../../routes/shrink.ts";
import { newRegressionFile } from "../../scenario-files.ts";
import { writeExplainedPage } from "../explain/explained-page.ts";
import { shrunkFileName } from "../../../campaign/search/plan-files.ts";
import { shrunkRun, shrunkStory } from "./shrunk-story.ts";
import { UsageError } from "../../usage-error.ts";
import { withSystem } from "../../user-subjects.ts";
import { tryWrite } from "../../write-problem.ts";
import { substitutionText } from "../../../campaign/report/run/regressions-report.ts";
import { beginProgress } from "../../interrupt.ts";

async function shrinkPlan(context: CliContext, given: ShrinkFlags, word: string): Promise<ExitCode> {
  const { process } = context;
  const flags = await withSystem(given, process.cwd());
  const { stdout, stderr } = process;
  const replayable = await loadReplayable(word, flags, process);
  const { plan, registry } = replayable;
  const wanted = requireInvariant(flags.invariant, process.cwd(), replayable);
  const file = targetFile(flags, plan);
  const page = withCheckSummaries(screenFor(process, flags), registry);
  const whyExpected = reasonOf(registry, plan, false);
  const work = beginProgress(context, "at once");
  const shrinking = await shrinkEnding(plan, {
    registry,
    isMeant: ({ invariant }) => wanted === undefined || invariant === wanted,
    preferred: (violation) => whyExpected(violation) === null,
    isThorough: flags.thorough,
    candidatesMax: flags.candidates,
    timeMsMax: flags.timeBudget,
    signal: work.signal,
    onSubstitution: (variation) => printLines(stderr, [substitutionText(variation)]),
    onProgress: (progress) => work.show(shrinkProgressText(progress, plan.faults.length)),
  }).finally(work.release);

  switch (shrinking.kind) {
    case "passes":
      if (shrinking.warned !== undefined && shrinking.broken.length === 0)
        throw new UsageError(warningAdvice(word, "shrink", shrinking.warned));
      throw new UsageError(nothingToShrink(word, flags.invariant, shrinking.broken));
    case "nondeterministic":
      printLines(stdout, [
        page.style.bad(visible(`NOT DETERMINISTIC: ${shrinking.mismatch.summary}`)),
        "shrink needs a plan that runs deterministically",
      ]);
      return EXIT.violation;
    case "interrupted":
      printLines(stderr, ["interrupted before the first run ended: there is no result"]);
      return work.exitCode ?? EXIT.sigint;
    case "unfinished":
      printLines(stdout, renderFailedReplay(plan, shrinking.error, page));
      return EXIT.violation;
    case "shrunk":
  }
  const why = shrinking.plan.failure?.kind === undefined ? whyExpected(shrinking.violation) : null;
  const kept = keptPlan(shrinking, replayable, flags, why === null ? "passes" : "fails");
  const problems = await tryWrite(
    file,
    planText(kept),
    "the plan is printed; --out FILE writes it elsewhere",
  );
  const story = await shrunkStory(shrinking, registry, page);
  printLines(stdout, renderShrunk(shrinking, why, page, story, await shrunkRun(shrinking, registry)));
  if (problems.length > 0) {
    // Print the plan if it cannot be saved, because shrinking may have taken minutes.
    printLines(stdout, ["", planText(kept)]);
    printLines(stderr, problems);
    return EXIT.usage;
  }
  const command = (name: string): string => ownCommand(name, file);
  printLines(stdout, ["", visible(`written to ${file}`)]);
  if (flags.full)
    printLines(
      stdout,
      ["replay", "explain"].map((name) => `  ${page.style.command(command(name))}`),
    );
  const code =
    work.exitCode ??
    (flags.html === undefined ? EXIT.ok : await writePage(context, flags.html, shrinking, registry, file));
  if (!flags.full)
    printLines(stdout, nextLines("To see the steps that lead to the failure:", command("explain"), page));
  return code;
}

async function writePage(
  context: CliContext,
  html: string,
  { plan, original, violation }: Shrunk,
  registry: Registry,
  file: string,
): Promise<ExitCode> {
  const { stdout, stderr } = context.process;
  const work = beginProgress(context, "at once");
  let problems: string[];
  try {
    const explanation = await explainWatched(plan, {
      registry,
      isMeant: ({ invariant }) => invariant === violation.invariant,
      signal: work.signal,
      onProgress: (runsDone) => work.show(explainProgressText(runsDone)),
    });
    if (explanation === null) throw new Error("the shrunk plan no longer fails");
    problems = await writeExplainedPage(html, explanation, {
      registry,
      command: replayLine(file, {}),
      facts: [["shrunk from", partTexts(original).join(", ")]],
    });
  } catch (error) {
    if (!(error instanceof AbortedError)) throw error;
    work.clear();
    printLines(stderr, ["interrupted before the HTML report was written"]);
    return work.exitCode ?? EXIT.sigint;
  } finally {
    work.release();
  }
  printLines(stderr, problems);
  if (problems.length > 0) return EXIT.usage;
  printText(stdout, `HTML report written to ${html}`);
  return EXIT.ok;
}

/**
 * Shrinks a plan. An interruption, or a run that never ends, is returned as a result instead of being thrown.
 */
async function shrinkEnding(
  plan: Plan,
  {
    onSubstitution,
    ...options
  }: ShrinkOptions & Required<Pick<FirstRunOptions, "signal" | "onSubstitution">>,
): Promise<Shrinking> {
  try {
    return await shrinkWatched(plan, options, { signal: options.signal, onSubstitution });
  } catch (error) {
    if (error instanceof AbortedError) return { kind: "interrupted" };
    if (error instanceof RunawayError) return { kind: "unfinished", error };
    throw error;
  }
}

function targetFile({ save, out, force, story, expect }: ShrinkFlags, plan: Plan): string {
  if (save === undefined) {
    if (story !== undefined || expect !== undefined || force) {
      throw new UsageError("--story, --expect and --force are for a regression: add --save NAME");
    }
    return out ?? join(useReportFolder("reports"), shrunkFileName(plan));
  }
  if (out !== undefined) throw new UsageError("--save says where the plan goes: leave out --out");
  return newRegressionFile(save, force);
}

/** The plan to write: a regression with `--save`, and otherwise a plan without an expected result. */
function keptPlan(
  { plan, fingerprint, violation }: Shrunk,
  { origin = plan.failure?.origin }: Replayable,
  flags: ShrinkFlags,
  usual: PlanRegression["expected"],
): Plan {
  const failing = withFailure(
    plan,
    { kind: plan.failure?.kind ?? "violation", fingerprint, violation },
    origin,
  );
  if (flags.save === undefined) return failing;
  const { story = failing.failure.story, expect = usual } = flags;
  return asRegression({ ...failing, failure: { ...failing.failure, story } }, expect);
}

function nothingToShrink(word: string, invariant: string | undefined, broken: readonly string[]): string {
  if (broken.length === 0) return `${word}: nothing to shrink, it passes`;
  return `${word}: nothing to shrink, ${invariant ?? "it"} holds; broken: ${broken.join(", ")}`;
}

export default toAction(shrinkPlan);
