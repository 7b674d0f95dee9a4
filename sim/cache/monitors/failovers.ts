/** Compares what primaries say of a failover: the one that took a key over, and the one that had led it. */
import type { CacheEvent, CacheState } from "../../../src/index.ts";
import { compareMaybeVersions, type Version } from "../../../src/base/version.ts";
import { epochOf } from "../../../src/policies/primary/epochs.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { sharedInRun } from "../adapter/shared-in-run.ts";

interface Takeover {
  readonly node: string;
  /** What its primary had found. */
  readonly base: Version | null;
}

type StateOf = () => CacheState | undefined;

const sharedBy = sharedInRun(() => ({
  /** By key and epoch. */
  takeovers: new Map<string, Takeover>(),
  /** What each node holds. */
  states: new Map<string, StateOf>(),
}));

export interface FailoverWatch {
  /** Notified of each probe, before the event that belongs to it. */
  reached(probe: string): void;
  /** Returns what is wrong with an event, or null. */
  problemOf(event: CacheEvent): string | null;
}

/** Watches one incarnation of a node. */
export function watchFailovers(
  { id, incarnation }: Pick<MachineEnv, "id" | "incarnation">,
  plan: Plan,
  stateOf: StateOf,
): FailoverWatch {
  const { takeovers, states } = sharedBy(plan, { id, incarnation });
  const reported = new Set<string>();
  const hasSameReplicas = plan.changes === undefined;
  // What is on its way to a disk is held later. And whoever was no replica before has nobody's word.
  const isSimple = hasSameReplicas && plan.cluster.durability !== "journal";
  let isHandedOver = false;
  states.set(id, stateOf);

  function isAgain(event: string): boolean {
    const { size } = reported;
    return reported.add(event).size === size;
  }

  /** All replicas have said what they hold, and follow nobody before this primary. So it holds the newest. */
  function missedBy(held: Version | null, key: string, epoch: number): string | null {
    for (const [node, stateThere] of states) {
      const version = stateThere()?.records.get(key)?.version ?? null;
      if (version === null || epochOf(version.counter) >= epoch || compareMaybeVersions(version, held) <= 0) {
        continue;
      }
      return `${id} took "${key}" over from all owners, and had not found what ${node} held`;
    }
    return null;
  }

  function problemOf(event: CacheEvent): string | null {
    if (event.type !== "cache.failover.completed" && event.type !== "cache.failover.deposed") return null;
    const { type, key, epoch } = event;
    const place = `${key} ${epoch}`;
    if (isAgain(`${type} ${place}`)) {
      return `${id} counted one failover twice: that of "${key}" to epoch ${epoch}`;
    }
    const state = stateOf();
    // A node may lead before its program has got it, and nobody sees its records until then.
    if (state === undefined) return null;
    const held = state.records.get(key)?.version ?? null;
    if (type === "cache.failover.completed") {
      const before = takeovers.get(place);
      takeovers.set(place, { node: id, base: held });
      // The epochs of a replica depend on who the others are.
      if (before !== undefined && before.node !== id && hasSameReplicas) {
        return `${before.node} and ${id} both took "${key}" over in epoch ${epoch}`;
      }
      return isHandedOver && isSimple ? missedBy(held, key, epoch) : null;
    }
    const takeover = takeovers.get(place);
    if (takeover !== undefined && takeover.node !== event.nodeId && hasSameReplicas) {
      return `${id} said that ${event.nodeId} had taken "${key}" over in epoch ${epoch}, and that was ${takeover.node}`;
    }
    if (takeover?.node !== event.nodeId || held === null) return null;
    // What it wrote since it leads again, a leader before that could not find.
    const isOwn = held.node === id && held.incarnation === incarnation && epochOf(held.counter) < epoch;
    if (!isOwn) return null;
    const isFound = held.counter <= (takeover.base?.counter ?? 0);
    if (isFound && event.writesLost > 0 && isSimple) {
      return `${takeover.node} had found the last write of "${key}", and ${id} counted ${event.writesLost} as lost`;
    }
    if (isFound || event.writesLost > 0) return null;
    return `${id} held a write of "${key}" that ${takeover.node} had not found, and counted none as lost`;
  }

  return {
    reached(probe) {
      if (probe === "handed-over" || probe === "failed-over") isHandedOver = probe === "handed-over";
    },
    problemOf,
  };
}
