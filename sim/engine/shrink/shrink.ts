import { performance } from "node:perf_hooks";
import { without } from "../kernel/collections.ts";
import { AbortedError } from "../kernel/kernel.ts";
import { type Violation, warningsOf } from "../contract/invariant.ts";
import type { RunOptions } from "../run/run-options.ts";
import type { Plan, SavedFailure } from "../contract/plan.ts";
import {
  type Failure,
  type JudgedRun,
  judgeRun,
  savedFailureOf,
  withFailure,
  withOwnBound,
} from "../failure/failure.ts";
import { isSameFailure, type Fingerprint } from "../failure/fingerprint.ts";
import { type Registry, systemOf } from "../registry/registry.ts";
import { anchorToEvents } from "./anchor.ts";
import { type AttemptCounts, type AttemptOptions, Attempts, AttemptsOver } from "./attempts.ts";
import { earlierTimes } from "./earlier-times.ts";
import { endEarly } from "./end-early.ts";
import { milderChoices, withAppliedChoices } from "./milder-choices.ts";
import { pinTargets, pinTimes } from "./pin.ts";
import { partCount } from "./plan-size.ts";
import { shortenQuorumPhase } from "./quorum-phase.ts";
import { quickSearch } from "./quick-search.ts";
import { reloaded } from "./reloaded.ts";
import { removeFaults } from "./remove-faults.ts";
import { removeMachines } from "./remove-machines.ts";
import { removeOperations, removePairs, simplifyInputs } from "./remove-operations.ts";
import { simplifyWorld, usualSettings } from "./simplify-world.ts";
import { runCandidate, type CandidateRunner } from "./trial.ts";
import { untangleFaults } from "./untangle-faults.ts";
import { weakenFaults } from "./weaken-faults.ts";
import type { Mismatch } from "../trace/determinism.ts";
import { withTrafficListed } from "../plan/draw/draw-traffic.ts";
import { removeActions } from "./shrink-actions.ts";

/**
 * Reduces a failing plan to a small one that fails in the same way. It removes parts of the plan (see {@link
 * minimize}), large ones first, and then simplifies its numbers. Choices have stable identities, so removing
 * a part changes nothing else in the run that does not depend on it.
 */

export interface ShrinkOptions {
  readonly registry: Registry;
  /**
   * Returns whether a violation is one for which the plan should be shrunk. By default, every violation is.
   */
  readonly isMeant?: (violation: Violation) => boolean;
  /** Selects the violation to preserve if there are several. Without a match, the first one is used. */
  readonly preferred?: (violation: Violation) => boolean;
  /**
   * For Node.js programs: also remove pairs of parts and round every number, as for other systems. Takes
   * several times the runs.
   */
  readonly isThorough?: boolean | undefined;
  /**
   * The maximum number of candidate plans to run. Unlike a time limit, it gives a reproducible result.
   * Default: 5000.
   */
  readonly candidatesMax?: number | undefined;
  /**
   * A real-time limit in milliseconds. If it ends the search, `ended` says so, and the shrunk plan may differ
   * the next time.
   */
  readonly timeMsMax?: number | undefined;
  /**
   * Whether to check determinism by running the original plan and the shrunk plan a second time. Default:
   * true.
   */
  readonly checksDeterminism?: boolean | undefined;
  /** Ends the search with the best plan so far. */
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: ShrinkProgress) => void) | undefined;
}

export interface ShrinkProgress {
  readonly plan: Plan;
  readonly counts: AttemptCounts;
  readonly elapsedMs: number;
}

export interface Shrunk {
  readonly kind: "shrunk";
  /** The shrunk plan. Its field `failure` records the failure that it shows. */
  readonly plan: Plan;
  readonly fingerprint: Fingerprint;
  /**
   * The violation in the run of the shrunk plan. A crossed bound or an error has the same form, without
   * operations.
   */
  readonly violation: Violation;
  /** The plan before shrinking, with all its operations listed. */
  readonly original: Plan;
  readonly counts: AttemptCounts;
  /**
   * Why the search ended: `minimal` if no step makes the plan smaller, or else the limit or interruption that
   * stopped it.
   */
  readonly ended: "minimal" | AttemptsOver["reason"];
  /** Set if the quick search was used, so that `isThorough` might simplify the plan further. */
  readonly isQuick?: true;
  readonly elapsedMs: number;
}

/** The result of shrinking. Plain data. */
export type Shrinking =
  | Shrunk
  /**
   * The plan violates nothing, or only invariants that `isMeant` excludes. `warned` names the checks that
   * gave a warning, if any.
   */
  | { readonly kind: "passes"; readonly broken: readonly string[]; readonly warned?: readonly string[] }
  /** Two runs of the plan differ, so it cannot be shrunk reliably. */
  | { readonly kind: "nondeterministic"; readonly mismatch: Mismatch }
  /** The search was stopped before the plan had run. */
  | { readonly kind: "interrupted" }
  /** The plan's run ends with an error that `isMeant` excludes. */
  | { readonly kind: "unfinished"; readonly error: Error };

const CANDIDATES_MAX = 5000;
/**
 * A plan with at most this many operations and faults keeps its step-triggered (`aimed`) faults, which
 * tolerate code changes better than faults at fixed times.
 */
const READABLE_PARTS = 10;
const UNLIMITED = { candidatesMax: Infinity, isOver: () => null, onKept() {} };

/**
 * Shrinks a failing plan. It runs the first plan and the result twice, to check that they are deterministic.
 *
 * @param runner runs the smaller plans; by default in this thread
 * @throws RangeError if the plan names an unknown system or invariant
 */
export async function shrink(
  plan: Plan,
  options: ShrinkOptions,
  runner: CandidateRunner = (trial, { isAborted }) => runCandidate(options.registry, trial, isAborted),
): Promise<Shrinking> {
  const { registry, timeMsMax, signal } = options;
  const { candidatesMax = CANDIDATES_MAX } = options;
  const isThorough = options.isThorough === true || systemOf(registry, plan).host === undefined;
  const startedMs = performance.now();
  const elapsed = (): number => performance.now() - startedMs;
  const original = withTrafficListed(plan, systemOf(registry, plan).workload);
  const saved = savedFailureOf(plan);
  const given = without(original, "regression", "failure");
  const first = await runChecked(given, options, { warns: true });
  if (first.kind !== "ran") return first;
  const { outcome, error, failures } = first.judged;
  const failure = failureToKeep(failures, saved, options);
  if (failure === undefined) {
    if (error) return { kind: "unfinished", error };
    const broken = [...new Set(failures.map(({ violation }) => violation.invariant))];
    const warned = warningsOf(outcome.record).map(({ invariant }) => invariant);
    return { kind: "passes", broken, ...(warned.length > 0 && { warned }) };
  }

  const { kind, violation, fingerprint } = failure;
  const start = {
    plan: withOwnBound(outcome?.plan ?? given, { kind, ...fingerprint }),
    kind,
    violation,
    outcome,
  };
  const reportProgress = ({ plan: current, counts }: Attempts): void =>
    options.onProgress?.({ plan: current, counts: { ...counts }, elapsedMs: elapsed() });
  const limits: AttemptOptions = {
    registry,
    fingerprint,
    candidatesMax,
    runner,
    firstRunsMs: elapsed(),
    isOver() {
      if (signal?.aborted === true) return "interrupted";
      return timeMsMax !== undefined && elapsed() > timeMsMax ? "time" : null;
    },
    onKept: reportProgress,
  };
  const attempts = new Attempts(start, limits);
  let ended: Shrunk["ended"] = "minimal";
  try {
    // A plan that races two requests is already minimal: it contains only what those requests need.
    if (plan.trials === undefined) {
      if (outcome !== null) {
        await pinTargets(attempts, outcome);
        await pinTimes(attempts, outcome);
      }
      if (isThorough) await attempts.withEarlyEnds(() => search(attempts, registry));
      else await quickSearch(attempts, registry);
      await simplifyInputs(attempts, registry);
    }
  } catch (error) {
    if (!(error instanceof AttemptsOver)) throw error;
    ended = error.reason;
  }

  // Run `anchorToEvents`, which ties the plan's times to events, without the search's limits. The search may
  // have used them up, and this step takes only a few runs.
  const result = new Attempts(start, { ...limits, ...UNLIMITED }, attempts);
  if (plan.trials === undefined && ended !== "interrupted")
    await anchorToEvents(result, registry, ended !== "time");

  // Run the shrunk plan once more, as it will be read from its file, and this time decoding the calls between
  // programs. This run's violation gets printed, and decoding finds the secrets that must be hidden in it.
  const { checksDeterminism } = options;
  const last =
    checksDeterminism === false && result.plan.choices === undefined
      ? null
      : await runChecked(reloaded(registry, result.plan), { registry, checksDeterminism }, { warns: true });
  if (last !== null && last.kind !== "ran") return last;
  const proof =
    last === null
      ? result.violation
      : last.judged.failures.find((each) => isSameFailure(each, fingerprint))?.violation;
  if (proof === undefined) {
    const summary = `the shrunk plan had failed with "${result.violation.summary}", and no longer does`;
    return { kind: "nondeterministic", mismatch: { summary, divergence: null } };
  }
  const small = last?.judged.outcome
    ? withAppliedChoices({ ...last.judged.outcome, plan: result.plan })
    : result.plan;
  return {
    kind: "shrunk",
    plan: withFailure(small, { kind, fingerprint, violation: proof }, saved?.origin),
    fingerprint,
    violation: proof,
    original,
    counts: { ...attempts.counts },
    ended,
    ...(!isThorough && plan.trials === undefined && { isQuick: true }),
    elapsedMs: elapsed(),
  };
}

/**
 * Chooses the failure to preserve: the one that the plan records if the run still shows it, and otherwise a
 * preferred one.
 */
function failureToKeep(
  failures: readonly Failure[],
  saved: SavedFailure | undefined,
  { isMeant = () => true, preferred = () => true }: ShrinkOptions,
): Failure | undefined {
  const meant = failures.filter(({ violation }) => isMeant(violation));
  return (
    meant.find((each) => saved !== undefined && isSameFailure(each, saved)) ??
    meant.find(({ kind, violation }) => kind !== "violation" || preferred(violation)) ??
    meant[0]
  );
}

/**
 * Repeats all steps until a round changes nothing. No further step can change the plan then, because each
 * depends on the plan alone.
 */
async function search(attempts: Attempts, registry: Registry): Promise<void> {
  for (;;) {
    const { plan } = attempts;
    await endEarly(attempts, registry);
    await shortenQuorumPhase(attempts);
    await removeParts(attempts, registry);
    await removeMachines(attempts);
    await simplifyWorld(attempts);
    await usualSettings(attempts);
    // These steps often enable each other and seldom enable a removal, so they finish before the removals are
    // tried again.
    for (let before: Plan | null = null; attempts.plan !== before;) {
      before = attempts.plan;
      await endEarly(attempts, registry);
      await milderChoices(attempts, registry);
      await weakenFaults(attempts);
      await earlierTimes(attempts);
    }
    // Pairs take the most runs and can seldom be removed, so they wait until nothing else changes the plan.
    if (attempts.plan === plan) await removePairs(attempts);
    if (attempts.plan === plan) return;
  }
}

/**
 * Removes the operations and faults that the failure does not need. If too many remain, simplifies the faults
 * and tries the removal again. This must happen before `weakenFaults` and `earlierTimes`, because after them
 * even a small change of a fault tends to hide the failure.
 */
async function removeParts(attempts: Attempts, registry: Registry): Promise<void> {
  await removeActions(attempts);
  const { plan, violation } = attempts;
  await removeOperations(attempts);
  await removeFaults(attempts);
  if (partCount(attempts.plan) <= READABLE_PARTS) return;
  await attempts.retryFrom({ plan, violation }, async () => {
    await untangleFaults(attempts, registry);
    if (attempts.plan === plan) return;
    await removeFaults(attempts);
    await removeOperations(attempts);
    await removeFaults(attempts);
  });
}

type CheckedRun = { readonly kind: "ran"; readonly judged: JudgedRun } | Exclude<Shrinking, Shrunk>;

/**
 * Runs a plan twice to check that it is deterministic. A difference is tolerated if it comes from a real
 * server outside the simulation.
 */
async function runChecked(
  plan: Plan,
  { registry, signal, checksDeterminism }: Pick<ShrinkOptions, "registry" | "signal" | "checksDeterminism">,
  extras: Pick<RunOptions, "warns"> = {},
): Promise<CheckedRun> {
  const isAborted = (): boolean => signal?.aborted === true;
  const options = { ...extras, isAborted, isRepeated: checksDeterminism !== false };
  const judged = await judgeRun(registry, plan, options).catch(nullIfAborted);
  if (judged === null) return { kind: "interrupted" };
  const { mismatch } = judged;
  return mismatch && mismatch.isOutside !== true
    ? { kind: "nondeterministic", mismatch }
    : { kind: "ran", judged };
}

function nullIfAborted(error: unknown): null {
  if (error instanceof AbortedError) return null;
  throw error;
}
