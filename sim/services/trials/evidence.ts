/** Collects the calls and changed rows of a failed test, for the run's report page. */
import type { Call } from "../../engine/contract/call.ts";
import type { Effect } from "../stores/effect.ts";
import { asSent } from "./aliases.ts";
import type { Observation } from "./observation.ts";
import { QUEUE_KEY } from "./settings.ts";
import type { ChangedRow, Evidence } from "./results.ts";

const ROWS_MAX = 200;

export function evidenceOf(
  { effects, aliases }: Observation,
  isShown: (table: string) => boolean,
  calls: readonly Call[],
  markOf: (call: Call) => string = () => "",
): Evidence {
  const shown = effects
    .filter(({ table }) => isShown(table) && !QUEUE_KEY.test(table))
    .map((effect) => ({ ...effect, row: asSent(effect.row, aliases) }));
  return {
    calls: calls.map((call) => ({ order: call.sentAt.order, mark: markOf(call) })),
    rows: changedRows(shown).slice(0, ROWS_MAX),
  };
}

/** Lists the changed rows. A removed row and an added row with the same key are merged into one update. */
export function changedRows(effects: readonly Effect[]): ChangedRow[] {
  const rows = new Map<unknown, ChangedRow>();
  for (const { machine, table, keyFields, row, count } of effects) {
    for (let nth = 0; nth < Math.min(Math.abs(count), ROWS_MAX); nth++) {
      const identity =
        keyFields.length === 0
          ? {}
          : JSON.stringify([machine, table, nth, keyFields.map((name) => row[name])]);
      const known = rows.get(identity) ?? { table, keyFields, before: null, after: null };
      rows.set(identity, count > 0 ? { ...known, after: row } : { ...known, before: row });
    }
  }
  return [...rows.values()];
}
