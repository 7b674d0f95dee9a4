import { paxos } from "../../src/policies/paxos.ts";
import type { Policy } from "../../src/policies/policy.ts";
import { plant, withNode } from "./plant.ts";

/** Its reads write no tombstone for an evicted value either. */
const withoutTombstones: Policy = {
  ...paxos,
  create: (kit) => paxos.create({ ...kit, store: { ...kit.store, isStub: () => false } }),
};

/**
 * The first replica announces an evicted value once a read misses. Another replica, or a journal, may still
 * have it.
 */
export const announcesWithoutTombstone = plant(paxos, {
  policy: withNode(withoutTombstones, (node, { self, membership }) => ({
    bury: async (operation) =>
      membership.ownersOf(operation.key)[0] === self && (await node.get(operation)) === null,
  })),
});
