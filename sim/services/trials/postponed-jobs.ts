/**
 * Runs both requests first, and then their background jobs one at a time, as a busy worker would. Nothing
 * overlaps, but the first job sees the writes of both requests, and may handle them as one batch.
 */
import { sumOf } from "../../engine/kernel/collections.ts";
import type { LiveCall } from "../calls/live-call.ts";
import { roundedAmount, sentNumbersIn, stepOf } from "./amounts.ts";
import { isBackendCall, type Observation, sentCallOf, statusesOf } from "./observation.ts";
import { namesIn, touches } from "./orders.ts";
import { changedTables, countNewRows, type Outcome, textOf } from "./outcome.ts";
import type { InFlight, Requester } from "./requester.ts";
import { QUEUE_KEY } from "./settings.ts";
import type { Site } from "./site.ts";
import { fieldsIn } from "./bookkeeping.ts";

const writesOf = (call: LiveCall): string[] => namesIn(call, "writes");
const dataOf = (call: LiveCall): string[] => [...namesIn(call, "reads"), ...writesOf(call)];
const isQueue = (name: string): boolean => QUEUE_KEY.test(name);

/** Whether a call is made outside of any request, and is not a queue's own. */
const isOfJob = (call: LiveCall, all: readonly LiveCall[]): boolean =>
  isBackendCall(call) &&
  !dataOf(call).some(isQueue) &&
  !all.some(
    ({ to, activity, sentAt, answeredAt, end }) =>
      to === call.from &&
      activity === call.activity &&
      sentAt.order < call.sentAt.order &&
      ((answeredAt ?? end?.at)?.order ?? Infinity) > call.sentAt.order,
  );

/** Ample time for both requests, or for one job. Null if the requests start no job. */
export function turnMsOf({ calls }: Observation, settleMs: number): number | null {
  if (settleMs === 0 && !calls.some((call) => isOfJob(call, calls))) return null;
  const spansUs = calls
    .filter((call) => !dataOf(call).some(isQueue))
    .map(({ activity, end }) => (end?.at.timeUs ?? 0) - (sentCallOf(calls, activity)?.sentAt.timeUs ?? 0));
  return 3 * Math.ceil(Math.max(0, ...spansUs) / 1000) + 50;
}

/** Gives the first turn to the requests, and one to each job. `isAsOrdered` checks that this worked. */
export async function postponeJobs(
  site: Site,
  requester: Requester,
  turnMs: number,
  sends: (() => InFlight)[],
) {
  const fromUs = site.nowUs();
  const turnUs = (turn: number): number => fromUs + turn * turnMs * 1000;
  const startsUs = new Map<string, number>();
  const isJob = (call: LiveCall): boolean =>
    site.roleOf(call.from) === "program" && isOfJob(call, requester.callsSince(fromUs));
  const release = site.calls.listen((call, isAnswer, message) => {
    if (isAnswer || !isJob(call)) return;
    if (!startsUs.has(call.activity) && site.nowUs() < turnUs(1))
      startsUs.set(call.activity, turnUs(startsUs.size + 1));
    message?.holdUntil(startsUs.get(call.activity) ?? 0);
  });
  let last = "";
  for (const send of sends) last = (await requester.answerTo(send())).operation;
  const isInTime = site.nowUs() <= turnUs(1);
  await requester.until(() => site.nowUs() >= turnUs(startsUs.size + 1));

  function isAsOrdered(): boolean {
    const all = requester.callsSince(fromUs).filter(isBackendCall);
    const jobs = all.filter(isJob);
    const written = all.filter((call) => call.activity === last && !jobs.includes(call)).flatMap(writesOf);
    const writers = new Set(jobs.flatMap((call) => (writesOf(call).length > 0 ? call.activity : [])));
    const startOf = (call: LiveCall): number =>
      Math.max(call.sentAt.timeUs, startsUs.get(call.activity) ?? 0);
    const calls = jobs
      .filter(({ activity, end }) => writers.has(activity) && end !== null)
      .sort((a, b) => startOf(a) - startOf(b));
    return (
      isInTime &&
      // Work that reaches a job through memory, or that a queue drops, may be lost rather than batched.
      (jobs.flatMap(dataOf).some((name) => written.includes(name)) ||
        (written.some(isQueue) && writers.size > 1)) &&
      // The jobs ran one after the other, one call at a time, and none timed out while it waited.
      calls.filter((call, at) => call.activity !== calls[at - 1]?.activity).length <= writers.size &&
      calls.every((call, at) => startOf(call) >= (calls[at - 1]?.end?.at.timeUs ?? 0)) &&
      jobs.every(({ end }) => end === null || end.fate === "answered" || end.fate === "delivered")
    );
  }
  return { release, isAsOrdered };
}

/**
 * Whether a stored number misses an amount that a request sent. A difference of 1 may be a count of batches.
 */
function losesAmount(postponed: Observation, usual: Observation): boolean {
  const totalIn = (seen: Observation, path: string): number =>
    sumOf(fieldsIn(seen), (field) => (field.path === path ? stepOf(field) : 0));
  return fieldsIn(usual).some(({ path }) => {
    const missing = Math.abs(roundedAmount(totalIn(usual, path) - totalIn(postponed, path)));
    return missing > 0 && missing !== 1 && sentNumbersIn(usual).includes(missing);
  });
}

/**
 * Whether a race ends exactly as postponed jobs do, and postponing only merged their work. It must not add
 * rows, lose an amount, or change data that the requests read: such a request races with the other request's
 * job.
 */
export function isBatch(race: Outcome, postponed: Outcome, usual: Outcome): boolean {
  const seen = postponed.observation;
  const own = seen.calls.filter((call) => !isOfJob(call, seen.calls));
  const endOf = ({ state, reads }: Outcome): string => state + reads.map(textOf).join();
  return (
    seen.isAsOrdered &&
    seen.crash === null &&
    endOf(race) === endOf(postponed) &&
    !losesAmount(seen, usual.observation) &&
    [race, usual].every(({ observation }) => statusesOf(observation) === statusesOf(seen)) &&
    changedTables(postponed.rows, usual.rows).every(
      (table) =>
        countNewRows(postponed.rows, table) <= countNewRows(usual.rows, table) &&
        !own.some((call) => touches(call, "reads", table)),
    )
  );
}
