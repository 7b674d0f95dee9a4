/** Finds the states in which a service accepts either of two requests but not both, as at the end of a stock or a balance. */
import type { PlanOperation } from "../../engine/contract/plan.ts";
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import type { RequestChoice, TrialRequest } from "../workloads/request-source.ts";
import type { AfterEffects } from "./after-effects.ts";
import { numberIn, numbersIn } from "./amounts.ts";
import { answersOf, hasFailed, type Observation, quotaCallsOf } from "./observation.ts";
import { isTime } from "./outcome.ts";
import type { Candidate, Surveyed } from "./surveyed.ts";
import { changesIn } from "./updates.ts";

/** Amounts are tried in powers of ten, so this many repeats of the largest accepted one exceed the limit. */
const REPEATS_MAX = 12;
/** The most repeats that are spent on a limit which the stored numbers predict. */
const DISTANT_REPEATS_MAX = 500;
/** A limit in the service's code is in no state or response. It is looked for up to this many powers of ten above the usual amount. */
const UNSEEN_POWERS = 6;

export type Limit = readonly [last: Candidate, next: Candidate];
type Change = Partial<RequestChoice>;

/** The members of a survey that send requests. */
interface Survey {
  readonly afterEffects: AfterEffects;
  readonly operations: readonly Surveyed[];
  planned(request: TrialRequest): PlanOperation;
  variant(of: Surveyed, change: Change, before: readonly PlanOperation[]): Promise<Candidate | null>;
}

export async function findLimits(survey: Survey, of: Surveyed): Promise<Limit[]> {
  const requestOf = (change: Change): string =>
    JSON.stringify(of.source.request(of.request.f, { ...of.choice, ...change }));
  const usual = await repeatUntilRejected(survey, of, { offset: 0 });
  const acceptedCount = usual === null ? 0 : usual[0].before.length - of.before.length + 1;
  const limits = [usual];
  const largest: Change[] = [];
  // A number may have to differ between requests, as a seat number does.
  if (acceptedCount <= 1 && requestOf({ values: 1 }) !== requestOf({ values: 1, offset: 0 }))
    limits.push(await repeatUntilRejected(survey, of, {}));
  for (const [amountField, value] of of.source.numbersOf?.(of.request.f) ?? [[undefined, 1] as const]) {
    const changeAt = (power: number): Change => ({
      amountField,
      amount: (value < 0 ? -1 : 1) * 10 ** power,
      offset: 0,
    });
    // The repeats above have covered the amounts below their sum.
    const lowest = powerAbove(Math.abs(value) * Math.max(1, acceptedCount));
    if (requestOf(changeAt(lowest + UNSEEN_POWERS)) === requestOf({ offset: 0 })) continue;
    const power = await largestAcceptedPower(survey, of, changeAt, lowest);
    if (power === null) continue;
    largest.push(changeAt(power));
    limits.push(await repeatUntilRejected(survey, of, changeAt(power)));
  }
  const found = limits.filter((limit) => limit !== null);
  return found.length > 0 ? found : findDistantLimit(survey, of, largest);
}

/** A request without an amount, or with a capped one, needs many repeats to use up a quota or a balance. */
async function findDistantLimit(survey: Survey, of: Surveyed, largest: readonly Change[]): Promise<Limit[]> {
  for (const change of [...largest, null]) {
    const candidate = change === null ? of : await survey.variant(of, change, of.before);
    const counts = (candidate === null ? [] : predictedCounts(candidate)).filter(
      (count) => count >= REPEATS_MAX && count <= DISTANT_REPEATS_MAX,
    );
    if (counts.length === 0) continue;
    const limit = await repeatUntilRejected(survey, of, change ?? { offset: 0 }, Math.max(...counts) + 2);
    if (limit !== null) return [limit];
  }
  return [];
}

/** How many such requests take an updated number down to zero, or up to another number in its row. */
function predictedCounts({ seen, calls }: Candidate): number[] {
  const numberOf = (value: unknown): number => numberIn(JSON.stringify(value));
  const nameOf = (table: string): string | undefined => table.split(".").at(-1);
  // Only a limit that is checked apart from the write can race.
  const checked = new Set(
    calls.flatMap(({ request: { access } }) => (access?.writes.length === 0 ? access.reads.map(nameOf) : [])),
  );
  return changesIn(seen.effects).updates.flatMap(({ table, fields }) => {
    if (!checked.has(nameOf(table))) return [];
    const ceilings = seen.effects
      .filter((effect) => effect.table === table)
      .flatMap(({ row, keyFields }) => Object.entries(row).filter(([name]) => !keyFields.includes(name)))
      .map(([, value]) => numberOf(value));
    return fields.flatMap(({ from, to }) => {
      const start = numberOf(from[0]);
      const step = numberOf(to[0]) - start;
      return (step < 0 ? [0] : ceilings).map((end) => Math.ceil((end - start) / step));
    });
  });
}

const powerAbove = (value: number): number => Math.floor(Math.log10(value || 1)) + 1;
const dataIn = (seen: Observation): string =>
  JSON.stringify([seen.effects.map(({ row }) => row), answersOf(seen).map(({ body }) => body)]);

/** The largest number in the rows and responses of all operations, and in the results of this operation's queries. */
function largestNumberSeen({ operations }: Survey, { calls }: Surveyed): number {
  return [
    ...operations.map(({ seen }) => dataIn(seen)),
    ...calls.map(({ answer }) => `${answer?.summary} ${answer?.body}`),
  ]
    .flatMap(numbersIn)
    .filter((each) => each <= Number.MAX_SAFE_INTEGER && !isTime(each))
    .reduce((a, b) => Math.max(a, b), 0);
}

/** Bisects the powers of ten from `lowest` up. Null if the service accepts none of them, or sets no limit. */
async function largestAcceptedPower(
  survey: Survey,
  of: Surveyed,
  changeAt: (power: number) => Change,
  lowest: number,
): Promise<number | null> {
  const send = async (power: number): Promise<Observation> =>
    (await sendInTurn(survey, of, [changeAt(power)])).seen;
  const isAccepted = ({ answers }: Observation): boolean => answers[0]?.isAccepted === true;
  const first = await send(lowest);
  if (!isAccepted(first)) return null;
  const second = await send(lowest + 1);
  if (!isAccepted(second)) return isBreakdown(second) ? null : lowest;
  // A request that does work for each unit, such as a row for each ticket, would not finish with a huge amount.
  if (second.calls.length > 2 * first.calls.length || dataIn(second).length > 2 * dataIn(first).length)
    return lowest + 1;
  let [accepted, rejected] = [
    lowest + 1,
    Math.max(lowest + UNSEEN_POWERS, powerAbove(largestNumberSeen(survey, of)) + 1),
  ];
  let rejection = await send(rejected);
  if (isAccepted(rejection)) return null;
  while (rejected - accepted > 1) {
    const middle = Math.floor((accepted + rejected) / 2);
    const seen = await send(middle);
    if (isAccepted(seen)) accepted = middle;
    else [rejected, rejection] = [middle, seen];
  }
  return isBreakdown(rejection) ? null : accepted;
}

/** The request failed without a check by the service, as when the amount overflows its column. */
function isBreakdown(seen: Observation): boolean {
  const hasBackendError = seen.calls.some(({ from, answer }) => from !== CLIENTS && answer?.isError === true);
  return answersOf(seen).some((answer) => answer.status === 0 || (hasFailed(answer) && hasBackendError));
}

/** Sends variants of a request in one trial, up to the first rejection. */
async function sendInTurn(survey: Survey, of: Surveyed, changes: readonly Change[]) {
  const requests = changes.map((change) =>
    survey.planned(of.source.request(of.request.f, { ...of.choice, ...change }) as TrialRequest),
  );
  await survey.afterEffects.enter(of.before);
  return { requests, seen: await survey.afterEffects.observe(requests, [], 0, true) };
}

/** Repeats a request with other values until it is rejected, and goes back one step. */
async function repeatUntilRejected(
  survey: Survey,
  of: Surveyed,
  change: Change,
  repeatsMax = REPEATS_MAX,
): Promise<Limit | null> {
  const changes = Array.from({ length: repeatsMax }, (_, values) => ({ ...change, values }));
  const { requests, seen } = await sendInTurn(survey, of, changes);
  const count = seen.answers.findIndex((answer) => answer?.isAccepted !== true);
  const rejected = seen.answers[count];
  if (count < 1 || rejected === undefined) return null;
  // A rate limit can race only if it is checked by a read, and not by the write that counts.
  if (rejected.status === 429 && quotaCallsOf(rejected, seen)[0]?.request.access?.writes.length !== 0)
    return null;
  const before = [...of.before, ...requests.slice(0, count - 1)];
  const last = await survey.variant(of, { ...change, values: count - 1 }, before);
  const next = await survey.variant(of, { ...change, values: count }, before);
  return last && next && [last, next];
}
