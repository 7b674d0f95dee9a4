/**
 * Distinguishes amounts, such as a balance or stock level, from counters, based on how requests change them.
 */
import { jsonOf } from "../workloads/openapi/json.ts";
import { type Observation, sentCallsIn } from "./observation.ts";
import { valuesIn } from "./outcome.ts";
import type { FieldUpdate } from "./updates.ts";

/**
 * Parses a JSON-encoded field as a number, or returns NaN. Accepts quotes, because databases return decimals
 * as strings.
 */
export const numberIn = (field: string | undefined): number =>
  Number(/^"?(-?\d+(?:\.\d+)?)"?$/.exec(field ?? "")?.[1]);

export const numberOf = (value: unknown): number => numberIn(JSON.stringify(value));

/** The numbers in a text, without their signs. Digits inside a word, a date or a UUID do not count. */
export const numbersIn = (text: string): number[] =>
  (text.match(/(?<![\w.]|\w-)\d+(?:\.\d+)?(?![\w.-])/g) ?? []).map(Number);

/** Removes the floating-point error of a subtraction. */
export const roundedAmount = (difference: number): number => Number(difference.toFixed(6));

/** How much an update changed a numeric field. NaN unless both the old and the new value are numbers. */
export const stepOf = ({ from, to }: FieldUpdate): number =>
  roundedAmount(numberOf(to[0]) - numberOf(from[0]));

/** The absolute values of the numbers in the clients' request bodies. A retried body counts once. */
export const sentNumbersIn = (seen: Observation): number[] =>
  [...new Set(sentCallsIn(seen).map(({ request }) => request.body ?? ""))]
    .flatMap((body) =>
      /^\s*[[{]/.test(body) ? valuesIn(jsonOf(body)) : [...new URLSearchParams(body).values()],
    )
    .map((value) => Math.abs(numberIn(JSON.stringify(value))))
    .filter((value) => !Number.isNaN(value));

/**
 * Whether two values differ by an amount such as a price. A change of 1 per step is a counter, unless a
 * client sent 1.
 */
export function differByAmount(
  a: string | undefined,
  b: string | undefined,
  seen: Observation,
  stepCount = 1,
): boolean {
  const step = Math.abs(numberIn(a) - numberIn(b)) / stepCount;
  if (step !== 1) return step > 0;
  return sentNumbersIn(seen).includes(1);
}
