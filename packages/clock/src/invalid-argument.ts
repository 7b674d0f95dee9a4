import { shareClasses } from "./shared-classes.ts";
import { describeValue } from "./describe-value.ts";

/**
 * The error for invalid input in all `@phyxius` packages. A function that throws it has changed nothing.
 *
 * @example
 * clock.interval(ms(-5), tick);
 * // InvalidArgumentError: Interval must be positive and whole milliseconds: period = -5
 */
export class InvalidArgumentError extends RangeError {
  override readonly name: string = "InvalidArgumentError";
  /** The name of the invalid argument or option, such as `period` or `options.maxEntries`. */
  readonly argument: string;
  /** The invalid value. */
  readonly value: unknown;

  constructor(requirement: string, argument: string, value: unknown, options?: ErrorOptions) {
    super(`${requirement}: ${argument} = ${describeValue(value)}`, options);
    this.argument = argument;
    this.value = value;
  }
}

shareClasses("clock", { InvalidArgumentError });
