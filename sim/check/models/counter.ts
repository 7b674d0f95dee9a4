import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data } from "../formats/recorded-history.ts";
import { callOf, canonicalText } from "./call.ts";
import { defineModel, type Model } from "./model.ts";

const SIGNS: Readonly<Record<string, number>> = { add: 1, increment: 1, decrement: -1 };

/** 0.1 and 0.2 make 0.3 in a system that counts in decimals, and a little more in one that counts in floating point. */
interface State {
  readonly decimal: number;
  readonly float: number;
}

export const counter: Model = defineModel<State>({
  name: "counter",
  summary: "A number that is added to (by 1 without a value) and read; 0 in the beginning.",
  names: {
    add: "add",
    inc: "increment",
    increment: "increment",
    dec: "decrement",
    decrement: "decrement",
    read: "read",
  },
  queries: ["read"],
  initial(given) {
    const number = numberOf(given ?? 0, 0);
    return { decimal: number, float: number };
  },
  prepare(operation, f, { nilRead }) {
    const { result, input, output, line } = operation;
    if (result === "fail") return null;
    if (f !== "read") {
      numberOf(input ?? 1, line);
      return { ...callOf(operation, f), output: null };
    }
    if (output === null && nilRead === "unknown") return null;
    numberOf(output, line);
    return { ...callOf(operation, f), input: null };
  },
  step(state, { f, input, output }) {
    if (f === "read") return output === state.decimal || output === state.float ? state : undefined;
    const amount = (SIGNS[f] ?? 0) * numberOf(input ?? 1, 0);
    return { decimal: decimalSum(state.decimal, amount), float: state.float + amount };
  },
  identify: ({ decimal, float }) =>
    decimal === float ? `${decimal}` : `${decimal} (${float} in floating point)`,
  found: ({ f, output }) => (f === "read" ? output : undefined),
  fits: (operations) =>
    operations.every(({ f, input, output }) =>
      f === "read"
        ? output === null || typeof output === "number"
        : input === null || typeof input === "number",
    ),
});

function numberOf(value: Data, line: number): number {
  if (typeof value === "number") return value;
  throw new HistoryProblem(line, `a counter counts numbers, got ${canonicalText(value)}`);
}

/** The most that `toFixed` takes. */
const DECIMALS_MAX = 100;

function decimalSum(a: number, b: number): number {
  const decimals = Math.max(decimalsOf(a), decimalsOf(b));
  return decimals === 0 || decimals > DECIMALS_MAX ? a + b : Number((a + b).toFixed(decimals));
}

/** How many digits a number has after its point. */
function decimalsOf(number: number): number {
  if (Number.isInteger(number)) return 0;
  const [, fraction = "", exponent = 0] = /(?:\.(\d+))?e(.+)/.exec(number.toExponential()) ?? [];
  return fraction.length - Number(exponent);
}
