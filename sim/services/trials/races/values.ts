/** Detects values that a race leaks to the wrong user or hands out twice. */
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import { isDistinctive, renamed } from "../aliases.ts";
import { type TrialResponse, answersOf } from "../observation.ts";
import { insertsIn, isTime, leavesOf, type Outcome, valuesIn } from "../outcome.ts";
import type { Controls } from "./controls.ts";

export interface Shown {
  readonly answer: TrialResponse;
  readonly value: string;
}

export interface Repeated {
  /** Set only if the value was found in stored rows rather than in the responses. */
  readonly table?: string;
  readonly field: string;
  /** The duplicate value, as JSON. */
  readonly value: string;
}

/**
 * Finds a string that only one user sent but the other received, although no sequential order shows it to
 * that user.
 */
export function leakIn(race: Outcome, { orders, privateTexts }: Controls): Shown | null {
  if (privateTexts === null) return null;
  const seenBy = ({ observation }: Outcome, user: number): TrialResponse[] =>
    [...answersOf(observation), ...observation.reads].filter(
      ({ request, isAccepted }) => isAccepted && (request.user ?? 1) === user,
    );
  for (const user of [1, 2]) {
    const allowed = new Set([
      ...(privateTexts.get(user) ?? []),
      ...orders.flatMap((order) => seenBy(order, user).flatMap(({ body }) => valuesIn(body))),
    ]);
    for (const answer of seenBy(race, user)) {
      const value = valuesIn(answer.body).find(
        (each): each is string =>
          typeof each === "string" &&
          isDistinctive(each) &&
          privateTexts.get(3 - user)?.has(each) === true &&
          !allowed.has(each),
      );
      if (value !== undefined) return { answer, value };
    }
  }
  return null;
}

/**
 * Finds a value, such as an invoice number, that two responses and their new rows share only when the
 * requests overlap.
 */
export function repeatedInAnswers(race: Outcome, orders: readonly Outcome[]): Repeated | null {
  const valuesOf = ({ observation }: Outcome): Map<string, unknown>[] =>
    answersOf(observation).map(({ body }) => new Map(leavesOf(body)));
  const [a, b] = valuesOf(race);
  const answers = answersOf(race.observation);
  if (a === undefined || b === undefined || answers[0]?.request.f !== answers[1]?.request.f) return null;
  const inserts = insertsIn(race.observation.effects).map(({ row }) => leavesOf(row));
  for (const [path, value] of a) {
    const isScalar = typeof value === "string" || typeof value === "number";
    if (!isScalar || b.get(path) !== value || path.includes("[]") || isTime(value)) continue;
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
      return { field: path.slice(1), value: JSON.stringify(value) };
  }
  return null;
}

const plain = (path: string): string => path.replace(/.*\./, "").replaceAll("_", "").toLowerCase();

/** Matches null, and the placeholders that replace timestamps and generated values. */
const PLACEHOLDER = /^(?:null|a time|"?new(?: .+)?)$/;

/**
 * Finds a column value, such as a list position, that two rows share although sequential requests give them
 * distinct ones.
 */
export function repeatedInColumn(race: Outcome, orders: readonly Outcome[]): Repeated | null {
  const written = ({ rows }: Outcome, table: string, field: string): string[] =>
    rows.flatMap(({ table: own, before, after }) => {
      const value = after?.get(field);
      return own !== table || value === undefined || value === before?.get(field) ? [] : value;
    });
  for (const { table, after } of race.rows) {
    for (const [field, value] of after ?? []) {
      const values = written(race, table, field);
      const isRepeated = values.filter((each) => each === value).length > 1;
      if (!isRepeated || PLACEHOLDER.test(value) || field.includes("[]")) continue;
      const isKeptDistinct = orders
        .map((order) => written(order, table, field))
        .every(
          (all) =>
            new Set(all).size === values.length &&
            all.length === values.length &&
            !all.some((each) => PLACEHOLDER.test(each)),
        );
      if (isKeptDistinct) return { table, field, value };
    }
  }
  return null;
}

/**
 * Finds a token, link or key that both racing requests received, although in sequence only one does. Values
 * that a response merely echoes, that describe the changed row, or that a read also returns do not count.
 */
export function grantIn(race: Outcome, controls: Controls): { readonly field: string } | null {
  const [a, b] = answersOf(race.observation);
  if (a === undefined || a.request.f !== b?.request.f) return null;
  // Skip DELETE requests. HTTP allows repeating them, so their responses never hold a single-use value.
  if (
    race.observation.calls.some(({ from, request }) => from === CLIENTS && request.kind.startsWith("DELETE "))
  )
    return null;
  const [ofA, ofB] = [givenTo(0, race, controls), givenTo(1, race, controls)];
  const [path] = ofA.find(([each]) => ofB.some(([other]) => other === each)) ?? [];
  return path === undefined ? null : { field: path.slice(1) };
}

const WORDS = /^(?!.*@)[\p{L}\p{P} ]*$/u;

function givenTo(
  index: number,
  { observation }: Outcome,
  { orders, parts, sentValues }: Controls,
): [path: string, value: unknown][] {
  const { answers, effects, calls, aliases } = observation;
  const { body, input } = answers[index] as TrialResponse;
  const controls = [...orders, ...(parts === null ? [] : [parts.untouched])].map((each) => each.observation);
  const inOrders = orders.flatMap((order) => order.observation.answers[index] ?? []);
  const usual = new Set(
    inOrders.filter(({ isAccepted }) => isAccepted).flatMap((answer) => valuesIn(answer.body)),
  );
  // Ignore fields that rejections contain too, such as a request id.
  const envelope = new Set(
    inOrders.flatMap((answer) => (answer.isAccepted ? [] : leavesOf(answer.body).map(([path]) => path))),
  );
  const sent = JSON.stringify(input);
  const shown = new Set(
    [observation, ...controls].flatMap(({ reads }) => reads.flatMap((read) => valuesIn(read.body))),
  );
  const isNews = (value: unknown): value is string =>
    typeof value === "string" &&
    isDistinctive(value) &&
    !isTime(value) &&
    !sent.includes(value) &&
    !shown.has(value);
  // Whether a value is user data. Plain words may be a constant such as a status, unless a client sent that
  // phrase.
  const isData = (value: unknown): value is string =>
    isNews(value) && (!WORDS.test(value) || (value.includes(" ") && sentValues?.has(value) === true));

  const own = new Set(valuesIn(body).map(String));
  const isDescription = effects.some(
    ({ row, keyFields }) =>
      keyFields.length > 0 &&
      valuesIn(keyFields.map((name) => row[name])).every((key) => own.has(String(key))),
  );
  const changed = new Set(effects.flatMap(({ row }) => valuesIn(row)));
  const usedUp = effects.flatMap(({ row, count }) => (count < 0 ? valuesIn(row) : [])).filter(isData);
  const fetched = calls.flatMap(({ from, answer }) =>
    from === CLIENTS ? [] : renamed(answer?.body ?? "", aliases),
  );
  return leavesOf(body).filter(([path, value]) => {
    if (!isNews(value) || envelope.has(path) || path.includes("[]")) return false;
    // A newly generated value must look like a token, since a sentence or a duration may also differ between
    // runs.
    const isMadeAnew =
      isData(value) && !usual.has(value) && !changed.has(value) && /^[^\s.]+$|^\S{20,}$/.test(value);
    const isStored =
      usedUp.some((each) => value.includes(each)) ||
      (isData(value) && fetched.some((text) => text.includes(value)));
    return isMadeAnew || (isStored && !isDescription);
  });
}
