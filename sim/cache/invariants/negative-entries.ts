/**
 * Checks that negative entries expire in time. Other checks treat them as misses, but they also prevent
 * loaders from running.
 */
import type { Counterexample } from "../../engine/check/counterexample.ts";
import { placed, quoted } from "../../engine/check/wording.ts";
import type { Operation } from "../../engine/contract/history.ts";
import type { RunRecord } from "../../engine/contract/invariant.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import { time } from "../../engine/text/time-text.ts";

/** The TTL of the negative entry that replaces a stale value when its refresh produces nothing to cache. */
const SHORTEST_MS = 1;

export function expiredNegativeEntries({ history }: RunRecord): Counterexample[] {
  if (!history.some(isNegativeRead)) return [];
  return [...groupBy(history, ({ key }) => key)].flatMap(([key, operations]) => {
    const entries = operations.flatMap(entriesOf).sort((a, b) => b.untilUs - a.untilUs);
    for (const read of operations.filter(isNegativeRead)) {
      const last = entries.find(({ load }) => load.callUs <= read.returnUs);
      if (last !== undefined && read.callUs <= last.untilUs) continue;
      const problem = last === undefined ? "no load had stored" : `had expired by ${time(last.untilUs)}`;
      const summary = `${placed(read)} found a negative entry in ${quoted(key)}, which ${problem}`;
      return [{ key, summary, operations: last === undefined ? [read] : [last.load, read] }];
    }
    return [];
  });
}

function isNegativeRead({ result, commands }: Operation): boolean {
  return result === "ok" && commands?.some((each) => each.type === "read" && each.isNegative) === true;
}

/**
 * The negative entries (cached "no value" results) that a load operation may have stored, each with its
 * latest expiry time.
 */
function entriesOf(load: Operation): { load: Operation; untilUs: number }[] {
  return (load.commands ?? []).flatMap((command) => {
    if (command.type !== "load" || (command.value !== null && command.ttl.minMs > 0)) return [];
    const ttlMs = Math.max(SHORTEST_MS, command.negativeTtlMs ?? 0);
    return [{ load, untilUs: command.loader.untilUs + 1000 * ttlMs }];
  });
}
