/** What a node holds is always what it would hold after a crash. So whatever it held is there when its journal has been read. */
import { type Cache, type CacheState, isForgotten } from "../../../src/index.ts";
import { isNewer } from "../../../src/base/record.ts";
import { createConfiguredPlacement } from "../../../src/replication/membership/placement.ts";
import { formatVersion } from "../../../src/base/version.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { PRESENT } from "../../engine/world/machines/release.ts";
import { sharedInRun } from "../adapter/shared-in-run.ts";
import { mayHaveSpoiledLog } from "../adapter/uses.ts";

/** The latest incarnation of each machine that had read its journal, in a run. */
const incarnationsIn = sharedInRun(() => new Map<string, { readonly cache: Cache; readonly disk: number }>());

/**
 * Call this when an incarnation begins, and what it returns when the node has read its journal.
 *
 * @returns rejects with an Error if the incarnation before held something that the journal does not have
 */
export function requireKept(
  machine: MachineEnv,
  plan: Plan,
  graceMs: number,
): (cache: Cache, nowMs: number) => Promise<void> {
  const { id, release } = machine;
  const disk = machine.disk.number;
  const latest = incarnationsIn(plan, machine);
  // Other releases write some versions in other words.
  if (release !== PRESENT) latest.delete(id);
  return async (cache, nowMs) => {
    if (release !== PRESENT) return;
    const before = latest.get(id);
    latest.set(id, { cache, disk });
    if (before === undefined) return;
    const after = cache.getStateSnapshot();
    // A node may start without its records only if a fault has replaced or damaged its log, and it knows that it must catch up.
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
    // When members have changed, a node drops what it does not own any more some time.
    if (!placement.ownersOf(record.key).includes(machine)) continue;
    const version = found === undefined ? "nothing" : formatVersion(found.version);
    return `the node held "${record.key}" in ${formatVersion(record.version)}, and its journal has ${version}`;
  }
  return undefined;
}
