import { type IsolationLevel, levelNamed, whyNoLevel } from "./transactions/isolation-levels.ts";

/**
 * The guarantee that a history is checked against: an isolation level; `eventual`, for a set, counter or
 * queue that only has to be correct at the end; or `totals`, for a bank whose balances only have to add up.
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
