/**
 * Lets each TTL, lease and timeout of the run without faults run out at each step that happens while it is
 * pending, by stalling that step.
 */
import { type CaseResult, notApplicable, notTested, TESTED } from "../../engine/contract/account.ts";
import { groupBy, memoized } from "../../engine/kernel/collections.ts";
import { userLines } from "../../engine/kernel/user-lines.ts";
import { canStall, concurrentSteps, endUs, shareKey } from "./concurrency.ts";
import type { SweptCase } from "./coverage.ts";
import { placedAt, type PlacedFault, STALL } from "./placed-fault.ts";
import type { FinishedRun } from "./script-runner.ts";
import { stallCase, type StallSearch, TOO_LONG } from "./stall-search.ts";
import { LEFT, methodOf } from "./sweep.ts";
import { siteLines } from "./timeline.ts";
import { type Duration, findCall, type PendingDuration, type TrackedCall } from "./tracked-call.ts";

interface Case {
  readonly duration: PendingDuration;
  readonly step: TrackedCall;
  readonly moment: "before" | "response";
}

/** How long a stall goes on after the duration has run out, so that other callers can react. */
const MARGIN_MS = 1000;
/** All stalls together may last this many times `stallMsMax`. An idle hour costs about a CPU second. */
const TOTAL_STALLS = 2.1;
/** Stalls up to this length are limited only by the number of runs. */
const SHORT_MS = 60_000;
/** A stall counts this many times if other callers or programs keep working during it. */
const BUSY_WEIGHT = 5;
/** The most steps to list for one duration, and the most durations from one place in the code. */
const LISTED_MAX = 100;

const RELIED_ON = notApplicable(
  "the script fails even if the expiry comes before the first use, so it seems to assume that there is none",
);
const NEEDED_LATER = notApplicable(
  "the script fails only after it uses the expired key again, so it seems to assume that the key lasts",
);
const OUT_OF_TIME = notTested("the stalls reached their limit of virtual time (raise stallMsMax)");
const CUT_SHORT = notApplicable("the script ended or called sim.calm() before the duration ran out");
const TOO_BUSY = notTested("other callers reached stepsMax during the stall");

const dueUs = ({ fromUs, ms }: PendingDuration): number => fromUs + ms * 1000;
const siteOf = (call: TrackedCall): string => [methodOf(call), ...siteLines(call.at)].join();

export class Durations {
  private readonly search: StallSearch;
  private readonly timerLateMsMax: number;
  /** The expiries that the script has survived at a step that uses their key. */
  private readonly survived = new Set<PendingDuration>();
  private readonly rivalCounts = new Map<TrackedCall, number>();
  private runsLeft: number;
  private msLeft: number;

  /** @param timerLateMsMax the user's own limit, which also applies to the stall of a timer */
  constructor(search: StallSearch, timerLateMsMax = Infinity) {
    this.search = search;
    this.timerLateMsMax = timerLateMsMax;
    this.runsLeft = search.runsMax;
    this.msLeft = TOTAL_STALLS * search.stallMsMax;
  }

  async cover(): Promise<SweptCase[]> {
    const { calls } = this.search.faultFree;
    const durations = durationsOf(this.search.faultFree);
    const places = groupBy(durations, ({ name, call }) => (call ? name + siteOf(call) : name));
    const ranked = [...places.values()].flatMap((same) => {
      const cases = same.slice(0, LISTED_MAX).flatMap((duration) => casesOf(duration, calls, this.hasRivals));
      const pairs = groupBy(cases, ({ step, moment }) => moment + siteOf(step));
      // A step from the same line gets its second turn at once, since its first may only be the comparison.
      const ranks = new Map([...pairs.values()].flatMap((all) => all.map((each, at) => [each, at >> 1])));
      return cases.map((each) => ({ ...each, rank: ranks.get(each) ?? 0 }));
    });
    const swept: SweptCase[] = [];
    // Nearly every call has a default duration, so those only get the runs that the others leave.
    const turnOf = ({ duration }: Case): number => (duration.isDefault === true ? 1 : 0);
    ranked.sort((a, b) => turnOf(a) - turnOf(b) || a.rank - b.rank || a.duration.ms - b.duration.ms);
    for (const each of ranked) {
      let result = await this.attempt(each);
      // A default that is left over is listed, but does not fail a test through `onUnchecked`.
      if (each.duration.isDefault === true && result?.status === "not tested")
        result = notApplicable(result.reason);
      if (result !== undefined) swept.push(stallCase(each.step, `outlasts ${each.duration.name}`, result));
    }
    return swept;
  }

  /** Whether other callers are active during a step. */
  private readonly hasRivals = (step: TrackedCall): boolean =>
    memoized(this.rivalCounts, step, () => concurrentSteps(step, this.search.faultFree.calls).length) > 0;

  /** @returns undefined if the run shows that the timeout does not wait for this step */
  private async attempt(each: Case): Promise<CaseResult | undefined> {
    const { duration, step, moment } = each;
    const { faultFree, stallMsMax, run } = this.search;
    // A holder renews its lease, so the whole lease must pass while the holder's node is paused.
    const isLease = duration.kind === "lease";
    const leftMs = isLease ? duration.ms : (dueUs(duration) - step.startUs) / 1000;
    const lastsMs = Math.ceil(leftMs + Math.min(MARGIN_MS, duration.ms));
    if (leftMs > stallMsMax) return TOO_LONG;
    if (step.kind === "timer" && step.isSleep !== true && lastsMs > this.timerLateMsMax)
      return notApplicable("the timer would be later than timerLateMsMax");
    if (this.runsLeft <= 0) return LEFT.runs;
    const costMs = leftMs * (this.hasRivals(step) ? BUSY_WEIGHT : 1);
    if (leftMs > SHORT_MS && costMs > this.msLeft) return OUT_OF_TIME;
    this.runsLeft--;
    this.msLeft -= costMs;

    const faults: PlacedFault[] = [placedAt({ ...step, moment }, { kind: STALL, lastsMs })];
    if (isLease) faults.push(placedAt(step, { kind: "pause", machine: duration.call?.machine, lastsMs }));
    let excuse: CaseResult | undefined;
    const finished = await run(faults, (failed) => (excuse = this.excuseOf(each, failed)) !== undefined);
    if (excuse === RELIED_ON && (await this.survivesExpiryAfter(each, lastsMs))) {
      // Without the excuse this run throws, unless its failure is a known one.
      await run(faults);
      return TESTED;
    }
    if (excuse !== undefined) return excuse;
    const { calls, missed } = finished;
    const stall = findCall(calls, step)?.stall;
    if (stall === undefined) return LEFT.gone;
    if (missed.length > 0) return LEFT.budget;
    if (stall.untilUs < step.startUs + leftMs * 1000) return CUT_SHORT;
    if (
      duration.kind === "timeout" &&
      countTimeoutsMet(finished, duration) >= countTimeoutsMet(faultFree, duration)
    )
      return undefined;
    if (usesKey(step, duration)) this.survived.add(duration);
    return TESTED;
  }

  /**
   * A change in place, such as a decrement, recreates a key that has expired. If the script passes when the
   * key expires just after the change instead, and reads the key then, it does not rely on the TTL.
   */
  private async survivesExpiryAfter({ duration, step }: Case, lastsMs: number): Promise<boolean> {
    const { faultFree, run } = this.search;
    const uses = allCallsOf(faultFree).filter(
      (call) => call.startUs >= duration.fromUs && call.startUs < dueUs(duration) && usesKey(call, duration),
    );
    const isChange = step.isRead !== true && step.resetKeys?.length === 0;
    // The line that created the key merely starts over, as a rate limiter does in its next window.
    const isCreator = userLines(step.at)[0] === userLines(duration.call?.at)[0];
    if (!isChange || isCreator || uses[0] !== step || uses[1]?.isRead !== true) return false;
    this.runsLeft--;
    this.msLeft -= lastsMs;
    const stall = placedAt({ ...step, moment: "response" }, { kind: STALL, lastsMs });
    const finished = await run([stall], ({ violations }) => violations.length === 0);
    const read = findCall(allCallsOf(finished), uses[1]);
    return !finished.hasFailed && read !== undefined && read.startUs >= dueUs(duration);
  }

  /**
   * A test that stores a key and expects to read it back fails wherever the key expires, which shows no bug.
   * An expiry is a race only if the script survives it at an earlier use of the key, or if another caller
   * uses the expired key while this one is stalled.
   */
  private excuseOf({ duration, step }: Case, failed: FinishedRun): CaseResult | undefined {
    const { calls, notes, violations } = failed;
    const stalled = findCall(calls, step);
    if (violations.length > 0 || stalled?.stall === undefined) return undefined;
    const { untilUs } = stalled.stall;
    if (notes.failure?.isTooLong === true && untilUs === Infinity) return TOO_BUSY;
    if (duration.kind !== "expiry") return undefined;
    const isBetweenUses =
      !usesKey(step, duration) &&
      !this.hasRivals(step) &&
      allCallsOf(failed).some((call) => usesKey(call, duration) && call.startUs >= untilUs);
    if (isBetweenUses) return NEEDED_LATER;
    if (this.survived.has(duration)) return undefined;
    const isContended = calls.some(
      (call) => usesKey(call, duration) && call.startUs < untilUs && call.startUs >= dueUs(duration),
    );
    return isContended ? undefined : RELIED_ON;
  }
}

const usesKey = (step: TrackedCall, duration: Duration): boolean =>
  step.kind !== "timer" &&
  (duration.keys === undefined || step.keys !== undefined) &&
  shareKey(step, duration);

const allCallsOf = ({ calls, notes }: FinishedRun): TrackedCall[] => [
  ...calls,
  ...(notes.faults?.callsAfterCalm ?? []),
];

function durationsOf({ calls, notes }: FinishedRun): PendingDuration[] {
  return [...durationsOfCalls(calls), ...(notes.faults?.timers ?? [])];
}

/** Counts the timeouts with this name and start that ended before they ran out. */
function countTimeoutsMet(run: FinishedRun, { name, fromUs }: PendingDuration): number {
  return durationsOf(run).filter(
    (each) => each.name === name && each.fromUs === fromUs && each.untilUs < dueUs(each),
  ).length;
}

function durationsOfCalls(calls: readonly TrackedCall[]): PendingDuration[] {
  return calls.flatMap((call, index) =>
    (call.durations ?? []).map((duration) => {
      if (duration.kind === "timeout")
        return { ...duration, call, fromUs: call.startUs, untilUs: endUs(call) };
      const ending = calls.find(
        ({ resetKeys }, at) =>
          at > index && resetKeys !== undefined && shareKey({ keys: resetKeys }, duration),
      );
      return { ...duration, call, fromUs: endUs(call), untilUs: ending ? ending.startUs + 1 : Infinity };
    }),
  );
}

function casesOf(
  duration: PendingDuration,
  calls: readonly TrackedCall[],
  hasRivals: (step: TrackedCall) => boolean,
): Case[] {
  const { kind, call, fromUs } = duration;
  const untilUs = Math.min(duration.untilUs, kind === "lease" ? Infinity : dueUs(duration));
  // A timeout is often set just after the call that it limits, at the same instant.
  const pending = calls.filter((step) => step !== call && step.startUs >= fromUs && step.startUs < untilUs);
  // The step after a use of the key may act on a value that has expired since, such as an access token.
  // Without other callers, an expiry at any other step is the same as one at the key's next use.
  const useEndsUs = new Set(pending.filter((step) => usesKey(step, duration)).map(endUs));
  const followsUse = (step: TrackedCall): boolean => step.kind !== "timer" && useEndsUs.has(step.startUs);
  const matters = (step: TrackedCall): boolean =>
    kind !== "expiry" || usesKey(step, duration) || followsUse(step) || hasRivals(step);
  // A program sets its timer only after the script's call has arrived, even if no time passes.
  const startsTimer = ({ caller, startUs }: TrackedCall): boolean =>
    duration.isInProgram === true && caller === undefined && startUs === fromUs;
  return pending
    .filter((step) => canStall(step) && !startsTimer(step) && matters(step))
    .slice(0, LISTED_MAX)
    .flatMap((step): Case[] => [
      { duration, step, moment: "before" },
      ...(kind === "timeout" && step.kind !== "timer"
        ? [{ duration, step, moment: "response" as const }]
        : []),
    ]);
}
