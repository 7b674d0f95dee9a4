import assert from "node:assert/strict";

/** Compares two numbers in an inner loop, where `expect` would cost more than the code under test. */
export function assertOrder(actual: unknown, order: "<" | "<=" | ">" | ">=", bound: number): void {
  const holds =
    typeof actual === "number" &&
    { "<": actual < bound, "<=": actual <= bound, ">": actual > bound, ">=": actual >= bound }[order];
  if (!holds) assert.fail(`expected ${String(actual)} ${order} ${bound}`);
}
