/** Parses the expiry options (EX, PX, EXAT and PXAT) that several commands share. */
import { optionOf, type Text } from "../text.ts";
import { type Expiry, NEVER } from "./expiry.ts";
import { invalidExpiry, syntaxError } from "./failures.ts";
import { countOf, integerOf } from "./numbers.ts";

/**
 * The unit's length in milliseconds, and whether the time is an absolute timestamp rather than a duration.
 */
type Unit = readonly [unitMs: number, isPoint: boolean];

const UNITS: Readonly<Record<string, Unit>> = {
  EX: [1000, false],
  PX: [1, false],
  EXAT: [1000, true],
  PXAT: [1, true],
};

/** As in Redis, a time that overflows a signed 64-bit integer is invalid. */
const INT64_END = 9_223_372_036_854_775_808;
/** The longest TTL that nodes accept, about 475 years. A longer TTL is treated as no expiry. */
const TTL_MS_MAX = 15_000_000_000_000;

export interface ExpiryOption {
  readonly name: string;
  /** The option's time argument. Absent for an option without one, such as KEEPTTL or PERSIST. */
  readonly time?: Text;
}

/**
 * Parses the expiry option at index `at`. If an option is repeated, the last one wins. Two different options
 * are a syntax error.
 *
 * @param alone the name of the option that takes no time argument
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

/** Converts an expiry option to an `Expiry`. @throws Failure unless the time is positive and in range */
export function expiryOf(command: string, { name, time = "" }: ExpiryOption, nowMs: number): Expiry {
  const unit = UNITS[name] as Unit;
  const expiry = expiryOfTime(command, time, unit, nowMs);
  if (countOf(time) <= 0) throw invalidExpiry(command);
  return expiry;
}

/** Converts a time argument to an `Expiry`. Unlike in `expiryOf`, the time may be zero or negative. */
export function expiryOfTime(command: string, time: Text, [unitMs, isPoint]: Unit, nowMs: number): Expiry {
  const givenMs = countOf(time) * unitMs;
  // Compare as BigInt, because a double is not precise enough near the 64-bit limit.
  const isTooEarly = givenMs < 0 && integerOf(time) * BigInt(unitMs) < -INT64_END;
  if (isTooEarly || givenMs + (isPoint ? 0 : nowMs) > INT64_END) throw invalidExpiry(command);
  const ttlMs = isPoint ? givenMs - nowMs : givenMs;
  return ttlMs > TTL_MS_MAX ? NEVER : { endMs: isPoint ? givenMs : nowMs + givenMs, ttlMs };
}
