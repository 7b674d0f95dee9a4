/**
 * Replaces `@fast-check/vitest`, which takes seconds to import in each thread because it builds every
 * permutation of Vitest's modifiers.
 */
import fc from "fast-check";
import { test } from "vitest";
import { firstSeed } from "./depth.ts";

/**
 * Declares a test of a property, which fails if `check` throws or returns false. Hooks run once, around all
 * of its cases.
 */
export function testProperty<Values extends [unknown, ...unknown[]]>(
  arbitraries: { [Index in keyof Values]: fc.Arbitrary<Values[Index]> },
  parameters: fc.Parameters<Values> = {},
): (title: string, check: (...values: Values) => boolean | void | Promise<boolean | void>) => void {
  const { seed = firstSeed } = fc.readConfigureGlobal();
  return (title, check) => {
    const property = fc.asyncProperty<Values>(...arbitraries, async (...values: Values) => check(...values));
    test(title, () => fc.assert(property, { seed, ...parameters }));
  };
}

/** For tests in `test/clients`, where a client library has installed another version of fast-check. */
export { fc };
