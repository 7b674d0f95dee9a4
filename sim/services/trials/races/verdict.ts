/** Compares an overlapping order with the sequential ones. A failure must be worth waking somebody for: in doubt, it is a warning. */
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import { isDistinctive } from "../aliases.ts";
import { type Answer, answersOf, hasFailed, hasHung, type Observation } from "../observation.ts";
import {
  type Fields,
  insertsIn,
  isTime,
  leavesOf,
  type Outcome,
  type RowChange,
  stateOf,
  textOf,
} from "../outcome.ts";

/** A field whose value no sequential order gives. Without `field`, the row is there or gone against all orders. New rows have no `key`. */
export interface Difference {
  readonly table: string;
  readonly key: string;
  readonly field: string | null;
  readonly got: string;
  readonly expected: readonly string[];
}

export type Verdict =
  | { readonly kind: "crash" | "hang" | "deadlock" | "server-error" | "partial-effect" }
  | {
      readonly kind: "both-accepted" | "lost-update" | "repeated-effect" | "orphan" | "other-state";
      readonly difference: Difference;
    }
  | { readonly kind: "stale-read"; readonly read: Answer; readonly difference: Difference }
  | { readonly kind: "leak"; readonly answer: Answer; readonly value: string }
  | { readonly kind: "duplicate-value"; readonly field: string; readonly value: string };

export const isWarning = ({ kind }: Verdict): boolean =>
  ["server-error", "partial-effect", "other-state"].includes(kind);

export interface Controls {
  /** Both sequential orders, or the request alone if it is tried alone. */
  readonly orders: readonly Outcome[];
  /** Each request alone, and no request. Null while they have not run. */
  readonly parts: { readonly alone: readonly Outcome[]; readonly untouched: Outcome } | null;
  /** The texts that each user has sent, by the number of the user. Null if the users may see each other's data. */
  readonly privateTexts: ReadonlyMap<number, ReadonlySet<unknown>> | null;
}

export interface Suspect {
  readonly verdict: Verdict;
  readonly race: Outcome;
  readonly controls: Controls;
}

/** Short TTLs have run out by then, and jobs have had their retries. */
export const LONG_SETTLE_MS = 35_000;
/** PostgreSQL's and MySQL's. */
const DEADLOCKS: ReadonlySet<string> = new Set(["40P01", "1213"]);
/** The wait for a connection that a pool gives up on. */
const POOL_WAIT_MS = 1500;

export const isDeadlock = ({ answer }: LiveCall): boolean => DEADLOCKS.has(answer?.status ?? "");
const acceptanceOf = ({ observation }: Outcome): string =>
  answersOf(observation)
    .map(({ isAccepted }) => isAccepted)
    .join();

/** Null if nothing is wrong. Without `parts`, a verdict only says that they are needed. */
export function judge(race: Outcome, controls: Controls): Verdict | null {
  const { observation } = race;
  const answers = answersOf(observation);
  if (answers.some(({ status }) => status === 429)) return null;
  const broken = brokenIn(observation, controls.orders);
  if (broken !== null || observation.order.kind === "burst") return broken;
  const isAllAccepted = answers.every(({ isAccepted }) => isAccepted);
  const found =
    leakIn(race, controls) ?? (isAllAccepted ? judgeAccepted(race, controls) : judgeRefused(race, controls));
  if (found?.kind === "lost-update" && isRevocation(controls.orders))
    return { kind: "other-state", difference: found.difference };
  // Alone, a request races only with the work that it has started, and that may be repeated.
  const isAlone = observation.order.kind === "delay";
  return isAlone && found?.kind !== "lost-update" && found?.kind !== "stale-read" ? null : found;
}

/** One request takes away the right to make the other. Nearly every service lets a request finish that it has authorized. */
function isRevocation(orders: readonly Outcome[]): boolean {
  return orders.some(({ observation }) =>
    answersOf(observation).some(({ status }) => status === 401 || status === 403),
  );
}

function brokenIn(
  { crash, calls, order, answers: all }: Observation,
  orders: readonly Outcome[],
): Verdict | null {
  if (crash !== null) return { kind: "crash" };
  const answers = all.flatMap((answer) => answer ?? []);
  const failed = answers.filter(hasFailed);
  const aloneMs = Math.max(
    ...orders.flatMap(({ observation }) => answersOf(observation).map(({ tookMs }) => tookMs)),
  );
  const isStarved = ({ tookMs }: Answer): boolean =>
    order.kind === "burst" && tookMs > POOL_WAIT_MS + order.count * aloneMs;
  if (failed.some((answer) => hasHung(answer) || isStarved(answer))) return { kind: "hang" };
  return failed.length > 0 && calls.some(isDeadlock) ? { kind: "deadlock" } : null;
}

/** A refusal without an effect is right, and so is an error after the whole effect. */
function judgeRefused(race: Outcome, { orders, parts }: Controls): Verdict | null {
  const answers = answersOf(race.observation);
  const alike = orders.filter((order) => order.state === race.state);
  const isUsual = (answer: Answer): boolean =>
    !hasFailed(answer) ||
    orders.some(({ observation }) => answersOf(observation).some(({ status }) => status === answer.status));
  const error: Verdict | null = answers.every(isUsual) ? null : { kind: "server-error" };
  if (alike.some((order) => acceptanceOf(order) === acceptanceOf(race))) return error;
  const accepted = answers.findIndex(({ isAccepted }) => isAccepted);
  if ((accepted < 0 ? parts?.untouched : parts?.alone[accepted])?.state === race.state) return error;
  return alike.length > 0 && parts !== null ? null : { kind: "partial-effect" };
}

function judgeAccepted(race: Outcome, { orders, parts }: Controls): Verdict | null {
  const alike = orders.filter((order) => order.state === race.state);
  const isOneRefused = orders.every(({ observation }) =>
    answersOf(observation).some(({ isAccepted }) => !isAccepted),
  );
  // If both orders end alike and so does the race, as with two DELETEs, only a status differs.
  const other = orders.find((order) => order.state !== race.state);
  if (isOneRefused && other !== undefined)
    return {
      kind: "both-accepted",
      difference: differencesOf(race, alike.length > 0 ? [other] : orders)[0] ?? mixtureOf(race, other),
    };
  const duplicate = duplicateIn(race, orders);
  if (duplicate !== null) return duplicate;
  if (alike.length > 0) return staleIn(race, orders, parts?.untouched);
  const isAlone = race.observation.order.kind === "delay";
  const differences = differencesOf(race, orders);
  // New rows differ in many harmless ways. But a value that every order sets, such as the id of the parent, must be there.
  const nullsIn = (text: string): number => text.split(", ").filter((value) => value === "null").length;
  const isUnset = ({ got, expected }: Difference): boolean =>
    expected.every((each) => nullsIn(got) > nullsIn(each));
  if (differences.length === 0)
    differences.push(...differencesOfNewRows(race, orders).filter((each) => isAlone || isUnset(each)));
  // What reads count by the way, such as views, is seldom exact.
  const isReadOnly = race.observation.calls.every(
    ({ from, request }) => from !== CLIENTS || request.access?.writes.length === 0,
  );
  const lost = differences.find(
    ({ key, field, got, expected }) =>
      key !== "" || field !== null || expected.every((count) => Number(got) < Number(count)),
  );
  if (lost !== undefined && !isReadOnly) return { kind: "lost-update", difference: lost };
  const surplus = differences.find(
    ({ key, got, expected }) => key === "" && expected.every((count) => Number(got) > Number(count)),
  );
  if (surplus?.expected.some((count) => count !== "0") === true)
    return { kind: "repeated-effect", difference: surplus };
  // No retry removes a row that no order has.
  const isVisible = race.reads.some((read, at) =>
    orders.every(({ reads }) => textOf(reads[at] ?? null) !== textOf(read)),
  );
  if (surplus !== undefined && isVisible) return { kind: "orphan", difference: surplus };
  const [difference = mixtureOf(race, orders[0] as Outcome)] = [
    ...differences,
    ...differencesOfNewRows(race, orders),
  ];
  return { kind: "other-state", difference };
}

/** The numbers of new rows, which have no key, and the fields of existing rows, in which the race is like none of the orders. */
function differencesOf(race: Outcome, orders: readonly Outcome[]): Difference[] {
  const all = [race, ...orders].flatMap(({ rows }) => rows);
  const counts = [...new Set(all.filter(({ before }) => before === null).map(({ table }) => table))].map(
    (table): Difference => {
      const countIn = ({ rows }: Outcome): string =>
        String(rows.filter((row) => row.table === table && row.before === null).length);
      return { table, key: "", field: null, got: countIn(race), expected: orders.map(countIn) };
    },
  );
  const existing = new Map(
    all.filter(({ before }) => before !== null).map((row) => [`${row.table} ${row.key}`, row]),
  );
  const fields = [...existing.values()].flatMap(({ table, key, before }: RowChange): Difference[] => {
    const finalIn = ({ rows }: Outcome): Fields | null =>
      (rows.find((row) => row.table === table && row.key === key) ?? { after: before }).after;
    const [got, finals] = [finalIn(race), orders.map(finalIn)];
    const kept = finals.flatMap((each) => (each === null ? [] : [each]));
    const stateText = (each: Fields | null): string => (each === null ? "deleted" : "still there");
    if (got === null || kept.length === 0)
      return [{ table, key, field: null, got: stateText(got), expected: finals.map(stateText) }];
    return fieldDifferences(got, kept).map((difference) => ({ table, key, ...difference }));
  });
  return [...counts, ...fields].filter(({ got, expected }) => !expected.includes(got));
}

/** The fields in which the new rows of a table, taken together, are like those of no order. */
function differencesOfNewRows(race: Outcome, orders: readonly Outcome[]): Difference[] {
  const tables = new Set(race.rows.filter(({ before }) => before === null).map(({ table }) => table));
  return [...tables].flatMap((table) => {
    function fieldsIn({ rows }: Outcome): Fields {
      const all = rows.flatMap((row) =>
        row.table === table && row.before === null ? [...(row.after ?? [])] : [],
      );
      const valuesOf = (name: string): string[] =>
        all.flatMap(([each, value]) => (each === name ? value : []));
      return new Map(all.map(([name]) => [name, valuesOf(name).sort().join(", ")]));
    }
    return fieldDifferences(fieldsIn(race), orders.map(fieldsIn)).map((each) => ({
      table,
      key: "",
      ...each,
    }));
  });
}

const MISSING = "missing";

function fieldDifferences(
  got: Fields,
  expected: readonly Fields[],
): Pick<Difference, "field" | "got" | "expected">[] {
  return [...new Set([got, ...expected].flatMap((fields) => [...fields.keys()]))]
    .map((field) => ({
      field,
      got: got.get(field) ?? MISSING,
      expected: expected.map((each) => each.get(field) ?? MISSING),
    }))
    .filter((difference) => !difference.expected.includes(difference.got));
}

/** Each value is that of some order, but no order has all of them. */
function mixtureOf(race: Outcome, order: Outcome): Difference {
  const [difference] = differencesOf(race, [order]);
  const stateIn = ({ rows }: Outcome, table: string): string =>
    stateOf(rows.filter((row) => row.table === table));
  const tables = [...race.rows, ...order.rows].map(({ table }) => table);
  const table = tables.find((each) => stateIn(race, each) !== stateIn(order, each)) ?? "";
  return difference ?? { table, key: "", field: "", got: "", expected: [] };
}

/** The stored state is right, but a read shows what was there before. */
function staleIn(race: Outcome, orders: readonly Outcome[], untouched: Outcome | undefined): Verdict | null {
  for (const [at, fields] of race.reads.entries()) {
    const read = race.observation.reads[at] as Answer;
    const expected = orders.flatMap(({ reads }) => reads.slice(at, at + 1));
    const difference = fieldDifferences(fields, expected).find(
      ({ field, got }) =>
        untouched === undefined || got === (untouched.reads[at]?.get(field ?? "") ?? MISSING),
    );
    if (difference !== undefined && read.isAccepted)
      return { kind: "stale-read", read, difference: { table: read.request.f, key: "", ...difference } };
  }
  return null;
}

/** A user gets a text that only the other has sent, and that no order shows to that user. */
function leakIn(race: Outcome, { orders, privateTexts }: Controls): Verdict | null {
  if (privateTexts === null) return null;
  const seenBy = ({ observation }: Outcome, user: number): Answer[] =>
    [...answersOf(observation), ...observation.reads].filter(
      ({ request, isAccepted }) => isAccepted && (request.user ?? 1) === user,
    );
  const valuesIn = ({ body }: Answer): unknown[] => leavesOf(body).map(([, value]) => value);
  for (const user of [1, 2]) {
    const allowed = new Set([
      ...(privateTexts.get(user) ?? []),
      ...orders.flatMap((order) => seenBy(order, user).flatMap(valuesIn)),
    ]);
    for (const answer of seenBy(race, user)) {
      const value = valuesIn(answer).find(
        (each) => privateTexts.get(3 - user)?.has(each) === true && !allowed.has(each),
      );
      if (typeof value === "string" && isDistinctive(value)) return { kind: "leak", answer, value };
    }
  }
  return null;
}

/** Two new rows, and both responses, have one value where each order gives them two, such as the number of an invoice. */
function duplicateIn(race: Outcome, orders: readonly Outcome[]): Verdict | null {
  const valuesOf = ({ observation }: Outcome): Map<string, unknown>[] =>
    answersOf(observation).map(({ body }) => new Map(leavesOf(body)));
  const [a, b] = valuesOf(race);
  const answers = answersOf(race.observation);
  if (a === undefined || b === undefined || answers[0]?.request.f !== answers[1]?.request.f) return null;
  const inserts = insertsIn(race.observation.effects).map(({ row }) => leavesOf(row));
  for (const [path, value] of a) {
    if (
      b.get(path) !== value ||
      path.includes("[]") ||
      isTime(value) ||
      !(typeof value === "string" || typeof value === "number")
    )
      continue;
    const isDistinct = orders
      .map(valuesOf)
      .every(([x, y]) => x?.has(path) === true && y?.has(path) === true && x.get(path) !== y.get(path));
    const name = plain(path);
    const isStoredTwice =
      inserts.filter((row) =>
        row.some(([field, each]) => plain(field) === name && String(each) === String(value)),
      ).length > 1;
    const isInMemory = race.observation.effects.length === 0 && answers.every(({ status }) => status === 201);
    if (isDistinct && (isStoredTwice || isInMemory))
      return { kind: "duplicate-value", field: path.slice(1), value: JSON.stringify(value) };
  }
  return null;
}

const plain = (path: string): string => path.replace(/.*\./, "").replaceAll("_", "").toLowerCase();
