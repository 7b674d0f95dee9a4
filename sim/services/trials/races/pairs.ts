/** Lists the pairs of requests that collide, the most promising first. */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import {
  isReplayed,
  type RequestChoice,
  type RequestSource,
  type TrialRequest,
} from "../../workloads/request-source.ts";
import { stateBefore } from "../../workloads/recorded-tests/choose.ts";
import { idsOf, type ListedPair, listedPair } from "../listed-pair.ts";
import { conflict, ordersOf } from "../orders.ts";
import { isRepeat } from "../repeated-requests.ts";
import type { Survey } from "../survey.ts";
import { type Candidate, referencesOf, singleNumberChanges, type Surveyed } from "../surveyed.ts";
import { meetObligations, type Obligation, type RivalOptions } from "./obligations.ts";
import { readsOfOwners } from "./owned-data.ts";
import { findRival } from "./stored-fields.ts";

/** The keys of the existing rows that a request has changed. */
const updatedRowsOf = ({ seen }: Candidate): string =>
  seen.effects
    .filter(({ count }) => count < 0)
    .map(({ table, row, keyFields }) => JSON.stringify([table, keyFields.map((name) => row[name])]))
    .sort()
    .join();

const updatesSameRows = (a: Candidate, b: Candidate | null): boolean =>
  b !== null && a.request !== b.request && updatedRowsOf(a) === updatedRowsOf(b);

/** Changes the first number that is neither an id, which leads to another row, nor a version, which the service rejects. */
async function withOtherNumber(survey: Survey, of: Surveyed): Promise<Candidate | null> {
  for (const change of updatedRowsOf(of) === "" ? [] : singleNumberChanges(of)) {
    const found = await survey.variant(of, { ...change, values: 1 });
    if (updatesSameRows(of, found)) return found;
  }
  return null;
}

export async function listPairs(
  survey: Survey,
  options: Pick<RivalOptions, "isIgnored" | "userCount" | "labelOf">,
  bookkeeping: readonly string[] = [],
): Promise<{ pairs: ListedPair[]; obligations: Obligation[] }> {
  const { isIgnored, userCount } = options;
  const { operations } = survey;
  const all: ListedPair[] = [];
  const names = new Set<string>();

  async function addOfTests(tests: NonNullable<RequestSource["ofTests"]>): Promise<void> {
    const sentTo = (state: PlanOperation, { f, input }: TrialRequest): Promise<Candidate | null> | null => {
      const of = survey.operations.find(({ request }) => request.f === f);
      return of === undefined ? null : survey.variant(of, { recorded: input as string }, [state]);
    };
    for (const samples of tests.pairs)
      for (const [first, second] of samples) {
        const state = survey.planned(stateBefore(first.input as string));
        const b = await sentTo(state, second);
        const a = b && (await sentTo(state, first));
        if (a === null || b === null) continue;
        add(a, b);
        break;
      }
  }

  /** Drawn values may be refused, as when a date lies before another. */
  async function withOtherValues(of: Surveyed, change: Partial<RequestChoice>): Promise<Candidate | null> {
    for (const values of [1, 2, 3]) {
      const found = await survey.variant(of, { ...change, values, amount: values === 1 ? 2 : 1 });
      if (found !== null) return found;
    }
    // The recorded amount may be the largest that the service accepts.
    return of.source.numbersOf === undefined ? null : survey.variant(of, { ...change, values: 1, offset: 0 });
  }

  async function addAcross(a: Surveyed, b: Surveyed): Promise<void> {
    const stores = (each: Surveyed): boolean => [...each.writes].some((table) => !isIgnored(table));
    const sharesMemory = (a.isRemembered || b.isRemembered) && !(a.isAtomic && b.isAtomic);
    // A read that stores nothing can only get another answer.
    if (
      (a.isRead && b.isRead) ||
      !(sharesMemory || (stores(a) && stores(b) && conflict(withoutLogs(a), withoutLogs(b))))
    )
      return;
    const before = a.before.length >= b.before.length ? a.before : b.before;
    if (before.some(isReplayed)) add(...(await survey.atSharedCheckpoint(a, b)));
    else add(await survey.variant(a, {}, before), await survey.variant(b, {}, before));
  }

  function withoutLogs<T extends Candidate>(candidate: T): T {
    return { ...candidate, writes: new Set([...candidate.writes].filter((table) => !isIgnored(table))) };
  }

  function add(
    a: Candidate | null,
    b: Candidate | null,
    flags: { isTriedAlone?: boolean; isPrivate?: boolean } = {},
  ): void {
    if (a === null || b === null) return;
    // A variant may add its own resources to the state.
    const { before } = b.before.length > a.before.length ? b : a;
    const name = JSON.stringify([idsOf(before), idsOf([a.request, b.request]).sort()]);
    if (names.has(name)) return;
    names.add(name);
    const involved = operations.filter(({ request }) =>
      [a.request, b.request, ...before.filter((each) => !isReplayed(each))].some(({ f }) => f === request.f),
    );
    const reads = survey.readsFor(a, b);
    const rest = {
      settleMs: Math.max(...involved.map(({ settleMs }) => settleMs)),
      ...(flags.isTriedAlone === true && { isTriedAlone: true }),
      ...(flags.isPrivate === true && { isPrivate: true }),
      ...(involved.some(({ isRemembered }) => isRemembered) && { restarts: true }),
    };
    const orderCount = ordersOf(withoutLogs(a), withoutLogs(b), rest).length;
    const candidates = [a, b, ...involved, ...operations.filter(({ request }) => reads.includes(request))];
    const sent = { before, requests: [a.request, b.request], reads } as const;
    if (orderCount > 0) all.push(listedPair(sent, rest, orderCount, candidates));
  }

  // A read of another row that stores nothing only serves to show the outcome of a trial.
  const racing = operations.filter((each) => !(each.isRead && isRepeat(each) && each.writes.size === 0));
  const waiting = racing.filter(({ isAtomic }) => !isAtomic);
  const writes = waiting.filter((each) => !each.isRead && (each.writes.size > 0 || each.isRemembered));
  for (const each of waiting)
    if (writes.includes(each) || each.writes.size > 0 || each.calls.length > 2)
      add(each, each, { isTriedAlone: true });
  for (const each of writes) {
    const varied = await withOtherValues(each, {});
    add(each, varied);
    if (!updatesSameRows(each, varied)) add(each, await withOtherNumber(survey, each));
    add(each, await findRival(survey, each, varied));
    const half = await survey.variant(each, { half: 0 });
    const otherHalf = await survey.variant(each, { half: 1, values: 1 });
    add(half, otherHalf);
    if (half !== null && !updatesSameRows(half, otherHalf))
      add(half, await survey.variant(each, { half: 1, values: 1, offset: 0 }));
    for (const limit of await survey.limitsOf(each, (name) => isIgnored(name) || bookkeeping.includes(name)))
      add(...limit);
  }
  if (survey.ofTests !== undefined)
    return addOfTests(survey.ofTests).then(() => ({ pairs: all, obligations: [] }));
  for (const [at, a] of racing.entries()) for (const b of racing.slice(at + 1)) await addAcross(a, b);
  for (const each of writes) {
    // With two resources of one kind in a request, this is the opposite direction.
    const resource = each.choice.resource === 0 ? 1 : 0;
    if (!each.before.every(isReplayed)) continue;
    const second = await survey.variant(each, { resource });
    add(each, second);
    const third = await survey.variant(each, { resource: 2 });
    if (third?.request === each.request || third?.request === second?.request) continue;
    add(each, third);
    add(second, third);
  }
  for (const each of userCount > 1 ? waiting : []) {
    const other = each.choice.user === 1 ? 2 : 1;
    const own = await withOtherValues(each, { user: other, owner: other });
    const isShared = (variant: Candidate | null): boolean =>
      referencesOf(each.request).some((id) => variant !== null && referencesOf(variant.request).includes(id));
    add(each, own, { isPrivate: !isShared(own) });
    const owners = each.isRead && !isShared(own) ? await readsOfOwners(survey, each, own) : null;
    if (owners !== null) add(...owners, { isPrivate: true });
    if (!writes.includes(each)) continue;
    add(each, await survey.variant(each, { user: other, owner: other }));
    add(each, await survey.variant(each, { user: other }));
  }
  return { pairs: all, obligations: await meetObligations(survey, { ...options, pairs: all, add }) };
}
