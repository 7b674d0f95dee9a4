import type { History } from "../contract/history.ts";
import { groupBy } from "../kernel/collections.ts";
import { asRegister } from "./register/as-register.ts";
import type { RegisterOperation } from "./register/register-operation.ts";
import { sharedView } from "../contract/shared-views.ts";

/**
 * Groups a history by key and converts each group to register operations (see `asRegister`), keeping the
 * order of the history. Linearizability is local (Herlihy and Wing 1990), so each key can be checked
 * separately.
 */
export function byKey(history: History): ReadonlyMap<string, readonly RegisterOperation[]> {
  return sharedView(history, groupByKey);
}

function groupByKey(history: History): ReadonlyMap<string, readonly RegisterOperation[]> {
  const groups = groupBy(history, ({ key }) => key);
  return new Map(Array.from(groups, ([key, operations]) => [key, asRegister(operations)]));
}
