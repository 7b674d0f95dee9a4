/** Compares a request sequence on two instances with the same sequence on one instance. */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import type { InstanceReply } from "./cluster.ts";
import { isPush, pushName, type Surplus, surplusOf } from "./effect-counts.ts";
import type { Played, Reading } from "./script.ts";
import { differingFields, staleFields } from "./views.ts";

/** A request that is accepted with one instance but rejected with two, or the other way round. */
export interface OtherAnswer {
  readonly rule: "refused-by-replica" | "accepted-by-replica";
  /** The number of writes that precede the request. */
  readonly after: number;
  readonly instance: number;
  readonly isRead: boolean;
  readonly got: InstanceReply;
  readonly expected: InstanceReply;
}

export interface StaleRead {
  readonly rule: "stale-replica";
  readonly instance: number;
  readonly fields: readonly string[];
  readonly got: InstanceReply;
  /** The other instance's response. */
  readonly expected: InstanceReply;
}

export interface LostPush {
  readonly rule: "lost-push";
  readonly table: string;
  /** The push's identity, from `pushName`. */
  readonly name: string;
}

export type Difference = OtherAnswer | StaleRead | LostPush | Surplus;

/**
 * The response fields that the tested write changed on a single instance, except those that vary between
 * reads anyway.
 */
export function changedFields({ before: [before], after: [first, second] }: Reading): string[] {
  if (before === undefined || first === undefined || second === undefined) return [];
  const unsteady = new Set(differingFields(first, second));
  return differingFields(before, first).filter((name) => !unsteady.has(name));
}

export const readingOf = ({ readings }: Played, read: PlanOperation): Reading =>
  readings.find(({ request }) => request === read) as Reading;

/**
 * Compares nothing after the first write whose response differs, since later differences may just follow from
 * it.
 */
export function differencesOf(
  one: Played,
  all: Played,
  main: number,
  instanceOf: (write: number) => number,
): Difference[] {
  const [write] = all.writes.flatMap((got, after) =>
    otherAnswer({
      got,
      expected: one.writes[after] as InstanceReply,
      after,
      instance: instanceOf(after),
      isRead: false,
    }),
  );
  if (write !== undefined && write.after <= main) return [write];
  const repeated = surplusOf(one.counts, all.counts);
  return [
    ...all.readings.flatMap((reading) => differencesIn(readingOf(one, reading.request), reading, main + 1)),
    ...lostPushes(one, all, main),
    ...(write === undefined ? repeated : [write]),
  ];
}

/**
 * Ranks redirects between rejection and success, since a website rejects a request by redirecting to its
 * login page.
 */
const rankOf = ({ isAccepted, status }: InstanceReply): number =>
  !isAccepted ? 0 : status >= 300 && status < 400 ? 1 : 2;

export const isAnsweredAlike = (a: InstanceReply, b: InstanceReply): boolean => rankOf(a) === rankOf(b);

function otherAnswer(facts: Omit<OtherAnswer, "rule">): OtherAnswer[] {
  const more = rankOf(facts.got) - rankOf(facts.expected);
  return more === 0 ? [] : [{ ...facts, rule: more > 0 ? "accepted-by-replica" : "refused-by-replica" }];
}

function differencesIn(alone: Reading, { before, after: answers }: Reading, after: number): Difference[] {
  const [expected, again] = alone.after;
  if (expected === undefined || again === undefined || !isAnsweredAlike(expected, again)) return [];
  const others = answers.flatMap((got, instance) =>
    otherAnswer({ got, expected, after, instance, isRead: true }),
  );
  const stale = answers.flatMap((now, instance): StaleRead[] => {
    const [earlier, other] = [before[instance], answers[1 - instance] as InstanceReply];
    const fields = earlier ? staleFields(changedFields(alone), { before: earlier, now, other }) : [];
    return fields.length === 0
      ? []
      : [{ rule: "stale-replica", instance, fields, got: now, expected: other }];
  });
  return [...others, ...stale].slice(0, 1);
}

export const pushesIn = ({ writes, marks }: Played, write: number): Map<string, string> =>
  new Map(writes[write]?.effects.filter(isPush).map((push) => [pushName(push, marks), push.table]));

function lostPushes(one: Played, all: Played, main: number): LostPush[] {
  const arrived = pushesIn(all, main);
  return [...pushesIn(one, main)].flatMap(([name, table]) =>
    arrived.has(name) ? [] : { rule: "lost-push", table, name },
  );
}

/**
 * The key for merging differences into one finding. All 401s or 429s share one, as per-instance state breaks
 * every route.
 */
export function causeOf(difference: Difference): string {
  if ("table" in difference) return `${difference.rule}: ${difference.table}`;
  const { rule, got, expected } = difference;
  const general = [401, 429].find((status) => status === got.status || status === expected.status);
  return `${rule}: ${general ?? got.request.f}`;
}
