/** INCREX: increments a counter within bounds, and can set its expiry in the same atomic step. */
import { Decimal, Failure, type Reply } from "../protocol/reply.ts";
import { optionOf, type Text } from "../text.ts";
import { NEVER } from "./expiry.ts";
import { expiryOf, type ExpiryOption, expiryOptionAt } from "./expiry-options.ts";
import { syntaxError } from "./failures.ts";
import type { KeyCommand } from "./key-command.ts";
import { compareDecimals, decimalSumOf, integerOf, isInteger } from "./numbers.ts";
import type { Slot } from "./slot.ts";

const INTEGER_BOUNDS = { LBOUND: "-9223372036854775808", UBOUND: "9223372036854775807" } as const;

interface Options {
  readonly isWhole: boolean;
  readonly addend: Text;
  readonly lowest: Text | null;
  readonly highest: Text | null;
  /** SATURATE: a result beyond a bound is clamped to that bound. */
  readonly isSaturated: boolean;
  readonly expiry: ExpiryOption | null;
  /** ENX: the expiry is set only if the key has none yet. */
  readonly isFirstExpiry: boolean;
}

function optionsOf([, , ...words]: readonly Text[]): Options {
  const values = new Map<string, Text>();
  const flags = new Set<string>();
  let expiry: ExpiryOption | null = null;
  for (let at = 0; at < words.length; at++) {
    const name = optionOf(words[at] as Text);
    const value = words[at + 1];
    if (name === "SATURATE" || name === "ENX") flags.add(name);
    else if (/^(?:BYINT|BYFLOAT|[LU]BOUND)$/.test(name)) {
      if (value === undefined || values.has(name)) throw syntaxError();
      values.set(name, value);
      at++;
    } else {
      expiry = expiryOptionAt(words, at, expiry, "PERSIST");
      if (expiry.time !== undefined) at++;
    }
  }
  const isWhole = !values.has("BYFLOAT");
  if (!isWhole && values.has("BYINT")) throw syntaxError();
  if (flags.has("ENX") && expiry?.time === undefined) throw syntaxError();
  for (const value of values.values()) {
    if (isWhole) integerOf(value);
    else decimalSumOf(value, "0");
  }
  const { LBOUND, UBOUND } = isWhole ? INTEGER_BOUNDS : { LBOUND: null, UBOUND: null };
  const [lowest, highest] = [values.get("LBOUND") ?? LBOUND, values.get("UBOUND") ?? UBOUND];
  if (lowest !== null && highest !== null && compareDecimals(lowest, highest) > 0) {
    throw new Failure("ERR LBOUND must not be greater than UBOUND");
  }
  const addend = values.get("BYINT") ?? values.get("BYFLOAT") ?? "1";
  const isSaturated = flags.has("SATURATE");
  return { isWhole, addend, lowest, highest, isSaturated, expiry, isFirstExpiry: flags.has("ENX") };
}

/**
 * Stores a counter's value. A new counter is stored as a number, which is what programs that embed the cache
 * expect. A counter that a client set as text stays text, and an integer too large for a double becomes text.
 */
export function putCount(slot: Slot, total: bigint): void {
  const isExact = Number.isSafeInteger(Number(total));
  const isNumber = isExact && (slot.isEmpty || typeof slot.value === "number");
  slot.put("incrby", isNumber ? Number(total) : String(total));
}

function opposite(text: string): string {
  return text.startsWith("-") ? text.slice(1) : `-${text}`;
}

/** Returns the counter's next value, or null if it would be out of bounds. */
function nextOf(held: Text, { addend, lowest, highest, isSaturated }: Options): string | null {
  const sum = decimalSumOf(held, addend);
  const bound =
    lowest !== null && compareDecimals(sum, lowest) < 0
      ? lowest
      : highest !== null && compareDecimals(sum, highest) > 0
        ? highest
        : null;
  if (bound === null) return sum;
  return isSaturated ? decimalSumOf(bound, "0") : null;
}

function expire(slot: Slot, { expiry, isFirstExpiry }: Options, nowMs: number): void {
  if (expiry === null || (isFirstExpiry && slot.expiry !== NEVER)) return;
  slot.expire(expiry.time === undefined ? NEVER : expiryOf("increx", expiry, nowMs));
}

export const boundedCounter: KeyCommand = {
  arity: -2,
  kind: "write",
  setsExpiry: true,
  plan(words, nowMs) {
    const options = optionsOf(words);
    const { expiry, isWhole } = options;
    if (expiry?.time !== undefined) expiryOf("increx", expiry, nowMs);
    const toReply = (text: string): Reply => (isWhole ? BigInt(text) : new Decimal(text));
    return (slot) => {
      const held = slot.text ?? "0";
      if (isWhole) integerOf(held);
      const next = nextOf(held, options);
      if (next === null) return [toReply(decimalSumOf(held, "0")), toReply("0")];
      const change = decimalSumOf(next, opposite(decimalSumOf(held, "0")));
      if (isWhole && !isInteger(change)) throw new Failure("ERR increment or decrement would overflow");
      if (isWhole) putCount(slot, BigInt(next));
      else slot.put("incrbyfloat", next);
      expire(slot, options, nowMs);
      return [toReply(next), toReply(change)];
    };
  },
};
