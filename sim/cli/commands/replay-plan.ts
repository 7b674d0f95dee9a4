import { join } from "node:path";
import { useReportFolder } from "../../engine/files/report-folders.ts";
import { renderTwice } from "../../campaign/report/run/divergence.ts";
import { AbortedError } from "../../engine/kernel/kernel.ts";
import type { Chooser } from "../../engine/kernel/choices.ts";
import type { KernelStep } from "../../engine/kernel/trace-sink.ts";
import { reporterOf } from "../../campaign/report/calls/call-reporter.ts";
import { storyJson } from "../../campaign/report/calls/story-json.ts";
import { withoutSecrets } from "../../engine/trace/without-secrets.ts";
import { replayLine } from "../../campaign/report/text/command-line.ts";
import type { Page } from "../../campaign/report/text/page.ts";
import { renderPlan } from "../../campaign/report/run/plan-summary.ts";
import { renderFailedReplay, renderReplay } from "../../campaign/report/run/replay-report.ts";
import {
  eventProblem,
  renderAround,
  renderJournals,
  renderState,
  renderUntil,
  runTitle,
} from "../../campaign/report/run/replay-views.ts";
import { renderTraceCheck, renderTraceDifference } from "../../campaign/report/run/trace-difference.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { wrap } from "../../campaign/report/text/wrap.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { run } from "../../engine/run/run.ts";
import { reasonOf } from "../../campaign/search/findings.ts";
import { gapsIn, untestedText } from "../../engine/regressions/gaps.ts";
import { decisiveRun, hasOtherRuns } from "../../engine/regressions/run-kept.ts";
import { optionsFor } from "../../engine/registry/registry.ts";
import { pageFileName } from "../../campaign/search/plan-files.ts";
import { requireEnd } from "../../campaign/search/require-end.ts";
import { type RecordedTwice, recordTwice } from "../../engine/trace/determinism.ts";
import { looksLikeTrace, readTrace } from "../../engine/trace/load-trace.ts";
import { type Replay, replay } from "../../engine/trace/replay.ts";
import { type CliContext, pageFor, printLines } from "../context.ts";
import { EXIT, type ExitCode } from "../exit-code.ts";
import { catchInterrupt } from "../interrupt.ts";
import { knownNames } from "../known.ts";
import { openInBrowser } from "../open-in-browser.ts";
import { loadReplayable, type Replayable } from "../load-replayable.ts";
import type { ReplayFlags } from "../routes/replay.ts";
import { requireReal } from "./real-flags.ts";
import { writeOutputs } from "./replay-files.ts";
import { watchReplay } from "../watch-replay.ts";
import { filesOf, isInspected } from "./replay-flags.ts";
import { requireTerminal, stepThrough } from "./step-through.ts";
import { loadedOrThrow, UsageError } from "../usage-error.ts";
import { registryOfPlan, withSystem } from "../user-subjects.ts";
import { withMovedReleases } from "../user-releases.ts";
import { packageVersion } from "../../engine/files/package-files.ts";
import { openedOn } from "../../engine/trace/opened-on.ts";
import { requireInvariant } from "../require-invariant.ts";

/** The interface to a supervising thread, which terminates this thread if a run hangs. */
export interface Watchdog {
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
  watchdog?: Watchdog,
): Promise<ExitCode> {
  const debugging =
    isInspected(given) && !given.real
      ? (await import("../debugger/attach.ts")).openInspector(context, given)
      : null;
  const flags = await withSystem(given, context.process.cwd());
  const { stdout, stderr, env, version: nodeVersion } = context.process;
  if (flags.real) {
    const { replayReal } = await import("./real-replay.ts");
    return replayReal(context, flags, words);
  }
  requireReal(flags);
  const page = pageFor(stdout, env);
  const notes = flags.json ? stderr : stdout;
  const { source, other } = filesOf(words, flags);
  if (flags.diff) return compareTraces(context, source, other ?? source, page);
  if (flags.step) requireTerminal(context.process);
  const written = looksLikeTrace(source) ? loadedOrThrow(readTrace(source, knownNames)) : null;
  const { plan: saved, registry } =
    written === null
      ? await loadReplayable(source, flags, context.process)
      : await recordedPlan(written.plan, source, flags, context.process.cwd());
  let plan = saved;
  requireMachine(flags, plan.cluster.machines);
  const interrupt = catchInterrupt(context.process, context.takeOver);
  const watch = watchReplay(plan, (line) => printLines(stderr, debugging === null ? [line] : []));
  function isAborted(nowUs: number): boolean {
    watchdog?.heartbeat();
    return watch.isFull(nowUs) || interrupt.signal.aborted;
  }
  function step(next: KernelStep): void {
    watchdog?.heartbeat();
    watch.step(next);
  }
  /** Every run calls this once at its start, so it also tells the watchdog that a new run has begun. */
  function chooser(usual: Chooser): Chooser {
    watchdog?.nextRun();
    return usual;
  }
  const options = { ...optionsFor(registry, plan), isAborted, chooser };
  let twice: RecordedTwice | null = null;
  let plainDigest: string | null = null;
  let replayed: Replay;
  try {
    if (debugging === null) {
      if (watchdog === undefined)
        await requireEnd(plan, { limitMs: flags.runLimit, signal: interrupt.signal });
      else watchdog.begin(renderPlan(plan, page));
      if (written === null && hasOtherRuns(saved)) {
        const { plan: decisive, variation } = await decisiveRun(saved, (each) => run(each, options));
        if (decisive !== saved) {
          plan = decisive;
          const which =
            variation > 0 ? `its variation ${variation}` : "a run with time for its operations to finish";
          printLines(notes, [`The plan as saved does not show its failure, so this is ${which}.`, ""]);
        }
      }
      if (flags.twice) {
        // Record the two runs before any other, because some nondeterminism appears only in a process's first run.
        twice = await recordTwice(plan, options);
        // Also run without tracing, as a campaign does, to check that tracing does not change the result.
        plainDigest = (await run(plan, options)).digest;
      }
      replayed = await replay(plan, { ...options, trace: { event() {}, step } });
    } else {
      // Restore the default Ctrl-C behaviour, because a handler cannot run while the debugger has paused the thread.
      interrupt.release();
      // Measure the startup time before debugging begins, because that also runs user code and should not stop at `--break-at`.
      const timed = (await options.system.fitPlan?.(plan, options))?.plan ?? plan;
      replayed = await replay(timed, { ...options, trace: debugging.begin() });
    }
  } catch (error) {
    const noRoom = watch.problem();
    if (noRoom !== null) throw new UsageError(noRoom);
    if (error instanceof AbortedError) {
      printLines(stderr, ["interrupted before the run ended: there is no result"]);
      return interrupt.exitCode ?? EXIT.sigint;
    }
    printLines(notes, renderFailedReplay(plan, error, page));
    printTwice();
    return EXIT.violation;
  } finally {
    watchdog?.end();
    debugging?.end();
    interrupt.release();
  }
  const wanted = requireInvariant(flags.invariant, context.process.cwd(), { plan, registry });
  replayed = openedOn(replayed, wanted ?? plan.regression?.invariant, plan.regression?.story);
  const whyExpected = reasonOf(registry, plan, flags.strict);
  const shown = withoutSecrets(replayed);
  const views = viewLines(shown, flags, page);
  if (flags.json) stdout.write(`${storyJson(shown, whyExpected, flags.print === "calls")}\n`);
  else if (flags.step) await stepThrough(context.process, shown, whyExpected);
  else if (flags.open && views === null) printLines(stdout, [runTitle(replayed, page)]);
  else
    printLines(stdout, views ?? renderReplay(shown, plainDigest, whyExpected, flags.log, page, flags.full));
  const gaps =
    plan.regression === undefined || shown.outcome.violations.length > 0 ? null : gapsIn(shown.outcome);
  if (gaps !== null && gaps.phrases.length > 0) {
    const text = gaps.isUntested
      ? `${source} ${untestedText(gaps)}`
      : `${source}: ${gaps.phrases.join("; ")}`;
    printLines(notes, [
      "",
      ...wrap(visible(text), page.width).map(page.style[gaps.isUntested ? "bad" : "notable"]),
    ]);
  }
  printTwice();
  if (written !== null) {
    const here = { code: packageVersion(), node: nodeVersion };
    printLines(notes, ["", ...renderTraceCheck({ name: source, trace: written }, shown, here, page)]);
  }

  const command = replayLine(source, flags);
  const html = flags.html ?? (flags.open ? join(useReportFolder("reports"), pageFileName(plan)) : undefined);
  const problems = await writeOutputs(replayed, {
    flags: { ...flags, ...(html !== undefined && { html }) },
    exportFile: other,
    command,
    whyExpected,
    nodeVersion,
  });
  if (problems.length > 0) {
    printLines(stderr, problems);
    return EXIT.usage;
  }
  if (flags.open && html !== undefined) {
    const isOpen = await openInBrowser(html, context.process);
    printLines(stdout, [visible(isOpen ? `${html} opens in your browser` : `open ${html} in a browser`)]);
  } else if (html !== undefined) printLines(notes, [visible(`diagram written to ${html}`)]);
  const { violations, digest } = replayed.outcome;
  const isSame =
    digest === (plainDigest ?? digest) &&
    (twice?.mismatch ?? null) === null &&
    (written === null || written.traceHash === replayed.traceHash);
  return isSame &&
    gaps?.isUntested !== true &&
    violations.every((violation) => whyExpected(violation) !== null)
    ? EXIT.ok
    : EXIT.violation;

  function printTwice(): void {
    if (twice !== null) printLines(notes, ["", ...renderTwice(twice, page)]);
  }
}

/** Prepares the plan from a trace file for replay. */
async function recordedPlan(
  written: Plan,
  file: string,
  { release }: ReplayFlags,
  cwd: string,
): Promise<Replayable> {
  const plan = withMovedReleases(written, release, cwd);
  return { plan, registry: await registryOfPlan(plan, file) };
}

function compareTraces({ process }: CliContext, first: string, second: string, page: Page): ExitCode {
  const [a, b] = [first, second].map((name) => ({
    name,
    trace: loadedOrThrow(readTrace(name, knownNames)),
  }));
  if (a === undefined || b === undefined) return EXIT.internal;
  printLines(process.stdout, renderTraceDifference(a, b, page));
  return a.trace.traceHash === b.trace.traceHash ? EXIT.ok : EXIT.violation;
}

function requireMachine({ state }: ReplayFlags, machines: readonly string[]): void {
  if (state === undefined || machines.includes(state.machine)) return;
  throw new UsageError(
    `--state ${state.machine}@${state.event}: there is no machine "${state.machine}"; the plan has ${machines.join(", ")}`,
  );
}

/** The views that flags such as `--until` and `--state` print instead of the report, or null if no such flag is set. */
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
