/** Tells amounts, such as a balance or a stock, from counters by how requests change them. */
import { jsonOf } from "../workloads/openapi/json.ts";
import { type Observation, sentCallsIn } from "./observation.ts";
import { valuesIn } from "./outcome.ts";
import type { FieldUpdate } from "./updates.ts";

/** The number in a field of an outcome, or NaN. Databases return decimals as strings. */
export const numberIn = (field: string | undefined): number =>
  Number(/^"?(-?\d+(?:\.\d+)?)"?$/.exec(field ?? "")?.[1]);

export const numberOf = (value: unknown): number => numberIn(JSON.stringify(value));

/** The numbers in a text, without their signs. Digits inside a word, a date or a UUID do not count. */
export const numbersIn = (text: string): number[] =>
  (text.match(/(?<![\w.]|\w-)\d+(?:\.\d+)?(?![\w.-])/g) ?? []).map(Number);

/** Removes the floating-point error of a subtraction. */
export const roundedAmount = (difference: number): number => Number(difference.toFixed(6));

/** NaN unless the field holds a number before and after. */
export const stepOf = ({ from, to }: FieldUpdate): number =>
  roundedAmount(numberOf(to[0]) - numberOf(from[0]));

/** The numbers in the bodies that clients have sent, without their signs. A retry adds none. */
export const sentNumbersIn = (seen: Observation): number[] =>
  [...new Set(sentCallsIn(seen).map(({ request }) => request.body ?? ""))]
    .flatMap((body) =>
      /^\s*[[{]/.test(body) ? valuesIn(jsonOf(body)) : [...new URLSearchParams(body).values()],
    )
    .map((value) => Math.abs(numberIn(JSON.stringify(value))))
    .filter((value) => !Number.isNaN(value));

/** A step of one is a count, unless a client has sent that number. */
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
