/** Who belongs to a cluster of caches: as a plan says it, as a node knows it, and how an operator changes it. */
import type { Cache, Member } from "../../../src/index.ts";
import type { KnownMembers, MembersChange } from "../../engine/contract/members.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { machineNamed } from "../../engine/world/machines/machine-names.ts";
import type { ChangeWatch } from "../monitors/change-watch.ts";
import { messageOf } from "../../../src/base/errors.ts";

const CHANGE_DEADLINE_MS = 2500;

/** The zone of each machine. */
export function zonesOf({ cluster }: Plan): ReadonlyMap<string, string> {
  const zones = new Map<string, string>();
  for (const [zone, machines] of Object.entries(cluster.zones ?? {})) {
    for (const machine of machines) zones.set(machine, zone);
  }
  return zones;
}

export function membersOf(plan: Plan, ids: readonly string[]): Member[] {
  const zones = zonesOf(plan);
  return ids.map((id) => ({ id, zone: zones.get(id) ?? null }));
}

/** A change on which the node has voted has begun, though nobody may know yet whether it was decided. */
export function knownMembers(cache: Cache, watch: Pick<ChangeWatch, "standbysBeside">): KnownMembers {
  const { configuration, votes } = cache.getStateSnapshot().membership;
  const { epoch, members, previous } = configuration;
  const ids = members.map(({ id }) => machineNamed(id));
  const standbys = watch.standbysBeside(ids);
  return {
    epoch,
    members: ids,
    ...(members.some(({ id }, index) => id !== ids[index]) && { names: members.map(({ id }) => id) }),
    ...(standbys.length > 0 && { standbys }),
    // A machine that is a member under two names has not yet replaced its former self.
    isChanging: previous !== null || votes.accepted !== null || new Set(ids).size < ids.length,
  };
}

/** Only asks for changes that have not been made yet, like a tool for operators that may run again. */
export async function administer(
  cache: Cache,
  plan: Plan,
  { add, drain, remove, withinMs = CHANGE_DEADLINE_MS }: MembersChange,
  watch: Pick<ChangeWatch, "expect">,
): Promise<string | null> {
  const { members, previous } = cache.members();
  const isMember = (machine: string): boolean => members.some(({ id }) => id === machine);
  const change = {
    add: membersOf(
      plan,
      add.filter((machine) => !isMember(machine)),
    ),
    drain: drain.filter(isMember),
    remove: remove.filter(isMember),
  };
  if (change.add.length + change.drain.length + change.remove.length === 0) {
    return previous === null ? null : "under way";
  }
  const expectReported = watch.expect(change.drain);
  try {
    expectReported(await cache.changeMembers(change, { deadlineMs: Math.ceil(withinMs) }));
    return null;
  } catch (error) {
    return messageOf(error);
  }
}
