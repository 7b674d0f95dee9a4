import { ambiguityOf } from "@phyxius/text";
import { parseDuration } from "../../engine/world/quantities/quantity-text.ts";
import { wholeNumber } from "./whole-number.ts";

/**
 * Parses a duration such as "10s" into milliseconds. Throws an Error with a one-line message if it is
 * invalid.
 */
export function parseTimeBudget(input: string): number {
  const parsed = parseDuration(rejectAmbiguousNumber(input));
  if ("expected" in parsed) throw new Error(`expected ${parsed.expected}`);
  if (parsed.value === 0) throw new Error("expected a duration greater than 0");
  return parsed.value;
}

export const parseRuns = wholeNumber(1, 10_000_000);

/** Returns a flag's value, or throws if it has a number such as 2.000. */
export function rejectAmbiguousNumber(input: string): string {
  const ambiguity = ambiguityOf(input);
  if (ambiguity !== null) throw new Error(ambiguity);
  return input;
}
