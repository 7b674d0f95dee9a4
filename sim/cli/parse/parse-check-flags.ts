import { wholeNumber } from "./whole-number.ts";

export function parseMillis(text: string): number {
  const ms = Number(text);
  if (text.trim() === "" || !Number.isFinite(ms) || ms < 0) throw new Error("expected milliseconds, as in 5");
  return ms;
}

/** Large limits may be written as `1,000,000`, `1_000_000` or `1e6`. */
function limit(max: number, unit: string): (text: string) => number {
  return (text) => wholeNumber(1, max, unit)(String(Number(text.replaceAll(/[_,]/g, ""))));
}

export const parseSteps = limit(1_000_000_000, "steps");
export const parseMemory = limit(1_048_576, "MiB");
