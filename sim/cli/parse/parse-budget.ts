import { parseDuration } from "../../engine/world/quantities/quantity-text.ts";
import { wholeNumber } from "./whole-number.ts";

/** "10s" in milliseconds. Throws an Error with one line that says what is wrong. */
export function parseTimeBudget(input: string): number {
  const parsed = parseDuration(input);
  if ("expected" in parsed) throw new Error(`expected ${parsed.expected}`);
  if (parsed.value === 0) throw new Error("expected a duration greater than 0");
  return parsed.value;
}

/** A number of runs: of candidates, or of one candidate. */
export const parseRuns = wholeNumber(1, 10_000_000);
