/**
 * Finds the states in which a service accepts either of two requests but not both, as when stock or a balance
 * is about to run out.
 */
import type { PlanOperation } from "../../engine/contract/plan.ts";
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import type { RequestChoice, TrialRequest } from "../workloads/request-source.ts";
import type { AfterEffects } from "./after-effects.ts";
import { numbersIn } from "./amounts.ts";
import { answersOf, hasFailed, type Observation, quotaCallsOf } from "./observation.ts";
import { isTime } from "./outcome.ts";
import { type Candidate, singleNumberChanges, type Surveyed } from "./surveyed.ts";
import { storedMovementsIn, type Trend, trendsIn } from "./trends.ts";

/**
 * Enough repeats to exceed a limit, since the amount sent is the largest power of ten that the service
 * accepts.
 */
const REPEATS_MAX = 12;
/**
 * The most times that a request is repeated to reach a limit that stored numbers predict, such as a stock
 * level.
 */
const DISTANT_REPEATS_MAX = 500;
/** How often to repeat a request whose limit may be hard-coded. Enough for the common limit of 100. */
const UNSEEN_REPEATS = 102;
/**
 * A hard-coded limit appears in no row or response. Search for it up to this many powers of ten above the
 * usual amount.
 */
const UNSEEN_POWERS = 6;

type Limit = readonly [last: Candidate, next: Candidate];
type Change = Partial<RequestChoice>;

/** The subset of the `Survey` class that this file needs to send requests. */
interface Survey {
  readonly afterEffects: AfterEffects;
  readonly operations: readonly Surveyed[];
  planned(request: TrialRequest): PlanOperation;
  variant(of: Surveyed, change: Change, before: readonly PlanOperation[]): Promise<Candidate | null>;
}

export interface Limits {
  readonly reached: readonly Limit[];
  /**
   * Whether the operation checks and changes an amount, such as a balance, but repeating it never reached
   * that amount's limit.
   */
  readonly hasUntested: boolean;
}

/** The repeats of one variant of a request. */
interface Series {
  readonly change: Change;
  readonly seen: Observation;
  readonly limit: Limit | null;
}

type Lead = Trend & { readonly change: Change };

/** @param isIgnored called with a table name or a field path */
export async function findLimits(
  survey: Survey,
  of: Surveyed,
  isIgnored: (name: string) => boolean,
): Promise<Limits> {
  const { reached, leads } = await findNearLimits(survey, of, isIgnored);
  let hasUntested = false;
  // A request without an amount, or with a capped one, needs many repeats to use up a quota or a balance.
  for (const [change, trends] of groupBy(leads, (lead) => lead.change)) {
    const repeatsMax = Math.max(...trends.map(repeatsFor));
    const { limit, seen } = await repeatUntilRejected(survey, of, change, repeatsMax);
    if (limit !== null) return { reached: [limit], hasUntested: false };
    const { length } = answersOf(seen);
    hasUntested ||= trends.some(
      ({ predictedCounts, step, suggestsLimit }) =>
        // A falling number has already gone below zero without a rejection, so only a rising one may hide an
        // untested limit.
        predictedCounts.some((count) => count >= length) || (suggestsLimit && step > 0),
    );
  }
  return { reached, hasUntested };
}

export const NEAR = 2;

/**
 * Scores how close a request is to a limit: `NEAR` if a few repeats reach it, 1 if more repeats probably
 * would, else 0.
 */
export async function limitProximityOf(survey: Survey, of: Surveyed): Promise<number> {
  const { reached, leads } = await findNearLimits(survey, of, () => false);
  return reached.length > 0 ? NEAR : Number(leads.some((lead) => reachableCountsOf(lead).length > 0));
}

const reachableCountsOf = ({ predictedCounts }: Trend): number[] =>
  predictedCounts.filter((count) => count <= DISTANT_REPEATS_MAX);

const repeatsFor = (trend: Trend): number =>
  Math.max(UNSEEN_REPEATS, ...reachableCountsOf(trend).map((count) => count + 2));

/**
 * Repeats a request a few times with each amount to reach a limit. Otherwise `leads` lists numbers that may
 * run out later.
 */
async function findNearLimits(
  survey: Survey,
  of: Surveyed,
  isIgnored: (name: string) => boolean,
): Promise<{ reached: Limit[]; leads: Lead[] }> {
  const requestOf = (change: Change): string =>
    JSON.stringify(of.source.request(of.request.f, { ...of.choice, ...change }));
  const usual = await repeatUntilRejected(survey, of, { offset: 0 });
  const acceptedCount = usual.limit === null ? 0 : usual.limit[0].before.length - of.before.length + 1;
  const all = [usual];
  const unlimited: Unlimited[] = [];
  // If repeats were rejected at once, retry with different numbers, since a number such as a seat may have to
  // be unique.
  if (acceptedCount <= 1 && requestOf({ values: 1 }) !== requestOf({ values: 1, offset: 0 }))
    all.push(await repeatUntilRejected(survey, of, {}));
  // Also vary one number at a time, since others may have to stay fixed, like the event id in a seat booking.
  for (const change of acceptedCount === 1 ? singleNumberChanges(of) : [])
    all.push(await repeatUntilRejected(survey, of, change));
  for (const [amountField, value] of of.source.numbersOf?.(of.request.f) ?? [[undefined, 1] as const]) {
    const changeAt = (power: number): Change => ({
      amountField,
      amount: (value < 0 ? -1 : 1) * 10 ** power,
      offset: 0,
    });
    // Start at the first power of ten above the total that the repeated requests sent, since smaller amounts
    // are covered.
    const lowest = powerAbove(Math.abs(value) * Math.max(1, acceptedCount));
    if (requestOf(changeAt(lowest + UNSEEN_POWERS)) === requestOf({ offset: 0 })) continue;
    const power = await largestAcceptedPower(survey, of, changeAt, lowest);
    if (typeof power === "number") all.push(await repeatUntilRejected(survey, of, changeAt(power)));
    else if (power !== null) unlimited.push({ value, seen: power });
  }
  const reached = all.flatMap(({ limit }) => (limit === null ? [] : [limit]));
  const leads = reached.length > 0 ? [] : await leadsOf(survey, of, all, isIgnored);
  return { reached, leads: leads.filter((lead) => !unlimited.some((each) => isMovedBy(each, lead))) };
}

/** A request field that the service accepts at any size: its usual value, and a run with a larger value. */
interface Unlimited {
  readonly value: number;
  readonly seen: Observation;
}

const isMovedBy = ({ value, seen }: Unlimited, { id, step }: Trend): boolean =>
  (Math.abs(step) !== 1 && Math.abs(step) === Math.abs(value)) ||
  storedMovementsIn(seen).some((each) => each.id === id && Math.abs(each.step) > Math.abs(step));

/**
 * Lists each number that changes when a request is repeated, along with the request variant that changes it
 * fastest.
 */
async function leadsOf(
  survey: Survey,
  of: Surveyed,
  all: readonly Series[],
  isIgnored: (name: string) => boolean,
): Promise<Lead[]> {
  // Ignore numbers that reads change too, such as session data and request counts.
  const ofReads = new Set(
    survey.operations.flatMap(({ isRead, seen }) =>
      isRead ? storedMovementsIn(seen).map(({ id }) => id) : [],
    ),
  );
  const leads: Lead[] = [];
  for (const { change, seen } of all) {
    if (!seen.answers.every((answer) => answer?.isAccepted === true)) continue;
    const once = storedMovementsIn(seen).length === 0 ? of : await survey.variant(of, change, of.before);
    if (once === null) continue;
    const trends = trendsIn(once.seen, seen, (name) => ofReads.has(name) || isIgnored(name));
    leads.push(...trends.map((trend) => ({ ...trend, change })));
  }
  leads.sort((a, b) => Math.abs(b.step) - Math.abs(a.step));
  return [...groupBy(leads, ({ id, start }) => `${id} ${start}`).values()].map(([fastest]) => fastest);
}

const powerAbove = (value: number): number => Math.floor(Math.log10(value || 1)) + 1;
const dataIn = (seen: Observation): string =>
  JSON.stringify([seen.effects.map(({ row }) => row), answersOf(seen).map(({ body }) => body)]);

/**
 * The largest number in the rows and responses of all operations, and in the results of this operation's
 * queries.
 */
function largestNumberSeen({ operations }: Survey, { calls }: Surveyed): number {
  return [
    ...operations.map(({ seen }) => dataIn(seen)),
    ...calls.map(({ answer }) => `${answer?.summary} ${answer?.body}`),
  ]
    .flatMap(numbersIn)
    .filter((each) => each <= Number.MAX_SAFE_INTEGER && !isTime(each))
    .reduce((a, b) => Math.max(a, b), 0);
}

/**
 * Finds the largest accepted amount, as a power of ten. Null if none is accepted; the last run if there is no
 * limit.
 */
async function largestAcceptedPower(
  survey: Survey,
  of: Surveyed,
  changeAt: (power: number) => Change,
  lowest: number,
): Promise<number | Observation | null> {
  const send = async (power: number): Promise<Observation> =>
    (await sendInTurn(survey, of, [changeAt(power)])).seen;
  const isAccepted = ({ answers }: Observation): boolean => answers[0]?.isAccepted === true;
  const first = await send(lowest);
  if (!isAccepted(first)) return null;
  const second = await send(lowest + 1);
  if (!isAccepted(second)) return isBreakdown(second) ? first : lowest;
  // Stop here if the work grows with the amount, as with one row per ticket, since a huge amount would never
  // finish.
  if (second.calls.length > 2 * first.calls.length || dataIn(second).length > 2 * dataIn(first).length)
    return lowest + 1;
  let accepted = lowest + 1;
  let rejected = Math.max(lowest + UNSEEN_POWERS, powerAbove(largestNumberSeen(survey, of)) + 1);
  let rejection = await send(rejected);
  if (isAccepted(rejection)) return rejection;
  while (rejected - accepted > 1) {
    const middle = Math.floor((accepted + rejected) / 2);
    const seen = await send(middle);
    if (isAccepted(seen)) accepted = middle;
    else [rejected, rejection] = [middle, seen];
  }
  return isBreakdown(rejection) ? second : accepted;
}

/**
 * Whether the request failed with an internal error rather than by validation, as when the amount overflows
 * its column.
 */
function isBreakdown(seen: Observation): boolean {
  const hasBackendError = seen.calls.some(({ from, answer }) => from !== CLIENTS && answer?.isError === true);
  return answersOf(seen).some((answer) => answer.status === 0 || (hasFailed(answer) && hasBackendError));
}

/** Sends variants of a request one after the other, up to the first rejection, and then undoes them. */
async function sendInTurn(survey: Survey, of: Surveyed, changes: readonly Change[]) {
  const requests = changes.map((change) =>
    survey.planned(of.source.request(of.request.f, { ...of.choice, ...change }) as TrialRequest),
  );
  await survey.afterEffects.enter(of.before);
  return { requests, seen: await survey.afterEffects.observe(requests, [], 0, true) };
}

/**
 * Repeats a request with varying values until it is rejected. The limit is the last accepted request and the
 * first rejected one.
 */
async function repeatUntilRejected(
  survey: Survey,
  of: Surveyed,
  change: Change,
  repeatsMax = REPEATS_MAX,
): Promise<Series> {
  const changes = Array.from({ length: repeatsMax }, (_, values) => ({ ...change, values }));
  const { requests, seen } = await sendInTurn(survey, of, changes);
  const count = seen.answers.findIndex((answer) => answer?.isAccepted !== true);
  const rejected = seen.answers[count];
  if (count < 1 || rejected === undefined) return { change, seen, limit: null };
  // Skip a rate limit that is checked by the write that increments its counter. Only a separate read can
  // race.
  if (rejected.status === 429 && quotaCallsOf(rejected, seen)[0]?.request.access?.writes.length !== 0)
    return { change, seen, limit: null };
  const before = [...of.before, ...requests.slice(0, count - 1)];
  const last = await survey.variant(of, { ...change, values: count - 1 }, before);
  const next = await survey.variant(of, { ...change, values: count }, before);
  return { change, seen, limit: last && next && [last, next] };
}
