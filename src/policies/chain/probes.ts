/**
 * Finds out which replica to blame in a timeout error. Only the tail acknowledges a write, and a replica
 * without a lease serves no read, so a missing response does not identify the faulty node. A retried call
 * therefore probes each replica directly.
 */
import type { PolicyRequest } from "../../base/messages.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import type { Diagnosis } from "../../replication/quorum/quorum-call.ts";

export interface Probes {
  readonly diagnose: (key: string, replicas: readonly string[], hint: string) => Diagnosis;
  readonly receive: (from: string, request: PolicyRequest) => void;
}

export function createProbes(kit: PolicyKit): Probes {
  const { self, catchUp, clock, incarnations, membership, messages, state, timing } = kit;
  /** When each replica last answered a probe. */
  const heardMs = new Map<string, number>();
  membership.onMove(() => heardMs.clear());

  function diagnose(key: string, replicas: readonly string[], hint: string): Diagnosis {
    let probedMs = Infinity;
    const isHeard = (node: string): boolean => (heardMs.get(node) ?? -Infinity) >= probedMs;
    return {
      hint,
      onResend() {
        probedMs = Math.min(probedMs, clock.now().monoMs);
        for (const node of replicas)
          if (node !== self && !isHeard(node)) messages.send(node, { kind: "probe", key });
      },
      responds(node) {
        if (node === self) return catchUp.mayVote(key);
        if (incarnations.isDown(node)) return false;
        if (isHeard(node)) return true;
        const isOverdue = clock.now().monoMs - probedMs >= timing.retryMs;
        return isOverdue || state.deref().nodes.get(node)?.isSuspected === true ? false : null;
      },
    };
  }

  return {
    diagnose,
    receive(from, { kind, key }) {
      if (kind === "probe" && catchUp.mayVote(key)) messages.send(from, { kind: "probed" });
      else if (kind === "probed") heardMs.set(from, clock.now().monoMs);
    },
  };
}
