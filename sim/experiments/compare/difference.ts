/**
 * The kinds of difference between two builds, from the most visible to the least. A difference gets the first
 * kind that applies.
 */
import type { Violation } from "../../engine/contract/invariant.ts";
import type { History, Operation } from "../../engine/contract/history.ts";
import { endText, type RunEnding } from "../../engine/trace/determinism.ts";

export const DIFFERENCES = {
  checks: "another invariant is broken, or one of the runs could not end",
  answers: "clients got different responses",
  times: "clients got the same responses at different times",
  inside: "clients notice nothing, but machines sent, wrote or reported something else",
} as const;

export type DifferenceKind = keyof typeof DIFFERENCES;

export const DIFFERENCE_KINDS = Object.keys(DIFFERENCES) as readonly DifferenceKind[];

export type BuildDifference =
  | {
      readonly kind: "checks" | "inside";
      readonly summary: string;
      /**
       * Set if the runs killed their thread or never finished. They should not be repeated in another thread.
       */
      readonly endsThread?: true;
    }
  /** The first operation that differs. Null if that build did not call it. */
  | {
      readonly kind: "answers" | "times";
      readonly before: Operation | null;
      readonly now: Operation | null;
    };

/** Classifies the difference between the runs of two builds. Returns null if the runs were the same. */
export function differenceBetween(before: RunEnding, now: RunEnding): BuildDifference | null {
  if (before.error !== null || now.error !== null) {
    const [was, is] = [endText(before), endText(now)];
    return was === is ? null : { kind: "checks", summary: `before, the run ${was}; now it ${is}` };
  }
  const { digest, seen, results } = before.fingerprint;
  const other = now.fingerprint;
  if (digest === other.digest && seen === other.seen && results === other.results) return null;

  const [was, is] = [before.outcome, now.outcome];
  const broken = newIn(is.violations, was.violations);
  if (broken !== undefined) return { kind: "checks", summary: `broken now: ${textOf(broken)}` };
  const kept = newIn(was.violations, is.violations);
  if (kept !== undefined) return { kind: "checks", summary: `no longer broken: ${textOf(kept)}` };
  const [first, second] = [was.record.history, is.record.history];
  const answers = firstUnlike(first, second, answerOf);
  if (answers !== null) return { kind: "answers", ...answers };
  const times = firstUnlike(first, second, ({ returnUs }) => String(returnUs));
  if (times !== null) return { kind: "times", ...times };
  const what = digest === other.digest ? "machines sent or wrote something else" : "other events happened";
  return { kind: "inside", summary: what };
}

function textOf({ invariant, summary }: Violation): string {
  return `${invariant}: ${summary}`;
}

function newIn(violations: readonly Violation[], others: readonly Violation[]): Violation | undefined {
  return violations.find(({ invariant }) => others.every((other) => other.invariant !== invariant));
}

/** Serializes everything that a client learned from an operation, for comparison. */
function answerOf({ result, error, output, value, effect, found }: Operation): string {
  return JSON.stringify([result, error?.replace(STACK, ""), output, value, effect, found]);
}

/**
 * Matches the stack trace in an error text. It is ignored, because two builds have their code in different
 * files and lines.
 */
const STACK = /\bat (?:\S+ \()?\S.*:\d+:\d+[\s\S]*$/;

function firstUnlike(
  before: History,
  now: History,
  textFor: (operation: Operation) => string,
): { readonly before: Operation | null; readonly now: Operation | null } | null {
  const later = new Map(now.map((operation) => [operation.id, operation]));
  const earlier = new Set(before.map(({ id }) => id));
  for (const operation of before) {
    const other = later.get(operation.id);
    if (other === undefined) return { before: operation, now: null };
    if (textFor(operation) !== textFor(other)) return { before: operation, now: other };
  }
  const added = now.find(({ id }) => !earlier.has(id));
  return added === undefined ? null : { before: null, now: added };
}
