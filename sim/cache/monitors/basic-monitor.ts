/**
 * The cross-replica safety invariants that every run checks: no read quorum can miss an acknowledged write,
 * no deleted value can come back, and each epoch has one member set. They are cheap because they run only
 * when a write is acknowledged, a record is dropped or a node starts to vote, not on every message.
 * `full-monitor.ts` adds the expensive checks.
 */
import type { CacheEvent } from "../../../src/index.ts";
import type { Witness } from "../../../src/base/witness.ts";
import { formatVersion } from "../../../src/base/version.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv, NetworkPort } from "../../engine/world/machines/machine-env.ts";
import type { Backing } from "./backing.ts";
import { type ClusterView, enterView, noteConfirmed, type SeenNode, viewOf } from "./cluster-view.ts";
import { decidedTwice } from "./decisions.ts";
import { failedByItself } from "./failure-events.ts";
import { forgottenTooEarly } from "./forgetting.ts";
import { missedRead, missedWrite, votesTooEarly } from "./missed-write.ts";
import { reporterOf } from "./watching.ts";

export interface BasicOptions {
  /** The size of a read quorum. */
  readonly readers: number;
  /** Whether a read writes its result back to a majority before it returns. */
  readonly writesBack: boolean;
  /** Whether a node that lost its state recovers every acknowledged write before it votes again. */
  readonly recoversAll: boolean;
  /** Whether the node has a write-ahead log. */
  readonly isKept: boolean;
  /**
   * Whether the node evicts records. If so, a loaded value may later replace an acknowledged write, so each
   * write is checked only at the moment it is acknowledged.
   */
  readonly isEvicting: boolean;
}

export interface NodeMonitor {
  readonly view: ClusterView;
  readonly self: SeenNode;
  readonly hooks: Witness;
  readonly note: (event: CacheEvent) => void;
  readonly reached: (probe: string) => void;
  readonly end: () => void;
  /** Checks the state of one key across all nodes. */
  readonly look?: (key: string) => void;
  /** Wraps the node's network to read its messages. */
  readonly listenTo?: (network: NetworkPort) => NetworkPort;
}

function ignore(): void {}

export function createBasicMonitor(
  machine: MachineEnv,
  plan: Plan,
  options: BasicOptions,
  backing: Backing | null = null,
): NodeMonitor {
  const { readers, writesBack, recoversAll, isKept, isEvicting } = options;
  const view = viewOf(plan, machine);
  const { self, end } = enterView(view, machine, plan, isKept, backing);
  /**
   * Dropped keys to check at the node's next event, when its store is no longer in the middle of an update.
   */
  const dropped: string[] = [];
  const report = reporterOf(machine);

  function lookAtAllKeys(): void {
    if (isEvicting) return;
    for (const key of view.confirmed.keys()) {
      report(missedWrite(view, key, readers) ?? (recoversAll ? votesTooEarly(view, key) : null));
    }
  }

  /**
   * Checks the version that a read returned. Skips the newest acknowledged version, which was checked on
   * acknowledgement.
   */
  function lookAtRead(key: string, version: string): void {
    const newest = view.confirmed.get(key)?.record;
    if (newest === undefined || formatVersion(newest.version) !== version) {
      report(missedRead(view, key, version, readers));
    }
  }

  return {
    view,
    self,
    end,
    note(event) {
      if (isEvicting) return;
      while (dropped.length > 0) report(missedWrite(view, dropped.pop() as string, readers));
      if (event.type === "cache.get.hit") {
        if (writesBack && event.version !== null) lookAtRead(event.key, event.version);
      } else if (event.type === "cache.membership.changed") {
        report(decidedTwice(view, self));
        lookAtAllKeys();
      } else report(failedByItself(event));
    },
    reached(probe) {
      if (probe === "caught-up") lookAtAllKeys();
    },
    hooks: {
      meet(insight) {
        self.insights.push(insight);
        if (insight.members !== undefined) report(decidedTwice(view, self));
        if (insight.voteOn !== undefined) lookAtAllKeys();
      },
      confirmed(record) {
        noteConfirmed(view, self, record, machine.trueUs());
        report(missedWrite(view, record.key, readers));
      },
      changed(before, after) {
        if (before === undefined || after !== undefined) return;
        view.dropped.set(before.key, Math.max(view.dropped.get(before.key) ?? 0, before.version.counter));
        report(forgottenTooEarly(view, self, before));
        if (!isEvicting) dropped.push(before.key);
      },
      compares: () => ignore,
      takesOver: () => ignore,
    },
  };
}
