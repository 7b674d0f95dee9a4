/**
 * Measures how early values may expire when TTLs are relative.
 *
 * When a record moves to another machine, the sender converts its remaining time to that machine's clock. It
 * estimates that clock from the fastest message that it has received from there. So the value expires early
 * by the transit time of that message, plus a margin for drift. Machines cannot know the transit time, but
 * the simulator can. So the allowance is as small as this run permits, and does not depend on wall clocks.
 */
import type { Kernel } from "../../engine/kernel/kernel.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { countEach } from "../../engine/kernel/collections.ts";
import { changedEnv } from "../../engine/run/changed-env.ts";
import type { ExpiryMeter, MeteredSystem } from "../../engine/run/run-options.ts";
import { tapReceived, tapSent } from "../adapter/tapped-network.ts";

interface Sent {
  readonly incarnation: number;
  readonly atUs: number;
}

/** The message that a machine uses to estimate a peer's clock. */
interface Known extends Sent {
  /** The time from sending the message until it was handled. */
  readonly transitUs: number;
}

/** An upper bound on the rounding error of one clock conversion. */
const ROUNDING_US = 50;
const MILLION = 1_000_000;

/** Creates the expiry meter, but only if the plan uses relative TTLs and the policy supports them. */
export const meterExpiry: MeteredSystem["meterExpiry"] = (kernel, plan, guarantees) =>
  plan.cluster.ttlMode === "relative" && guarantees?.ttlModes?.includes("relative") === true
    ? createExpiryMeter(kernel, plan)
    : null;

export function createExpiryMeter(
  kernel: Pick<Kernel, "nowUs">,
  { cluster, changes = [], clockDriftPpm = 0 }: Pick<Plan, "cluster" | "changes" | "clockDriftPpm">,
): ExpiryMeter {
  const sent = new WeakMap<Uint8Array, Sent>();
  /**
   * The lowest possible ratio of two clocks' rates. Each transfer of a record shortens its TTL by this factor
   * twice, once at each end.
   */
  const slowest = (MILLION - clockDriftPpm) / (MILLION + clockDriftPpm);
  const driftTwice = 1 - slowest * slowest;
  let worstUs = 0;

  function lossUs({ transitUs, atUs }: Known): number {
    return transitUs + driftTwice * (kernel.nowUs - atUs);
  }

  return {
    watch(env) {
      const known = new Map<string, Known>();
      const sending = tapSent(env.network, (to, frame) => {
        const clock = known.get(to);
        if (clock !== undefined) worstUs = Math.max(worstUs, lossUs(clock));
        sent.set(frame, { incarnation: env.incarnation, atUs: kernel.nowUs });
      });
      const network = tapReceived(sending, (from, frame) => {
        // Look up the frame by object identity. A corrupted frame is a copy, so it is not found, which is
        // harmless because the receiver rejects it.
        const origin = sent.get(frame);
        if (origin !== undefined) note(known, from, origin);
      });
      return changedEnv(env, { network });
    },
    allowanceUs(history, crashCount) {
      const ttlUsMax = history.reduce((most, { ttlMs }) => Math.max(most, (ttlMs ?? 0) * 1000), 0);
      const touches = countEach(history.filter(({ kind }) => kind === "touch").map(({ key }) => key));
      // Count how often a record can be transferred. Each incarnation of a replica receives it once, in two
      // hops through the coordinator. Each touch adds two more hops, and one last hop goes to the reader.
      const replicaCount = changes.length === 0 ? cluster.replication : cluster.machines.length;
      const copies = replicaCount + crashCount + Math.max(0, ...touches.values());
      const moves = 2 * copies + 1;
      const perMoveUs = worstUs + driftTwice * ttlUsMax + ROUNDING_US;
      return Math.ceil((1 - slowest) * ttlUsMax + ROUNDING_US + moves * perMoveUs);
    },
  };

  function note(known: Map<string, Known>, from: string, { incarnation, atUs }: Sent): void {
    const before = known.get(from);
    const now: Known = { incarnation, transitUs: kernel.nowUs - atUs, atUs: kernel.nowUs };
    const isBetter =
      before === undefined ||
      incarnation > before.incarnation ||
      (incarnation === before.incarnation && lossUs(now) < lossUs(before));
    if (isBetter) known.set(from, now);
  }
}
