/** Reads a cache cluster's membership from a plan or a node, and changes it as an operator would. */
import type { Cache, Member } from "../../../src/index.ts";
import type { KnownMembers, MembersChange } from "../../engine/contract/members.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { machineNamed } from "../../engine/world/machines/machine-names.ts";
import type { ChangeWatch } from "../monitors/change-watch.ts";
import { messageOf } from "../../../src/base/errors.ts";
import { isEnd } from "../../../src/replication/membership/incarnation-numbers.ts";

const CHANGE_DEADLINE_MS = 2500;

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

/**
 * Returns the node's view of the membership. A change that it has voted for counts as in progress, even if it
 * may not be decided yet.
 */
export function knownMembers(cache: Cache, watch: Pick<ChangeWatch, "standbysBeside">): KnownMembers {
  const { membership, incarnations } = cache.getStateSnapshot();
  const { configuration, votes } = membership;
  const { epoch, members, previous } = configuration;
  const ids = members.map(({ id }) => machineNamed(id));
  const standbys = watch.standbysBeside(ids);
  const presumedDead = members.flatMap(({ id }) =>
    isEnd(incarnations.get(id) ?? 0) ? [machineNamed(id)] : [],
  );
  return {
    epoch,
    members: ids,
    ...(members.some(({ id }, index) => id !== ids[index]) && { names: members.map(({ id }) => id) }),
    ...(standbys.length > 0 && { standbys }),
    ...(presumedDead.length > 0 && { presumedDead }),
    // A machine that is listed twice has been renamed, and its old name has not been removed yet.
    isChanging: previous !== null || votes.accepted !== null || new Set(ids).size < ids.length,
  };
}

/**
 * Applies a membership change idempotently, by requesting only the parts that are not yet done. Returns a
 * problem, or null.
 */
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
