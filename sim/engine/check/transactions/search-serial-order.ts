import { createAutomaton } from "../model-search/automaton.ts";
import { decide, type SearchBudget } from "../model-search/decide.ts";
import { at } from "./columns.ts";
import { foundList } from "./found.ts";
import { APPEND, FOUND_NOTHING, FOUND_VALUE, type TransactionLog, WRITE } from "./transaction-log.ts";

/** For each key, its value numbers joined by commas. The empty string is the initial value. */
type Store = readonly string[];

/**
 * The most keys for which the search is attempted. The limit is needed because each search step copies the
 * whole store.
 */
const KEYS_MAX = 500;

export type SerialOrder =
  | { readonly kind: "found" | "unknown" }
  /** No serial order exists. Every attempted order failed by the time `transaction` ended. */
  | { readonly kind: "none"; readonly transaction: number };

/**
 * Searches for a strictly serial order by executing the transactions, with the whole store as one object.
 * Unlike the dependency graph, this needs no unique values, but it can only decide histories with few keys
 * and little concurrency.
 */
export function searchSerialOrder(log: TransactionLog, budget: SearchBudget): SerialOrder {
  if (log.keyNames.length > KEYS_MAX) return { kind: "unknown" };
  const automaton = createAutomaton<Store>(
    {
      queries: [],
      step: (store, { input }) => run(log, input as number, store),
      identify: (store) => store.join(" "),
    },
    log.keyNames.map(() => ""),
  );
  const transactions = [...log.results.keys()]
    .filter((each) => log.results[each] !== "fail")
    .sort((a, b) => (log.begins[a] as number) - (log.begins[b] as number));
  // At equal times, calls come before returns.
  const events = transactions
    .flatMap((each, index) => [
      { index, at: log.begins[each] as number, isEnd: false },
      { index, at: log.ends[each] as number, isEnd: true },
    ])
    .filter((event) => event.at < Infinity)
    .sort((a, b) => a.at - b.at || Number(a.isEnd) - Number(b.isEnd));
  const operations = transactions.map((input) => ({
    call: automaton.callNumber({ f: "txn", input, output: null, isAnswered: true }),
    callAt: 0,
    returnAt: Infinity,
  }));
  for (const [place, { index, isEnd }] of events.entries()) {
    (operations[index] as (typeof operations)[number])[isEnd ? "returnAt" : "callAt"] = place;
  }
  const decision = decide({ automaton, operations }, budget);
  if (decision.kind === "linearizable") return { kind: "found" };
  if (decision.kind === "unknown") return { kind: "unknown" };
  return { kind: "none", transaction: transactions[decision.operation] as number };
}

/** Executes a transaction on the store. Returns undefined if one of its reads does not match. */
function run(log: TransactionLog, transaction: number, before: Store): Store | undefined {
  const store = [...before];
  const initial = log.numbers.numberOf(log.initial);
  for (let part = at(log.partsFrom, transaction); part < at(log.partsFrom, transaction + 1); part++) {
    const [kind, key, value] = [at(log.kinds, part), at(log.keys, part), at(log.values, part)];
    if (kind === WRITE) store[key] = value === initial ? "" : `${value}`;
    else if (kind === APPEND) store[key] = store[key] === "" ? `${value}` : `${store[key]},${value}`;
    else {
      const { data, length } = foundList(log, part);
      const found =
        kind === FOUND_NOTHING ? "" : kind === FOUND_VALUE ? `${value}` : data.subarray(0, length).join();
      if (store[key] !== found) return undefined;
    }
  }
  return store;
}
