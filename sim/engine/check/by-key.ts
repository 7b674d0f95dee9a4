import type { History } from "../contract/history.ts";
import { groupBy } from "../kernel/collections.ts";
import { asRegister } from "./register/as-register.ts";
import type { RegisterOperation } from "./register/register-operation.ts";
import { sharedView } from "../contract/shared-views.ts";

/**
 * The operations of each key as those of a register (see `asRegister`), in the order of the history; keys in the order
 * of their first operation.
 * Linearizability is local (Herlihy and Wing 1990): a history is right when it is right key by key.
 */
export function byKey(history: History): ReadonlyMap<string, readonly RegisterOperation[]> {
  return sharedView(history, groupByKey);
}

function groupByKey(history: History): ReadonlyMap<string, readonly RegisterOperation[]> {
  const groups = groupBy(history, ({ key }) => key);
  return new Map(Array.from(groups, ([key, operations]) => [key, asRegister(operations)]));
}
