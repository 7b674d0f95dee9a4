/**
 * The cross-replica assertions that every run has: no read quorum can miss an acknowledged write, and no deleted value can come
 * back. They cost little, because they run when a write is acknowledged, a record is dropped or a node starts to vote, and not
 * for each message. `node-monitor.ts` has these and all others.
 */
import { formatVersion } from "../../../src/base/version.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { enterView, noteConfirmed, viewOf } from "./cluster-view.ts";
import { failedByItself } from "./event-watches.ts";
import { forgottenTooEarly } from "./forgetting.ts";
import { missedRead, missedWrite, votesTooEarly } from "./missed-write.ts";
import type { MonitorOptions, NodeMonitor } from "./node-monitor.ts";
import { reporterOf } from "./watching.ts";

export type BasicMonitor = Pick<NodeMonitor, "hooks" | "note" | "reached" | "end">;

function ignore(): void {}

export function createBasicMonitor(machine: MachineEnv, plan: Plan, options: MonitorOptions): BasicMonitor {
  const { readers, writesBack, recoversAll, isKept } = options;
  const view = viewOf(plan, machine);
  const { self, end } = enterView(view, machine, plan, isKept, null);
  /** These keys are checked at the node's next event, when its store is no longer in the middle of a change. */
  const dropped: string[] = [];
  const report = reporterOf(machine);

  function lookAtAllKeys(): void {
    for (const key of view.confirmed.keys()) {
      report(missedWrite(view, key, readers) ?? (recoversAll ? votesTooEarly(view, key) : null));
    }
  }

  /** The newest acknowledged version was checked when it was acknowledged. */
  function lookAtRead(key: string, version: string): void {
    const newest = view.confirmed.get(key)?.record;
    if (newest === undefined || formatVersion(newest.version) !== version) {
      report(missedRead(view, key, version, readers));
    }
  }

  return {
    end,
    note(event) {
      while (dropped.length > 0) report(missedWrite(view, dropped.pop() as string, readers));
      if (event.type === "cache.get.hit") {
        if (writesBack && event.version !== null) lookAtRead(event.key, event.version);
      } else if (event.type === "cache.membership.changed") lookAtAllKeys();
      else report(failedByItself(event));
    },
    reached(probe) {
      if (probe === "caught-up") lookAtAllKeys();
    },
    hooks: {
      meet(insight) {
        self.insights.push(insight);
        if (insight.voteOn !== undefined) lookAtAllKeys();
      },
      confirmed(record) {
        noteConfirmed(view, self, record, machine.trueUs());
        report(missedWrite(view, record.key, readers));
      },
      changed(before, after) {
        if (before === undefined || after !== undefined) return;
        report(forgottenTooEarly(view, self, before));
        dropped.push(before.key);
      },
      compares: () => ignore,
      takesOver: () => ignore,
      ignored: ignore,
      spared: ignore,
    },
  };
}
