/** When a value ends, as options of several commands say it. */
import { optionOf, type Text } from "../text.ts";
import { type Expiry, NEVER } from "./expiry.ts";
import { invalidExpiry, syntaxError } from "./failures.ts";
import { countOf, integerOf } from "./numbers.ts";

/** In milliseconds, and whether it counts to a point in time. */
type Unit = readonly [unitMs: number, isPoint: boolean];

const UNITS: Readonly<Record<string, Unit>> = {
  EX: [1000, false],
  PX: [1, false],
  EXAT: [1000, true],
  PXAT: [1, true],
};

/** What 64 bits do not hold is no time. */
const INT64_END = 9_223_372_036_854_775_808;
/** What would live longer never ends: 475 years, the longest time to live that nodes take. */
const TTL_MS_MAX = 15_000_000_000_000;

export interface ExpiryOption {
  readonly name: string;
  /** None for an option that stands alone. */
  readonly time?: Text;
}

/**
 * Reads the option at a place. If it is said again, the last time counts; different ones contradict each other.
 *
 * @param alone the option that needs no time
 * @throws Failure
 */
export function expiryOptionAt(
  words: readonly Text[],
  at: number,
  former: ExpiryOption | null,
  alone: string,
): ExpiryOption {
  const name = optionOf(words[at] as Text);
  const time = words[at + 1];
  if (former !== null && former.name !== name) throw syntaxError();
  if (name === alone) return { name };
  if (!Object.hasOwn(UNITS, name) || time === undefined) throw syntaxError();
  return { name, time };
}

/** @throws Failure */
export function expiryOf(command: string, { name, time = "" }: ExpiryOption, nowMs: number): Expiry {
  const unit = UNITS[name] as Unit;
  const expiry = expiryOfTime(command, time, unit, nowMs);
  if (countOf(time) <= 0) throw invalidExpiry(command);
  return expiry;
}

/** The same where the time may be 0 or less. */
export function expiryOfTime(command: string, time: Text, [unitMs, isPoint]: Unit, nowMs: number): Expiry {
  const givenMs = countOf(time) * unitMs;
  // Near the limit a double is too coarse.
  const isTooEarly = givenMs < 0 && integerOf(time) * BigInt(unitMs) < -INT64_END;
  if (isTooEarly || givenMs + (isPoint ? 0 : nowMs) > INT64_END) throw invalidExpiry(command);
  const ttlMs = isPoint ? givenMs - nowMs : givenMs;
  return ttlMs > TTL_MS_MAX ? NEVER : { endMs: isPoint ? givenMs : nowMs + givenMs, ttlMs };
}
