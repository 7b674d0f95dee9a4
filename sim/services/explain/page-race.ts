/**
 * Lays out two racing transactions side by side. Outside a transaction, statements are grouped by their
 * machine and operation.
 */
import type { Call } from "../../engine/contract/call.ts";
import type { Violation } from "../../engine/contract/invariant.ts";
import type { PageRace } from "../../campaign/report/page/calls/payload.ts";
import type { CallStory } from "../../campaign/explain/story-of-calls.ts";
import { actorOf } from "./patterns.ts";

type Crossing = readonly [earlier: Call, later: Call];

/** Limits the search for conflicting statements, which takes quadratic time. */
const STATEMENTS_MAX = 500;

const orderOf = ({ answeredAt, receivedAt, sentAt }: Call): number =>
  (answeredAt ?? receivedAt ?? sentAt).order;

export function pageRace(
  all: readonly Call[],
  { pattern, calls: shown }: CallStory,
  violation: Violation,
): PageRace | null {
  const calls = all.filter(({ isHousekeeping }) => !isHousekeeping).sort((a, b) => orderOf(a) - orderOf(b));
  const [first, second] =
    pattern?.kind === "race" ? pattern.calls : (crossingOf(calls, shown, violation) ?? []);
  if (first === undefined || second === undefined) return null;
  const sides = [first, second].map((call) => {
    const own = [
      call,
      ...(pattern?.kind === "race" ? shown.filter((each) => actorOf(each) === actorOf(call)) : []),
    ];
    return (each: Call): boolean =>
      own.some(
        ({ id, transaction }) => id === each.id || (transaction !== null && transaction === each.transaction),
      );
  });
  const names = conflictsOf(first, second);
  const writes = ({ access }: Call): boolean => names.some((name) => access.writes.includes(name));
  return {
    actors: [actorOf(first), actorOf(second)],
    rows: calls.flatMap((call) => {
      const side = sides.findIndex((has) => has(call));
      return side === 0 || side === 1 ? { call: call.id, side } : [];
    }),
    crossing: second.id,
    note: `The requests conflict here: a ${writes(second) ? "write" : "read"} of "${names.join(", ")}" overlaps the other request's ${writes(first) ? "write" : "read"}.`,
  };
}

function conflictsOf({ to, access: a }: Call, { to: other, access: b }: Call): string[] {
  if (to !== other) return [];
  const names = [
    ...a.writes.filter((name) => b.reads.includes(name)),
    ...b.writes.filter((name) => [...a.reads, ...a.writes].includes(name)),
  ];
  return [...new Set(names)];
}

/**
 * Finds the first statement that conflicts with another open transaction, among the transactions involved in
 * the violation.
 */
function crossingOf(
  calls: readonly Call[],
  shown: readonly Call[],
  { operations }: Violation,
): Crossing | null {
  const about = calls.filter(
    (call) => shown.includes(call) || operations.some(({ id }) => id === call.operation),
  );
  const transactions = new Set<number | null>(about.flatMap(({ transaction }) => transaction ?? []));
  const statements = calls
    .filter(({ transaction }) => transactions.has(transaction))
    .slice(0, STATEMENTS_MAX);
  const ends = new Map(statements.map((call) => [call.transaction, orderOf(call)]));
  for (const [index, later] of statements.entries()) {
    const earlier = statements
      .slice(0, index)
      .find(
        (call) =>
          call.transaction !== later.transaction &&
          (ends.get(call.transaction) ?? 0) > (later.receivedAt?.order ?? Infinity) &&
          conflictsOf(call, later).length > 0,
      );
    if (earlier !== undefined) return [earlier, later];
  }
  return null;
}
