import { type IsolationLevel, levelNamed, whyNoLevel } from "./transactions/isolation-levels.ts";

/**
 * What a history must keep: an isolation level; `eventual`, for a set, a counter or a queue that only has to be right in
 * the end; or `totals`, for a bank whose reads only have to add up.
 */
export type Expectation = IsolationLevel | "eventual" | "totals";

export function expectationNamed(text: string): Expectation | undefined {
  const plain = text.toLowerCase().replaceAll(/[\s_-]/g, "");
  if (/^eventual(?:consistency|lyconsistent)?$/.test(plain)) return "eventual";
  return plain === "totals" ? plain : levelNamed(text);
}

export function whyNoExpectation(text: string): string {
  return `${whyNoLevel(text)}; there are also linearizable, eventual and totals`;
}

export function nameOfExpectation(expected: Expectation): string {
  return typeof expected === "string" ? expected : expected.name;
}
