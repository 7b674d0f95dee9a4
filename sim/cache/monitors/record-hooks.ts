/** The hooks of a monitor that follow which records a node holds, and how it gets them from its peers. */
import { type CacheRecord, DEFAULT_TIMING } from "../../../src/index.ts";
import { isLockKey, readLock } from "../../../src/base/lock-record.ts";
import type { Witness } from "../../../src/base/witness.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { namesAnother } from "./authors.ts";
import { buriedTooEarly } from "./lost-keys.ts";
import type { ClusterView, SeenNode } from "./cluster-view.ts";
import { createComparisonWatch, createTurnWatch } from "./comparisons.ts";
import { createForgettingWatch, forgottenTooEarly, watchForgottenCounter } from "./forgetting.ts";
import { endsTooSoon } from "./lasting-records.ts";
import type { createRefusalWatch } from "./refusals.ts";
import { revisedTwice } from "./versions.ts";
import type { createWriteOrder } from "./write-order.ts";

interface Watched {
  readonly machine: MachineEnv;
  readonly plan: Plan;
  readonly view: ClusterView;
  readonly self: SeenNode;
  readonly order: ReturnType<typeof createWriteOrder>;
  readonly refusals: ReturnType<typeof createRefusalWatch> | null;
  /** Whether nodes take every record that a peer names. */
  readonly takesAll: boolean;
  readonly nowMs: () => number;
  readonly report: (contradiction: string | null) => void;
}

export function recordHooks(watched: Watched): Pick<Witness, "changed" | "compares" | "takesOver"> {
  const { machine, plan, view, self, order, refusals, takesAll, nowMs, report } = watched;
  const comparisons = takesAll ? createComparisonWatch(view, self) : null;
  const forgetting = createForgettingWatch(view, self);
  const turns = createTurnWatch(self, plan.timing?.["repairMs"] ?? DEFAULT_TIMING.repairMs);

  function noteLock(record: CacheRecord): void {
    const { key, value } = record;
    if (value === null || !isLockKey(key)) return;
    // A replica that was away may store what others have replaced long ago.
    if (view.heldLocks.has(`${value} ${key}`)) return;
    view.heldLocks.add(`${value} ${key}`);
    view.locks.set(`${readLock(value).token} ${key}`, { text: value, atUs: machine.trueUs() });
    report(endsTooSoon(record, nowMs()));
  }

  return {
    changed(before, after) {
      refusals?.changed();
      if (after !== undefined) {
        order.held(after);
        report(namesAnother(view, after));
        report(revisedTwice(view, after));
        report(buriedTooEarly(view, self, after));
        noteLock(after);
        if (!isLockKey(after.key)) report(endsTooSoon(after, nowMs()));
        report(forgetting.holds(after));
      } else if (before !== undefined) {
        comparisons?.dropped(before.key);
        report(forgottenTooEarly(view, self, before));
        forgetting.forgot(before);
      }
    },
    compares(peer) {
      report(turns.began(peer));
      const done = comparisons?.began(peer);
      return (isNamed) => report(done?.(isNamed) ?? null);
    },
    takesOver(peer, goesOn) {
      const hasAll = comparisons?.beganToTakeOver(peer, goesOn);
      const knowsAll = watchForgottenCounter(view, self, peer);
      return () => report(hasAll?.() ?? knowsAll());
    },
  };
}
