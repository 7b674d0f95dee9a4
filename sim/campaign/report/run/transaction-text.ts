import { isTransaction, transactionOf } from "../../../engine/check/formats/transaction-parts.ts";
import { shownData } from "../../../engine/check/transactions/shown.ts";
import type { Data } from "../../../engine/contract/history.ts";

/** How many elements to show of a list. The last ones say the most. */
const ELEMENTS_SHOWN_MAX = 3;

/** For example "read x, append c1:7 to y". Null if the input is no transaction. */
export function transactionText(input: Data | undefined): string | null {
  if (input === undefined || !isTransaction(input)) return null;
  const parts = transactionOf(input)?.parts ?? [];
  return parts
    .map(({ f, key, value = null }) =>
      f === "read" ? `read ${shownData(key)}` : `${f} ${shownData(value)} to ${shownData(key)}`,
    )
    .join(", ");
}

/** The values that a transaction read: "x = [c1:7 c2:4], y = nil". Null if the output is no transaction. */
export function readText(output: Data | undefined): string | null {
  if (output === undefined || !isTransaction(output)) return null;
  const parts = transactionOf(output)?.parts ?? [];
  return parts
    .filter(({ f }) => f === "read")
    .map(({ key, value = null }) => `${shownData(key)} = ${shownData(value, ELEMENTS_SHOWN_MAX)}`)
    .join(", ");
}
