/**
 * Fails the test if the value is missing. For assertions that `undefined` would pass, such as negated ones.
 */
export function defined<T>(value: T | null | undefined): T {
  if (value === undefined || value === null) throw new Error(`expected a value, got ${String(value)}`);
  return value;
}
