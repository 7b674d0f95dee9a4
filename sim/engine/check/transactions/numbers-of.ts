import type { Data } from "../formats/recorded-history.ts";
import { canonicalText } from "../models/call.ts";

/** Interns values as 32-bit integers: equal values get the same number. */
export interface ValueNumbers {
  numberOf(value: Data): number;
  valueOf(number: number): Data;
}

/** Non-negative integers below this limit, the most common values, are their own numbers. All other values are numbered from here. */
const OTHERS_FROM = 1 << 30;

export function createValueNumbers(): ValueNumbers {
  const numbers = new Map<string, number>();
  const others: Data[] = [];
  return {
    numberOf(value) {
      if (typeof value === "number" && value >= 0 && value < OTHERS_FROM && Number.isInteger(value))
        return value;
      const text = typeof value === "string" ? `"${value}` : canonicalText(value);
      const known = numbers.get(text);
      if (known !== undefined) return known;
      const number = OTHERS_FROM + others.length;
      others.push(value);
      numbers.set(text, number);
      return number;
    },
    valueOf: (number) => (number < OTHERS_FROM ? number : (others[number - OTHERS_FROM] as Data)),
  };
}
