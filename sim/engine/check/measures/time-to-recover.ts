/**
 * A system has recovered when it does about as well as in the control run, which has the same seed but no
 * trigger. Reads, writes and the origin's queue are judged separately, because hits can keep the overall
 * success rate high while the origin is dead.
 */
import type { Operation } from "../../contract/history.ts";
import type { RunRecord } from "../../contract/invariant.ts";
import type { ControlLevels, Outcome } from "../../run/outcome.ts";
import { quantileOf } from "./measure.ts";
import { recoveryPeriods } from "./triggers.ts";
import {
  dueUsOf,
  isAnswered,
  isRead,
  isWrite,
  receivedUsOf,
  workloadOperations,
} from "./workload-operations.ts";
import type { TimeSpan } from "../../kernel/time-span.ts";

/** A recovered system may have this share fewer successes than the control run. */
const TOLERANCE = 0.05;
/** The share at the end of a period that must stay healthy for the recovery to count as lasting. */
const FINAL_SHARE = 0.1;
/**
 * A control run with a higher failure rate is itself considered down, and the system is compared with zero
 * failures instead.
 */
const CONTROL_FAILURES_MAX = 0.2;
/** Failures within this many standard deviations of the control run's rate are attributed to chance. */
const DEVIATIONS = 4;
/** The origin's queue is observed in intervals of this length. */
const INTERVAL_US = 100_000;

/** The baseline if there is no control run: no failures and no waiting. */
const FLAWLESS: ControlLevels = { failedReads: 0, failedWrites: 0, rejectedQueries: 0, waitUs: 0 };

/** One sign of health or trouble: a request, or the state of the origin's queue during one interval. */
interface Observation {
  readonly atUs: number;
  readonly isBad: boolean;
}

export function neverRecovers(outcome: Outcome): boolean {
  return timeToRecoverUs(outcome) === Infinity;
}

/**
 * The slowest recovery of reads, writes and the origin's queue, after any trigger. Null if there was no
 * trigger, or no request after it.
 */
export function timeToRecoverUs(outcome: Outcome): number | null {
  const { record, control = FLAWLESS } = outcome;
  const requests = workloadOperations(record).toSorted((a, b) => dueUsOf(a) - dueUsOf(b));
  const last = requests.at(-1);
  if (last === undefined) return null;
  const lastDueUs = dueUsOf(last);
  const periods = recoveryPeriods(outcome, lastDueUs).map((period) =>
    period.untilUs > lastDueUs ? period : beforeNextTrigger(period, requests),
  );
  if (periods.length === 0 || periods.some(({ fromUs }) => fromUs > lastDueUs)) return null;
  const signals = [
    { observations: requests.filter(isRead).map(observe), usualShare: control.failedReads },
    { observations: requests.filter(isWrite).map(observe), usualShare: control.failedWrites },
    { observations: observeQueue(record, control, lastDueUs), usualShare: 0 },
  ];
  const timesUs = signals.flatMap(({ observations, usualShare }) =>
    periods.map((period) => {
      const us = recoveryUsIn(period, observations, usualShare);
      // If the system has not recovered by the end of this period, keep measuring into the following periods.
      return Number.isFinite(us)
        ? us
        : recoveryUsIn({ ...period, untilUs: Infinity }, observations, usualShare);
    }),
  );
  const longestUs = Math.max(0, ...timesUs.filter((us) => us !== null));
  return longestUs < Infinity && timesUs.includes(null) ? null : longestUs;
}

/**
 * Shortens a period to exclude failed requests that were still in progress at the next trigger, which may
 * have caused their failure.
 */
function beforeNextTrigger({ fromUs, untilUs }: TimeSpan, requests: readonly Operation[]): TimeSpan {
  const open = requests.find((each) => !isAnswered(each) && receivedUsOf(each) >= untilUs);
  return { fromUs, untilUs: open === undefined ? untilUs : Math.min(untilUs, dueUsOf(open)) };
}

/**
 * Returns the time from the start of the period until the system has recovered for good. The system has
 * recovered at the first observation from which the share of bad observations, counted up to any later point,
 * is never excessive. This definition needs no time buckets, and ignores a stray failure long after the
 * recovery. Returns null if nothing was tried after a failure.
 *
 * @param usualShare the share of bad observations in the control run
 */
export function recoveryUsIn(
  { fromUs, untilUs }: TimeSpan,
  all: readonly Observation[],
  usualShare: number,
): number | null {
  const observations = all.filter(({ atUs }) => atUs >= fromUs && atUs < untilUs);
  if (observations.length === 0) return all.findLast(({ atUs }) => atUs < fromUs)?.isBad === true ? null : 0;
  const isExcessive = (badCount: number, count: number): boolean => {
    const usual = usualShare * count;
    return badCount - usual > Math.max(TOLERANCE * (count - usual), DEVIATIONS * Math.sqrt(usual));
  };
  let [firstGood, badCount] = [0, 0];
  for (const [index, { isBad }] of observations.entries()) {
    if (isBad && (index === firstGood || isExcessive(++badCount, index + 1 - firstGood)))
      [firstGood, badCount] = [index + 1, 0];
  }
  const final = observations.slice(Math.floor(observations.length * (1 - FINAL_SHARE)));
  const finalBadCount = final.filter(({ isBad }) => isBad).length;
  const recovered = observations[firstGood];
  if (recovered === undefined || (finalBadCount > 1 && isExcessive(finalBadCount, final.length)))
    return Infinity;
  return firstGood === 0 ? 0 : recovered.atUs - fromUs;
}

function observe(request: Operation): Observation {
  return { atUs: dueUsOf(request), isBad: !isAnswered(request) };
}

/**
 * An interval is bad if a query in the queue has waited far longer than in the control run, or if far more
 * queries are rejected. The queue is observed by time and not by query, because a system that has refilled
 * may send no further queries.
 */
function observeQueue({ origin, plan }: RunRecord, control: ControlLevels, lastDueUs: number): Observation[] {
  if (origin === undefined || plan.application === undefined) return [];
  const timeoutUs = plan.application.timeoutMs * 1000;
  const waitUsMax = Math.min(2 * control.waitUs, timeoutUs / 2) + timeoutUs / 4;
  // Short intervals of a sampled run would mostly have no query, and so would hide rejections.
  const intervalUs = plan.sampling === undefined ? INTERVAL_US : Math.max(INTERVAL_US, timeoutUs / 2);
  const indexOf = (us: number): number => Math.floor(Math.min(us, lastDueUs) / intervalUs);
  const intervals = Array.from({ length: indexOf(lastDueUs) }, () => ({ arrived: 0, rejected: 0 }));
  const congested = new Uint8Array(intervals.length);
  for (const { fromUs, untilUs, isRejected } of origin.waits) {
    const interval = intervals[indexOf(fromUs)];
    if (interval === undefined) continue;
    interval.arrived++;
    if (isRejected) interval.rejected++;
    if (untilUs - fromUs > waitUsMax) congested.fill(1, indexOf(fromUs + waitUsMax), indexOf(untilUs) + 1);
  }
  return intervals.map(({ arrived, rejected }, index) => {
    const usual = control.rejectedQueries * arrived;
    // A full queue rejects queries in bursts, so an origin that usually rejects some gets a wide margin.
    const rejectedMax = TOLERANCE * arrived + (usual === 0 ? 0 : 1 + usual + DEVIATIONS * Math.sqrt(usual));
    return { atUs: index * intervalUs, isBad: congested[index] === 1 || rejected > rejectedMax };
  });
}

/**
 * How well a control run did. Only the second half of its requests counts, since a cold start is not the
 * usual state.
 */
export function controlLevelsOf({ record }: Outcome): ControlLevels {
  const all = workloadOperations(record).toSorted((a, b) => dueUsOf(a) - dueUsOf(b));
  const requests = all.slice(Math.floor(all.length / 2));
  const [first] = requests;
  if (first === undefined) return FLAWLESS;
  const waits = (record.origin?.waits ?? []).filter(({ fromUs }) => fromUs >= dueUsOf(first));
  const waitsUs = waits.map(({ fromUs, untilUs }) => untilUs - fromUs).sort((a, b) => a - b);
  const usualShare = (areBad: readonly boolean[]): number => {
    const share = areBad.filter(Boolean).length / Math.max(1, areBad.length);
    return share > CONTROL_FAILURES_MAX ? 0 : share;
  };
  return {
    failedReads: usualShare(requests.filter(isRead).map((each) => !isAnswered(each))),
    failedWrites: usualShare(requests.filter(isWrite).map((each) => !isAnswered(each))),
    rejectedQueries: usualShare(waits.map(({ isRejected }) => isRejected)),
    waitUs: quantileOf(waitsUs, 0.99) ?? 0,
  };
}
