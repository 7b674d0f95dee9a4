/** Checks that every record that a node held before a crash is restored from its write-ahead log. */
import { type Cache, type CacheState, isForgotten } from "../../../src/index.ts";
import { isNewer } from "../../../src/base/record.ts";
import { createConfiguredPlacement } from "../../../src/replication/membership/placement.ts";
import { formatVersion } from "../../../src/base/version.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { PRESENT } from "../../engine/world/machines/release.ts";
import { sharedInRun } from "../adapter/shared-in-run.ts";
import { mayHaveSpoiledLog } from "../adapter/uses.ts";

/** For each machine, the latest incarnation that has replayed its write-ahead log. */
const incarnationsIn = sharedInRun(() => new Map<string, { readonly cache: Cache; readonly disk: number }>());

/**
 * Call this when an incarnation starts, and call the returned function when the node has replayed its
 * write-ahead log.
 *
 * @returns a function that rejects if the previous incarnation held a record that the log lacks
 */
export function requireKept(
  machine: MachineEnv,
  plan: Plan,
  graceMs: number,
): (cache: Cache, nowMs: number) => Promise<void> {
  const { id, release } = machine;
  const disk = machine.disk.number;
  const latest = incarnationsIn(plan, machine);
  // Do not compare records across a restart into another release, because other releases encode some record
  // versions differently.
  if (release !== PRESENT) latest.delete(id);
  return async (cache, nowMs) => {
    if (release !== PRESENT) return;
    const before = latest.get(id);
    latest.set(id, { cache, disk });
    if (before === undefined) return;
    const after = cache.getStateSnapshot();
    // A node may start without its records only if a fault replaced or corrupted its log and the node knows
    // that it must catch up.
    const mayHaveLostLog = before.disk !== disk || mayHaveSpoiledLog(plan, machine.trueUs() / 1000);
    if (mayHaveLostLog && !after.catchUp.isDone) return;
    const lost = firstLost(id, before.cache.getStateSnapshot(), after, nowMs, graceMs);
    if (lost !== undefined) throw new Error(lost);
  };
}

function firstLost(
  machine: string,
  before: CacheState,
  after: CacheState,
  nowMs: number,
  graceMs: number,
): string | undefined {
  const placement = createConfiguredPlacement(after.membership.configuration, after.replicationFactor);
  for (const record of before.records.values()) {
    const found = after.records.get(record.key);
    if (isForgotten(record, nowMs, graceMs) || (found !== undefined && !isNewer(record, found))) continue;
    // Skip keys that the node no longer owns, because it drops them some time after a membership change.
    if (!placement.ownersOf(record.key).includes(machine)) continue;
    const version = found === undefined ? "nothing" : formatVersion(found.version);
    return `the node held "${record.key}" in ${formatVersion(record.version)}, and its journal has ${version}`;
  }
  return undefined;
}
