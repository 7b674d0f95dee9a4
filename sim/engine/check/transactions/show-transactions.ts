import { at } from "./columns.ts";
import type { TransactionNames } from "./explain-cycle.ts";
import { shownKey, shownNumber, shownPart } from "./shown.ts";
import { APPEND, type TransactionLog, WRITE } from "./transaction-log.ts";
import type { ShownTransaction } from "./transaction-report.ts";

const PARTS_SHOWN_MAX = 8;
const ELEMENTS_SHOWN_MAX = 3;
const VERBS: Readonly<Record<number, string>> = { [APPEND]: "append", [WRITE]: "write" };

/**
 * Describes the transactions that a finding mentions.
 *
 * @param keys the keys of the finding; a long transaction is reduced to its operations on them
 */
export function showTransactions(
  log: TransactionLog,
  { mentioned, nameOf }: TransactionNames,
  keys: ReadonlySet<number>,
): ShownTransaction[] {
  return mentioned.map((transaction) => {
    const parts: number[] = [];
    for (let part = at(log.partsFrom, transaction); part < at(log.partsFrom, transaction + 1); part++)
      parts.push(part);
    const relevant =
      parts.length <= PARTS_SHOWN_MAX ? parts : parts.filter((part) => keys.has(at(log.keys, part)));
    const shown = relevant.slice(0, PARTS_SHOWN_MAX);
    const did = shown.map((part) => {
      const verb = VERBS[at(log.kinds, part)];
      if (verb === undefined) return `read ${shownPart(log, part, ELEMENTS_SHOWN_MAX)}`;
      return `${verb} ${shownNumber(log, part)} to ${shownKey(log, at(log.keys, part))}`;
    });
    return {
      name: nameOf(transaction),
      line: log.lines[transaction] as number,
      process: log.clientNames[log.clients[transaction] as number] as string,
      result: log.results[transaction] as ShownTransaction["result"],
      did: did.join(", ") + (shown.length < parts.length ? ", ..." : ""),
    };
  });
}
