import { basename, dirname, join } from "node:path";
import { warningsOf } from "../../../engine/contract/invariant.ts";
import { useReportFolder } from "../../../engine/files/report-folders.ts";
import { renderViolation } from "../../../campaign/report/run/certificate.ts";
import { renderTwice } from "../../../campaign/report/run/divergence.ts";
import { AbortedError } from "../../../engine/kernel/kernel.ts";
import type { Chooser } from "../../../engine/kernel/choices.ts";
import type { KernelEvent } from "../../../engine/kernel/trace-sink.ts";
import { reporterOf } from "../../../campaign/report/calls/call-reporter.ts";
import { storyJson } from "../../../campaign/report/calls/story-json.ts";
import { withoutSecrets } from "../../../engine/trace/without-secrets.ts";
import { replayLine, ownCommand } from "../../../campaign/report/text/command-line.ts";
import type { Page } from "../../../campaign/report/text/page.ts";
import { nextLines } from "../../../campaign/report/text/screen.ts";
import { renderPlan } from "../../../campaign/report/run/plan-summary.ts";
import {
  renderFailedReplay,
  renderReplay,
  replayVerdict,
} from "../../../campaign/report/run/replay-report.ts";
import {
  eventProblem,
  renderAround,
  renderJournals,
  renderState,
  renderUntil,
  runTitle,
} from "../../../campaign/report/run/replay-views.ts";
import { renderTraceCheck, renderTraceDifference } from "../../../campaign/report/run/trace-difference.ts";
import { visible } from "../../../campaign/report/text/visible.ts";
import { wrap } from "../../../campaign/report/text/wrap.ts";
import type { Plan } from "../../../engine/contract/plan.ts";
import { runsPrograms } from "../../../engine/contract/program-steps.ts";
import { without } from "../../../engine/kernel/collections.ts";
import type { Outcome } from "../../../engine/run/outcome.ts";
import { run } from "../../../engine/run/run.ts";
import { reasonOf } from "../../../engine/registry/expected-violations.ts";
import { gapsIn, untestedText } from "../../../engine/regressions/gaps.ts";
import { decisiveRun } from "../../../engine/regressions/run-kept.ts";
import { variationCountOf } from "../../../engine/regressions/variations.ts";
import type { RunOptions } from "../../../engine/run/run-options.ts";
import { substitutionText } from "../../../campaign/report/run/regressions-report.ts";
import {
  type Failure,
  failuresOf,
  isUnexpected,
  type JudgeOptions,
  judgeRun,
  MISMATCH,
  savedFailureOf,
  withBoundsMeasured,
} from "../../../engine/failure/failure.ts";
import { optionsFor } from "../../../engine/registry/registry.ts";
import { pageFileName } from "../../../campaign/search/plan-files.ts";
import { requireEnd } from "../../../campaign/search/require-end.ts";
import { type RecordedTwice, recordTwice } from "../../../engine/trace/determinism.ts";
import { type LoadedTrace, looksLikeTrace, readTrace } from "../../../engine/trace/load-trace.ts";
import { type Replay, replay } from "../../../engine/trace/replay.ts";
import { type CliContext, printLines, printText, screenFor, withCheckSummaries } from "../../context.ts";
import { EXIT, type ExitCode } from "../../exit-code.ts";
import { catchInterrupt } from "../../interrupt.ts";
import { knownNames } from "../../known.ts";
import { openInBrowser } from "../../open-in-browser.ts";
import { loadReplayable, type Replayable } from "../../load-replayable.ts";
import type { ReplayFlags } from "../../routes/replay.ts";
import { rejectRealOnlyFlags } from "../real/real-flags.ts";
import { writeReplayFiles } from "./replay-files.ts";
import { type ReplayWatch, watchReplay } from "../../watch-replay.ts";
import { replayFiles, isInspected } from "./replay-flags.ts";
import { requireTerminal, stepThrough } from "./step-through.ts";
import { loadedOrThrow, UsageError } from "../../usage-error.ts";
import { registryOfPlan, subjectPath, withSystem } from "../../user-subjects.ts";
import { withMovedReleases } from "../../user-releases.ts";
import { openedOn } from "../../../engine/trace/opened-on.ts";
import { requireInvariant } from "../../require-invariant.ts";
import { thisWriter } from "../../../campaign/report/run/trace-lines.ts";
import { learnSteps } from "../../../engine/run/learn-steps.ts";

/** The interface to a supervising thread, which terminates this thread if a run hangs. */
export interface ReplaySupervisor {
  begin(heading: readonly string[]): void;
  /** Restarts the time limit, which applies to each run separately. */
  nextRun(): void;
  heartbeat(): void;
  end(): void;
}

/**
 * Runs one plan, records every event, and prints the run.
 *
 * @param watchdog if absent, user code is first run in another thread to check that it terminates
 */
export async function replayPlan(
  context: CliContext,
  given: ReplayFlags,
  words: readonly string[],
  watchdog?: ReplaySupervisor,
): Promise<ExitCode> {
  const debugging =
    isInspected(given) && !given.real
      ? (await import("../../debugger/attach.ts")).openInspector(context, given)
      : null;
  const flags = await withSystem(given, context.process.cwd());
  const { process } = context;
  if (flags.real) return (await import("./real-replay.ts")).replayReal(context, flags, words);
  rejectRealOnlyFlags(flags);
  const { source, other } = replayFiles(words, flags);
  const output = new ReplayOutput(process, flags, source);
  const { page } = output;
  if (flags.diff) return compareTraces(context, source, other ?? source, page);
  if (flags.step) requireTerminal(process);
  const written = looksLikeTrace(source) ? loadedOrThrow(readTrace(source, knownNames)) : null;
  const replayable =
    written === null
      ? await loadReplayable(source, flags, process)
      : await recordedPlan(written.plan, source, flags, process.cwd());
  const { registry, source: scenario } = replayable;
  let { plan } = replayable;
  requireMachine(flags, plan.cluster.machines);
  const interrupt = catchInterrupt(process, context.takeOver);
  const watch = watchReplay(plan, (line) => printLines(process.stderr, debugging === null ? [line] : []));
  const { step, ...hooks } = supervisionHooks(watch, interrupt.signal, watchdog);
  const options = { ...optionsFor(registry, plan), ...hooks };
  const reruns: Reruns = { twice: null, plainDigest: null, written };
  let replayed: Replay;
  let measured: Outcome | undefined;
  try {
    if (debugging === null) {
      if (watchdog === undefined)
        await requireEnd(plan, { limitMs: flags.runLimit, signal: interrupt.signal });
      else watchdog.begin(renderPlan(plan, page));
      const record = async (): Promise<[Replay, Outcome]> => {
        if (flags.twice || savedFailureOf(plan)?.invariant === MISMATCH) await rerun(plan, options, reruns);
        const recorded = await replay(plan, { ...options, trace: { event() {}, step } });
        return [recorded, await withBoundsMeasured(recorded.outcome, options, scenario)];
      };
      [replayed, measured] = await record();
      if (written === null && isReproduced(replayed, reruns)) {
        const decisive = await decisiveAfter(measured, replayable, { ...hooks, isStrict: flags.strict });
        if (decisive.plan !== plan) {
          plan = decisive.plan;
          output.printSubstitution(decisive.variation);
          [replayed, measured] = await record();
        }
      }
    } else {
      // Restore the default Ctrl-C behaviour, because a handler cannot run while the debugger has paused the
      // thread.
      interrupt.release();
      // Measure the programs' startup time before debugging begins. Measuring runs user code, which must not
      // stop at `--break-at`.
      const timed = (await options.system.fitPlan?.(plan, options))?.plan ?? plan;
      replayed = await replay(timed, { ...options, trace: debugging.begin() });
    }
  } catch (error) {
    const outOfMemory = watch.problem();
    if (outOfMemory !== null) throw new UsageError(outOfMemory);
    output.printUnfinished(plan, error, reruns);
    return error instanceof AbortedError ? (interrupt.exitCode ?? EXIT.sigint) : EXIT.violation;
  } finally {
    watchdog?.end();
    debugging?.end();
    interrupt.release();
  }
  const wanted = requireInvariant(flags.invariant, process.cwd(), { plan, registry });
  replayed = openedOn(replayed, wanted ?? savedFailureOf(plan)?.invariant, plan.regression?.story);
  const whyExpected = reasonOf(registry, plan, flags.strict);
  const shown = withoutSecrets(replayed);
  const views = viewLines(shown, flags, page);
  const log = flags.log ?? (flags.full ? "violation" : "none");
  const report = (): string[] =>
    renderReplay(shown, reruns.plainDigest, whyExpected, log, withCheckSummaries(page, registry));
  if (flags.json) process.stdout.write(`${storyJson(shown, whyExpected, flags.print === "calls")}\n`);
  else if (flags.step) await stepThrough(process, shown, whyExpected);
  else printLines(process.stdout, views ?? (flags.open ? [runTitle(replayed, page)] : report()));
  // Under a debugger, the further runs that bounds need are left out, and so are the bounds.
  const judged = measured === undefined ? without(plan, "expect") : plan;
  const failures = failuresOf(registry, judged, { outcome: measured ?? replayed.outcome }, flags.strict);
  output.printBounds(failures);
  const gaps = hasPassed(plan, failures) ? gapsIn(shown.outcome) : null;
  if (gaps !== null) output.printGaps(gaps);
  output.printComparisons(shown, reruns);

  const isWritten = await output.writeFiles(replayed, { plan, registry }, whyExpected, other);
  const problem = isReproduced(replayed, reruns) ? (gaps?.isUntested === true ? NOT_TESTED : null) : NOT_SAME;
  const isTested = gaps?.isUntested === false && written === null && debugging === null;
  output.printVerdict(shown.outcome, failures, problem, isTested);
  if (!isWritten) return EXIT.usage;
  return failures.some(isUnexpected) || problem !== null ? EXIT.violation : EXIT.ok;
}

const NOT_TESTED = "NOT TESTED: the run no longer reaches the situation in which the plan failed.";
const NOT_SAME = "FAILED: two runs of the same plan differ.";

/** The other runs of the same plan with which a replay is compared. Each is null if there was no such run. */
interface Reruns {
  /** The two recorded runs of `--twice`. */
  twice: RecordedTwice | null;
  /** The digest of a run without tracing. */
  plainDigest: string | null;
  /** The trace file that is being replayed. */
  readonly written: LoadedTrace | null;
}

/** Call this before any other run of the plan, because some nondeterminism appears only in the first. */
async function rerun(plan: Plan, options: RunOptions, reruns: Reruns): Promise<void> {
  reruns.twice = await recordTwice(plan, options);
  // Also run without tracing, as a campaign does, to check that tracing does not change the result.
  reruns.plainDigest = (await run(await learnSteps(plan, options), options)).digest;
}

/** Finds the run that decides the verdict, given the outcome of the plan as it was saved. */
function decisiveAfter(outcome: Outcome, { plan, registry }: Replayable, options: JudgeOptions) {
  const first = { outcome, failures: failuresOf(registry, plan, { outcome }, options.isStrict) };
  return decisiveRun(plan, async (each) => (each === plan ? first : judgeRun(registry, each, options)));
}

/** Whether the plan records a failure, and its run shows neither that failure nor an unexpected one. */
function hasPassed(plan: Plan, failures: readonly Failure[]): boolean {
  const own = savedFailureOf(plan)?.invariant;
  return (
    own !== undefined && !failures.some((each) => isUnexpected(each) || each.violation.invariant === own)
  );
}

function isReproduced(
  { outcome: { digest }, traceHash }: Replay,
  { twice, plainDigest, written }: Reruns,
): boolean {
  return (
    digest === (plainDigest ?? digest) &&
    (twice?.mismatch ?? null) === null &&
    (written === null || written.traceHash === traceHash)
  );
}

/** The run options that send heartbeats to the watchdog, and stop a run on Ctrl-C or when memory runs out. */
function supervisionHooks(watch: ReplayWatch, signal: AbortSignal, watchdog: ReplaySupervisor | undefined) {
  return {
    isAborted: (nowUs: number): boolean => {
      watchdog?.heartbeat();
      return watch.isFull(nowUs) || signal.aborted;
    },
    step: (next: KernelEvent): void => {
      watchdog?.heartbeat();
      watch.step(next);
    },
    // Every run asks for its chooser once at its start, so this also tells the watchdog that a new run has
    // begun.
    chooser: (usual: Chooser): Chooser => {
      watchdog?.nextRun();
      return usual;
    },
  };
}

/** Prints the notes around a replay's report. With `--json` they go to stderr. */
class ReplayOutput {
  readonly page: Page;
  private readonly process: CliContext["process"];
  private readonly flags: ReplayFlags;
  /** The plan, trace or scenario, as named on the command line. */
  private readonly source: string;

  constructor(process: CliContext["process"], flags: ReplayFlags, source: string) {
    const { until, around, state, print, log = "none" } = flags;
    // These flags ask for something other than the usual report, which needs the whole width.
    const hasView =
      (until ?? around ?? state ?? print) !== undefined || flags.diff || flags.step || flags.json;
    this.page = screenFor(process, { full: flags.full || hasView || log !== "none" });
    this.process = process;
    this.flags = flags;
    this.source = source;
  }

  /** Says that a variation of the saved plan is replayed instead of the plan itself. */
  printSubstitution(variation: number): void {
    this.print([substitutionText(variation), ""]);
  }

  printUnfinished(plan: Plan, error: unknown, { twice }: Reruns): void {
    if (error instanceof AbortedError)
      return printLines(this.process.stderr, ["interrupted before the run ended: there is no result"]);
    this.print(renderFailedReplay(plan, error, this.page));
    this.printTwice(twice);
  }

  /** Prints the bounds that the run crossed. The report of the run has only its violations. */
  printBounds(failures: readonly Failure[]): void {
    for (const { kind, violation } of failures)
      if (kind === "bound") this.print(["", ...renderViolation(violation, null, this.page)]);
  }

  /**
   * Ends the output with the verdict and the next command.
   * @param problem a verdict that overrides the run's own
   * @param isGone whether the plan records a failure, and its runs tested that failure and passed
   */
  printVerdict(
    outcome: Outcome,
    failures: readonly Failure[],
    problem: string | null,
    isGone: boolean,
  ): void {
    const { page, source, flags } = this;
    const verify = ownCommand("verify", source);
    // Say how little a passing plan proves, since an incomplete fix may pass it.
    if (problem === null && isGone) {
      const count = variationCountOf(outcome.plan);
      const others = count > 0 ? `, and so do its ${count} variations` : "";
      const text = `The plan passes${others}. To check a fix on other plans too:`;
      return this.print(["", ...nextLines(text, verify, page)]);
    }
    if (page.isBrief !== true || flags.open) return;
    const failureCount = failures.filter(isUnexpected).length;
    const verdict = problem ?? replayVerdict(outcome, failureCount);
    const passed = warningsOf(outcome.record).length > 0 ? page.style.notable : page.style.good;
    const lines = ["", (problem !== null || failureCount > 0 ? page.style.bad : passed)(verdict)];
    const own = replayLine(source, flags);
    const { trials, regression: saved, otherChoices } = outcome.plan;
    const isSmall = trials !== undefined || basename(dirname(source)) === "regressions";
    const [text, command] =
      failures.length === 0 || problem !== null || looksLikeTrace(source) || (isSmall && saved === undefined)
        ? ["To see the run as a diagram:", `${own} --open`]
        : isSmall && runsPrograms(outcome.plan)
          ? ["After you have changed the code, check your fix:", verify]
          : otherChoices === "mildest"
            ? ["To see the steps that led to it:", own.replace(" replay ", " explain ")]
            : [
                "To reduce the run to the operations and faults that matter:",
                own.replace(" replay ", " shrink "),
              ];
    this.print([...lines, ...nextLines(text, command, page)]);
  }

  /** Says what a saved plan that passes no longer exercises. */
  printGaps(gaps: ReturnType<typeof gapsIn>): void {
    const { source, page } = this;
    if (gaps.phrases.length === 0) return;
    const text = gaps.isUntested
      ? `${source} ${untestedText(gaps)}`
      : `${source}: ${gaps.phrases.join("; ")}`;
    this.print(["", ...wrap(visible(text), page.width).map(page.style[gaps.isUntested ? "bad" : "notable"])]);
  }

  printComparisons(shown: Replay, { twice, written }: Reruns): void {
    this.printTwice(twice);
    if (written === null) return;
    const here = thisWriter();
    this.print(["", ...renderTraceCheck({ name: this.source, trace: written }, shown, here, this.page)]);
  }

  /** Writes the files that the flags ask for. Returns false if one could not be written. */
  async writeFiles(
    replayed: Replay,
    ran: Replayable,
    whyExpected: ReturnType<typeof reasonOf>,
    exportFile: string | null,
  ): Promise<boolean> {
    const { process, flags, source } = this;
    const html =
      flags.html ??
      (flags.open ? join(useReportFolder("reports"), pageFileName(replayed.outcome.plan)) : undefined);
    const files = { trace: flags.trace, html, exportKind: flags.export, exportFile };
    const command = replayLine(source, flags);
    const problems = await writeReplayFiles(replayed, { ...files, ran, command, whyExpected });
    printLines(process.stderr, problems);
    if (problems.length > 0) return false;
    if (html !== undefined) this.printPagePath(html, flags.open && (await openInBrowser(html, process)));
    return true;
  }

  private printPagePath(html: string, isOpen: boolean): void {
    if (!this.flags.open) return this.print([visible(`diagram written to ${html}`)]);
    printText(this.process.stdout, isOpen ? `${html} opens in your browser` : `open ${html} in a browser`);
  }

  private printTwice(twice: RecordedTwice | null): void {
    if (twice !== null) this.print(["", ...renderTwice(twice, this.page)]);
  }

  private print(lines: readonly string[]): void {
    printLines(this.flags.json ? this.process.stderr : this.process.stdout, lines);
  }
}

async function recordedPlan(
  written: Plan,
  file: string,
  { release, system, policy, seed = written.seed }: ReplayFlags,
  cwd: string,
): Promise<Replayable> {
  const isOtherPolicy =
    system === undefined && subjectPath(policy ?? written.policy, cwd) !== subjectPath(written.policy, cwd);
  if (isOtherPolicy || seed !== written.seed) {
    throw new UsageError(
      `${file} is a trace of ${written.policy} with seed ${written.seed}: leave out --policy and --seed`,
    );
  }
  const plan = withMovedReleases(written, release, cwd);
  return { plan, registry: await registryOfPlan(plan, file) };
}

function compareTraces({ process }: CliContext, first: string, second: string, page: Page): ExitCode {
  const traceIn = (name: string) => ({ name, trace: loadedOrThrow(readTrace(name, knownNames)) });
  const [a, b] = [traceIn(first), traceIn(second)];
  printLines(process.stdout, renderTraceDifference(a, b, page));
  return a.trace.traceHash === b.trace.traceHash ? EXIT.ok : EXIT.violation;
}

function requireMachine({ state }: ReplayFlags, machines: readonly string[]): void {
  if (state === undefined || machines.includes(state.machine)) return;
  throw new UsageError(
    `--state ${state.machine}@${state.event}: there is no machine "${state.machine}"; the plan has ${machines.join(", ")}`,
  );
}

/**
 * The views that flags such as `--until` and `--state` print instead of the report, or null if no such flag
 * is set.
 */
function viewLines(replayed: Replay, flags: ReplayFlags, page: Page): string[] | null {
  const { until, around, state, print, breakAt } = flags;
  const { length } = replayed.events;
  const problems = [
    typeof breakAt === "number" ? eventProblem("--break-at", breakAt, length) : null,
    until === undefined ? null : eventProblem("--until", until, length),
    around === undefined ? null : eventProblem("--around", around, length),
    state === undefined ? null : eventProblem("--state", state.event, length),
  ].filter((problem) => problem !== null);
  if (problems.length > 0) throw new UsageError(problems);
  const reporter = replayed.calls.length > 0 ? reporterOf(replayed) : undefined;
  const noCalls = ["no calls: only Node.js programs make them; --log all shows every event"];
  const views = [
    ...(until === undefined ? [] : [renderUntil(replayed, until, page)]),
    ...(around === undefined ? [] : [renderAround(replayed, around, page)]),
    ...(state === undefined ? [] : [renderState(replayed, state.machine, state.event, page)]),
    ...(print === "calls" ? [reporter?.renderCalls(replayed, page) ?? noCalls] : []),
    ...(print === undefined || print === "calls" ? [] : [renderJournals(replayed, page)]),
  ];
  return views.length === 0 ? null : [runTitle(replayed, page), ...views.flatMap((view) => ["", ...view])];
}
