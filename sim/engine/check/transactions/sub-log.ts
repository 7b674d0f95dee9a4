import { at } from "./columns.ts";
import type { Evidence } from "./evidence.ts";
import { valueOf } from "./found.ts";
import { createTransactionLog, FOUND_NOTHING, type TransactionLog, WRITE } from "./transaction-log.ts";

/** How many transactions to look at before and behind a place. */
const BEFORE = 300;
const AFTER = 60;

/**
 * The transactions on registers around some of them, with whoever wrote what they read. An order of all transactions
 * without contradiction is one of these, too: what is wrong here is wrong in the whole.
 */
export function logAround({ log, isCommitted, writers }: Evidence, some: readonly number[]): TransactionLog {
  const { begins, count, kinds, keys, values, owners, partsFrom, results } = log;
  const begin = (each: number): number => begins[each] as number;
  const inOrder = Array.from({ length: count }, (_, each) => each)
    .filter((each) => isCommitted[each] === 1)
    .sort((a, b) => begin(a) - begin(b) || a - b);
  const places = some.map((each) => inOrder.indexOf(each));
  const from = Math.max(0, Math.min(...places) - BEFORE);
  const within = new Set(inOrder.slice(from, Math.max(...places) + AFTER));
  /** Of those before it only what was read. */
  const earlier = new Map<number, Set<number>>();
  for (const each of within) {
    for (let part = at(partsFrom, each); part < at(partsFrom, each + 1); part++) {
      const write = at(kinds, part) === WRITE ? -1 : writers.find(at(keys, part), at(values, part));
      if (write < 0 || at(kinds, part) === FOUND_NOTHING) continue;
      const writer = at(owners, write);
      if (within.has(writer)) continue;
      earlier.set(writer, (earlier.get(writer) ?? new Set()).add(write));
    }
  }
  const sub = createTransactionLog(log.initial);
  const add = (each: number, isKept: (part: number) => boolean): void => {
    const parts = [];
    for (let part = at(partsFrom, each); part < at(partsFrom, each + 1); part++) {
      if (!isKept(part)) continue;
      const f = at(kinds, part) === WRITE ? ("write" as const) : ("read" as const);
      parts.push({ f, key: log.keyNames[at(keys, part)] ?? null, value: valueOf(log, part) });
    }
    sub.add(
      {
        line: log.lines[each] as number,
        process: log.clientNames[log.clients[each] as number] as string,
        f: "txn",
        key: null,
        input: null,
        output: null,
        result: results[each] ?? "ok",
        callAt: begin(each),
        returnAt: log.ends[each] as number,
      },
      { group: null, parts },
    );
  };
  for (const [each, writes] of [...earlier].sort(([a], [b]) => begin(a) - begin(b)))
    add(each, (part) => writes.has(part));
  for (const each of inOrder.slice(from)) if (within.has(each)) add(each, () => true);
  return sub.log;
}
