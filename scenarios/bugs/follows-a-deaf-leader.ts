import { createAnswers } from "../../src/node/dispatch.ts";
import { createGuarded } from "../../src/policies/guarded.ts";
import { multiPaxos } from "../../src/policies/multi-paxos.ts";
import type { PolicyKit } from "../../src/replication/policy-kit.ts";
import { plant } from "./plant.ts";

/** The clock and the timing of each node, by a part that its policy and its answers share. */
const kits = new WeakMap<PolicyKit["incarnations"], PolicyKit>();

/**
 * Any request of the leader counts as a heartbeat, even a ping. So a leader that sends and does not receive
 * is never replaced.
 */
export const followsADeafLeader = plant(multiPaxos, {
  parts: {
    createPolicyNode(policy, kit) {
      kits.set(kit.incarnations, kit);
      return createGuarded(policy, kit);
    },
    createAnswers(options) {
      const answer = createAnswers(options);
      const { clock, timing } = kits.get(options.incarnations) as PolicyKit;
      const leader = { node: "", heardMs: -Infinity };
      return (from, request) => {
        const kind = request.type === "policy" ? request.kind : null;
        const nowMs = clock.now().monoMs;
        if (kind === "append") leader.node = from;
        if (from === leader.node) leader.heardMs = nowMs;
        else if (kind === "pre-vote" && nowMs - leader.heardMs < 2 * timing.healthMs) return null;
        return answer(from, request);
      };
    },
  },
});
