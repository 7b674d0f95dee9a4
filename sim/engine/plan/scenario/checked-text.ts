import type { z } from "zod";
import type { Mistake } from "../../text/suggest.ts";

/**
 * Creates a zod check for a string, whose error says what was expected and what the author probably meant.
 */
export function checkedBy(problemOf: (text: string) => Mistake | null): z.core.CheckFn<string> {
  return ({ value, issues }) => {
    const problem = problemOf(value);
    if (problem === null) return;
    const { expected, suggestion } = problem;
    issues.push({ code: "custom", message: `expected ${expected}`, params: { suggestion }, input: value });
  };
}
