import {
  addFractions,
  approximate,
  type Fraction,
  fractionData,
  fractionOf,
  isNumeric,
} from "../formats/exact-number.ts";
import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data } from "../formats/recorded-history.ts";
import { callOf, canonicalText } from "./call.ts";
import { defineModel, type Model } from "./model.ts";

const SIGNS: Readonly<Record<string, number>> = { add: 1, increment: 1, decrement: -1 };

/**
 * The sum is tracked both exactly and in floating point, because 0.1 + 0.2 differs between the two, and a
 * system may use either.
 */
interface State {
  readonly exact: Fraction;
  readonly float: number;
}

export const counter: Model = defineModel<State>({
  name: "counter",
  summary: "A number with add (by 1 unless a value is given) and read; initially 0.",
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
    return { exact: number, float: floatOf(given ?? 0, number) };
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
    if (f === "read")
      return output === fractionData(state.exact) || output === state.float ? state : undefined;
    const sign = SIGNS[f] ?? 0;
    const amount = numberOf(input ?? 1, 0);
    const exact = addFractions(state.exact, { ...amount, numerator: BigInt(sign) * amount.numerator });
    return { exact, float: state.float + sign * floatOf(input ?? 1, amount) };
  },
  identify({ exact, float }) {
    const sum = fractionData(exact);
    return sum === float ? `${sum}` : `${sum} (${float} in floating point)`;
  },
  found: ({ f, output }) => (f === "read" ? output : undefined),
  fits: (operations) =>
    operations.every(({ f, input, output }) => isNumeric((f === "read" ? output : input) ?? 0)),
});

function numberOf(value: Data, line: number): Fraction {
  const number = fractionOf(value);
  if (number !== null) return number;
  throw new HistoryProblem(line, `a counter counts numbers, got ${canonicalText(value)}`);
}

function floatOf(value: Data, exact: Fraction): number {
  return typeof value === "number" ? value : approximate(exact);
}
