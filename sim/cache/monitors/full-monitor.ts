/**
 * Extends the basic monitor with cross-replica checks that run after each operation, stored record and
 * repair.
 */
import { type CacheEvent, edgeOf } from "../../../src/index.ts";
import type { Witness } from "../../../src/base/witness.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { refusesLonger } from "../adapter/cache-settings.ts";
import { createBacking } from "./backing.ts";
import { type BasicOptions, createBasicMonitor, type NodeMonitor } from "./basic-monitor.ts";
import { standingOf } from "./cluster-view.ts";
import { createComparisonWatch } from "./comparisons.ts";
import { createForgettingWatch } from "./forgetting.ts";
import { forgottenWatch } from "./forgotten-watch.ts";
import { missedWrite, tooFarAhead, votesTooEarly } from "./missed-write.ts";
import { createRefusalWatch } from "./refusals.ts";
import { unbackedCopy } from "./unbacked-copy.ts";
import { type ReportIfAny, reporterOf } from "./watching.ts";
import { type WriteEffect, createWriteOrder, type ExpiryClock } from "./write-order.ts";

const CHANGES: { readonly [Type in CacheEvent["type"]]?: WriteEffect } = {
  "cache.set.completed": "write",
  "cache.delete.completed": "write",
  "cache.touch.completed": "touch",
};

export interface MonitorOptions extends BasicOptions, ExpiryClock {
  readonly acknowledgedBy: (replication: number) => number;
  /** The size of a write quorum. */
  readonly writers: number;
  /** Whether nodes store every record that a peer offers during repair. */
  readonly takesAll: boolean;
  readonly hasNear: boolean;
}

export function createFullMonitor(machine: MachineEnv, plan: Plan, options: MonitorOptions): NodeMonitor {
  const report = reporterOf(machine);
  const backing = options.hasNear ? createBacking(() => machine.clock.now().monoMs) : null;
  const basic = createBasicMonitor(machine, plan, options, backing);
  const { view, self } = basic;
  const epochNow = plan.protocol === "flushes" ? () => standingOf(self)?.epoch ?? 0 : undefined;
  const order = createWriteOrder(view, options, epochNow);
  // The check of rejected writes ignores value sizes, so skip it if the plan limits them.
  const refusals = refusesLonger(plan)
    ? null
    : createRefusalWatch(view, self, () => machine.trueUs(), plan.thresholds?.["recordsMax"]);
  const repair = repairHooks(basic, options, report);

  function look(key: string): void {
    report(missedWrite(view, key, options.readers));
    if (backing !== null)
      report(forgottenWatch(view, key) ?? unbackedCopy(view, key, options.acknowledgedBy));
    if (options.recoversAll) report(votesTooEarly(view, key));
  }

  function note(event: CacheEvent): void {
    if (options.isEvicting) return;
    basic.note(event);
    const { type, operation } = event;
    if (type === "cache.membership.changed" && event.previous?.join() === event.members.join()) {
      view.flushedIn = Math.max(view.flushedIn, event.epoch);
    }
    if (operation === null) return;
    const edge = edgeOf(type);
    if (edge === "start") {
      order.began(operation, event.key);
      refusals?.began(operation, event.key);
    } else if (edge === "end") {
      report(order.ended(operation, CHANGES[type] ?? null));
      report(refusals?.ended(operation, event.key, "code" in event && event.code === "store-full") ?? null);
    }
    look(event.key);
  }

  const hooks: Witness = {
    ...basic.hooks,
    ...repair,
    transactionFailed: (...reported) => refusals?.transactionFailed(...reported),
    confirmed(record) {
      basic.hooks.confirmed(record);
      report(order.confirmed(record) ?? tooFarAhead(view, record, options.writers));
      look(record.key);
    },
    changed(before, after) {
      basic.hooks.changed(before, after);
      repair.changed(before, after);
      refusals?.changed();
      if (after !== undefined) order.held(after);
    },
  };
  return { ...basic, hooks, note, look, listenTo: (network) => backing?.listenTo(network) ?? network };
}

/**
 * Checks that a repair fetches all of the peer's newer records, and no record older than a purged tombstone.
 */
function repairHooks(
  { view, self }: NodeMonitor,
  { takesAll }: MonitorOptions,
  report: ReportIfAny,
): Pick<Witness, "changed" | "compares" | "takesOver"> {
  const comparisons = takesAll ? createComparisonWatch(view, self) : null;
  const forgetting = createForgettingWatch(view, self);
  return {
    changed(before, after) {
      if (after !== undefined) report(forgetting.holds(after));
      else if (before !== undefined) {
        comparisons?.dropped(before.key);
        forgetting.forgot(before);
      }
    },
    compares(peer) {
      const done = comparisons?.began(peer);
      return (isNamed) => report(done?.(isNamed) ?? null);
    },
    takesOver(peer, goesOn) {
      const done = comparisons?.beganToTakeOver(peer, goesOn);
      return () => report(done?.() ?? null);
    },
  };
}
