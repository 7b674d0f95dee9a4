/** Tells amounts, such as a balance or a stock, from counters by how requests change them. */
import { jsonOf } from "../workloads/openapi/json.ts";
import { type Observation, sentCallsIn } from "./observation.ts";
import { valuesIn } from "./outcome.ts";

/** The number in a field of an outcome, or NaN. Databases return decimals as strings. */
export const numberIn = (field: string | undefined): number =>
  Number(/^"?(-?\d+(?:\.\d+)?)"?$/.exec(field ?? "")?.[1]);

/** A step of one is a count, unless a client has sent that number. */
export function differByAmount(
  a: string | undefined,
  b: string | undefined,
  seen: Observation,
  stepCount = 1,
): boolean {
  const step = Math.abs(numberIn(a) - numberIn(b)) / stepCount;
  if (step !== 1) return step > 0;
  return sentCallsIn(seen)
    .flatMap(({ request }) => valuesIn(jsonOf(request.body ?? "")))
    .some((value) => Math.abs(numberIn(JSON.stringify(value))) === 1);
}
