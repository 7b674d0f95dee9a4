import type { Millis } from "./clock.ts";

/**
 * Brands a number as milliseconds, without validating it. Valid values depend on the use: durations are
 * whole, but times may be fractional.
 */
export function ms(value: number): Millis {
  return value as Millis;
}
