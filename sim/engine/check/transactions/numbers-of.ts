import type { Data } from "../formats/recorded-history.ts";
import { canonicalText } from "../models/call.ts";

/**
 * Non-negative integers below this limit, the most common values, are their own numbers. All other values are
 * numbered from here.
 */
const OTHERS_FROM = 1 << 30;

/** Interns values as 32-bit integers: equal values get the same number. */
export class ValueNumbers {
  private readonly numbers = new Map<string, number>();
  private readonly others: Data[] = [];

  numberOf(value: Data): number {
    if (typeof value === "number" && value >= 0 && value < OTHERS_FROM && Number.isInteger(value))
      return value;
    const text = typeof value === "string" ? `"${value}` : canonicalText(value);
    const known = this.numbers.get(text);
    if (known !== undefined) return known;
    const number = OTHERS_FROM + this.others.length;
    this.others.push(value);
    this.numbers.set(text, number);
    return number;
  }

  valueOf(number: number): Data {
    return number < OTHERS_FROM ? number : (this.others[number - OTHERS_FROM] as Data);
  }
}
