import { multiPaxos } from "../../src/policies/multi-paxos.ts";
import { plant, withNode } from "./plant.ts";

/** The first replica that seems to be up announces each value that it loses, and asks nobody. */
export const announcesOwnLoss = plant(multiPaxos, {
  policy: withNode(multiPaxos, (_node, { self, membership, state }) => ({
    async bury({ key }) {
      const { nodes } = state.deref();
      return membership.ownersOf(key).find((replica) => nodes.get(replica)?.isSuspected !== true) === self;
    },
  })),
});
