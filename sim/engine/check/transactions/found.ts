import type { Data } from "../formats/recorded-history.ts";
import { at, type Column } from "./columns.ts";
import { FOUND_LIST, FOUND_NOTHING, FOUND_OTHER_LIST, type TransactionLog } from "./transaction-log.ts";

export type FoundList = Readonly<Column>;

const NOTHING: FoundList = { data: new Int32Array(), length: 0 };

export function foundList(
  { kinds, keys, values, lists, otherLists }: TransactionLog,
  part: number,
): FoundList {
  const kind = at(kinds, part);
  const value = at(values, part);
  if (kind === FOUND_LIST) return { data: lists[at(keys, part)]?.data ?? NOTHING.data, length: value };
  const other = kind === FOUND_OTHER_LIST ? otherLists[value] : undefined;
  return other === undefined ? NOTHING : { data: other, length: other.length };
}

export function valueOf(log: TransactionLog, part: number): Data {
  const kind = at(log.kinds, part);
  if (kind === FOUND_NOTHING) return log.initial;
  if (kind !== FOUND_LIST && kind !== FOUND_OTHER_LIST) return log.numbers.valueOf(at(log.values, part));
  const { data, length } = foundList(log, part);
  return Array.from(data.subarray(0, length), (value) => log.numbers.valueOf(value));
}
