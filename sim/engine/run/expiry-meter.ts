/**
 * Measures how early values may expire if times to live are relative.
 *
 * When a record moves to another machine, the sender converts its remaining time to that machine's clock. It
 * estimates that clock from the fastest message that it has received from there. So the value ends early by
 * the transmission time of that message, plus a reserve for drift. Machines cannot know the transmission
 * time, but the simulator can. So the allowance is as small as this run permits, and does not depend on wall
 * clocks.
 */
import type { Kernel } from "../kernel/kernel.ts";
import type { MachineEnv } from "../world/machines/machine-env.ts";
import type { History } from "../contract/history.ts";
import type { Plan } from "../contract/plan.ts";
import { countEach } from "../kernel/collections.ts";
import { changedEnv } from "./changed-env.ts";

export interface ExpiryMeter {
  /** Returns the same environment, with its messages timed. */
  watch(env: MachineEnv): MachineEnv;
  /** By how many microseconds any value of the run may have expired too early. */
  allowanceUs(history: History, crashCount: number): number;
}

interface Sent {
  readonly incarnation: number;
  readonly atUs: number;
}

/** What one incarnation of a machine knows about the clock of a peer. */
interface Known {
  readonly incarnation: number;
  /** The transmission time of the message, until it was handled. */
  readonly transitUs: number;
  readonly atUs: number;
}

/** The sum of all rounding in one conversion. */
const ROUNDING_US = 50;
const MILLION = 1_000_000;

export function createExpiryMeter(
  kernel: Pick<Kernel, "nowUs">,
  { cluster, changes = [], clockDriftPpm = 0 }: Pick<Plan, "cluster" | "changes" | "clockDriftPpm">,
): ExpiryMeter {
  const sent = new WeakMap<Uint8Array, Sent>();
  /**
   * How much a clock advances at least while another one advances by 1. Each move loses this twice, once at
   * either end.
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
      const network: MachineEnv["network"] = {
        ...env.network,
        send(to, frame) {
          const clock = known.get(to);
          if (clock !== undefined) worstUs = Math.max(worstUs, lossUs(clock));
          sent.set(frame, { incarnation: env.incarnation, atUs: kernel.nowUs });
          env.network.send(to, frame);
        },
        onFrame(receive) {
          env.network.onFrame((from, frame) => {
            // A damaged frame is a different object, and the receiver refuses it.
            const origin = sent.get(frame);
            if (origin !== undefined) note(known, from, origin);
            receive(from, frame);
          });
        },
      };
      return changedEnv(env, { network });
    },
    allowanceUs(history, crashCount) {
      const ttlUsMax = history.reduce((most, { ttlMs }) => Math.max(most, (ttlMs ?? 0) * 1000), 0);
      const touches = countEach(history.filter(({ kind }) => kind === "touch").map(({ key }) => key));
      // Each incarnation of a replica receives a version once, from another replica through the machine that read or
      // wrote it. The last move goes to a reader. A touch creates a version that inherits the losses of the
      // one before.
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
