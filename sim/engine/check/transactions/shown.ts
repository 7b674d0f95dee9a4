import type { Data } from "../formats/recorded-history.ts";
import { at } from "./columns.ts";
import { valueOf } from "./found.ts";
import type { TransactionLog } from "./transaction-log.ts";

/** Long lists are shown by their last elements, which are the ones that matter. */

const ELEMENTS_SHOWN_MAX = 8;

export function shownKey({ keyNames }: TransactionLog, key: number): string {
  const name = keyNames[key] as Data;
  return typeof name === "number" ? `key ${name}` : shownData(name);
}

export function shownData(value: Data, elementsMax = ELEMENTS_SHOWN_MAX): string {
  if (value === null) return "nil";
  if (typeof value === "string") return /^[\w.:-]+$/.test(value) ? value : JSON.stringify(value);
  if (!Array.isArray(value)) return JSON.stringify(value);
  const shown = value.slice(-elementsMax).map((element) => shownData(element));
  return `[${value.length > shown.length ? "... " : ""}${shown.join(" ")}]`;
}

export function shownNumber(log: TransactionLog, part: number): string {
  return shownData(valueOf(log, part));
}

/** Formats the key and value of a read or write, as in "x = [1 2]". */
export function shownPart(log: TransactionLog, part: number, elementsMax?: number): string {
  return `${shownKey(log, at(log.keys, part))} = ${shownData(valueOf(log, part), elementsMax)}`;
}
