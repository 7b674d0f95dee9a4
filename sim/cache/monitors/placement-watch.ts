import type { Membership } from "../../../src/replication/membership/membership.ts";
import { zonesOf } from "../adapter/cache-members.ts";
import { sharedInRun } from "../adapter/shared-in-run.ts";

/** Enough for a fair share to differ clearly from an unfair one. */
const SAMPLE = Array.from({ length: 200 }, (_, number) => `sample:${number}`);
/** So many of them must have the same replicas for all nodes. */
const COMPARED = 10;
/** A node is the first replica of at least such a part of its share of the keys. Chance alone does not get below that. */
const SHARE_MIN = 0.25;
/** In larger clusters the sample says too little. */
const JUDGED_MAX = 9;

type Known = Pick<Membership, "configuration" | "ownersOf">;

/** Compares how the nodes of one run place keys. */
export interface PlacementWatch {
  /** Called with the members that a node knows. Returns what is wrong with them or with the replicas that it finds, if anything. */
  readonly judge: (node: string, known: Known) => string | null;
}

interface Placed {
  readonly members: readonly string[];
  /** By sample key. */
  readonly replicas: readonly (readonly string[])[];
}

/** That of the run in which the machine begins an incarnation. */
export const placementOf = sharedInRun((plan) =>
  createPlacementWatch(plan.cluster.replication, zonesOf(plan)),
);

/**
 * @param replication how many replicas a key has
 * @param zones the zone of each machine that has one
 */
export function createPlacementWatch(
  replication: number,
  zones: ReadonlyMap<string, string>,
): PlacementWatch {
  /** By configuration, as the first node found it. A cluster that has lost everything begins with epoch 1 again. */
  const placed = new Map<string, Placed>();
  let last: Placed | null = null;
  const zoneOf = (node: string): string => zones.get(node) ?? `that of ${node}`;

  function problemOf({ members, replicas }: Placed): string | null {
    const zonesMin = Math.min(replication, new Set(members.map(zoneOf)).size);
    for (const [index, nodes] of replicas.entries()) {
      const spread = new Set(nodes.map(zoneOf)).size;
      if (spread < zonesMin) {
        return `the owners of "${SAMPLE[index]}" are ${nodes.join(", ")}, in fewer zones than possible`;
      }
    }
    if (members.length > JUDGED_MAX) return null;
    const least = (SHARE_MIN * SAMPLE.length) / members.length;
    const idle = members.find((member) => replicas.filter(([first]) => first === member).length < least);
    return idle === undefined
      ? null
      : `${idle} is the first owner of hardly any key, so that others do its work`;
  }

  /** Only keys of nodes that go find new replicas among those who stay. Zones may make an exception. */
  function needlessMove(before: Placed, after: Placed): string | null {
    for (const [index, nodes] of after.replicas.entries()) {
      const old = before.replicas[index] as readonly string[];
      const moved = nodes.filter((node) => before.members.includes(node) && !old.includes(node));
      const gone = old.filter((node) => !after.members.includes(node));
      if (moved.length > gone.length)
        return `"${SAMPLE[index]}" moved from ${old.join(", ")} to ${nodes.join(", ")}`;
    }
    return null;
  }

  /** While members change, the replicas of before are still asked, also by a node that starts then. */
  function leftOut(node: string, membership: Known): string | null {
    const { epoch, previous } = membership.configuration;
    const before = placed.get(`${epoch - 1} ${previous?.map(({ id }) => id).join()}`);
    for (const [index, key] of SAMPLE.slice(0, COMPARED).entries()) {
      const replica = before?.replicas[index]?.find((old) => !membership.ownersOf(key).includes(old));
      if (replica !== undefined)
        return `members change in epoch ${epoch}, and ${node} no longer asks ${replica} for "${key}"`;
    }
    return null;
  }

  return {
    judge(node, membership) {
      const { epoch, members, previous } = membership.configuration;
      if (previous !== null) return leftOut(node, membership);
      const ids = members.map(({ id }) => id);
      const name = `${epoch} ${ids.join()}`;
      const known = placed.get(name);
      if (known !== undefined) {
        const differing = SAMPLE.slice(0, COMPARED).find(
          (key, index) => membership.ownersOf(key).join() !== known.replicas[index]?.join(),
        );
        if (differing === undefined) return null;
        return `${node} finds other owners of "${differing}" in epoch ${epoch} than other nodes do`;
      }
      const found = { members: ids, replicas: SAMPLE.map((key) => membership.ownersOf(key)) };
      const before = last;
      last = found;
      placed.set(name, found);
      const stray = members.find(({ id, zone }) => zone !== (zones.get(id) ?? null));
      const problem =
        stray === undefined ? problemOf(found) : `${stray.id} counts as in the zone ${String(stray.zone)}`;
      if (problem !== null) return `in epoch ${epoch}, ${problem}`;
      return before === null || zones.size > 0 ? null : needlessMove(before, found);
    },
  };
}
