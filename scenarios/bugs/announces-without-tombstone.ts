import { paxos } from "../../src/policies/paxos.ts";
import { plant, withNode } from "./plant.ts";

/** The first replica announces an evicted value once a read misses. Another replica, or a journal, may still have it. */
export const announcesWithoutTombstone = plant(paxos, {
  policy: withNode(paxos, (node, { self, membership }) => ({
    bury: async (operation) =>
      membership.ownersOf(operation.key)[0] === self && (await node.get(operation)) === null,
  })),
});
