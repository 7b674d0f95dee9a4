import type { Clock } from "@phyxius/clock";
import type { Membership } from "../replication/membership/membership.ts";
import type { Rpc } from "../wire/transport/rpc.ts";

/** The minimum interval between two requests for a newer configuration. */
const LEARN_EVERY_MS = 20;

/**
 * Returns a function that requests the current configuration from a peer in a newer epoch. One rate limit
 * covers all peers.
 */
export function createConfigurationSync(
  clock: Clock,
  membership: Membership,
  rpc: () => Rpc,
): (newer: string) => void {
  let askedMs = Number.NEGATIVE_INFINITY;
  return (newer) => {
    const { monoMs } = clock.now();
    if (monoMs - askedMs < LEARN_EVERY_MS) return;
    askedMs = monoMs;
    const { configuration } = membership;
    const calls = rpc();
    const { incarnation } = calls;
    const request = calls.nextRequest();
    calls.send(newer, calls.encode({ type: "inform", incarnation, request, configuration }));
  };
}
