/** The hooks of a monitor that follow which records a node holds, and how it gets them from its peers. */
import { type CacheRecord, DEFAULT_TIMING } from "../../../src/index.ts";
import { isLockKey, readLock } from "../../../src/base/lock-record.ts";
import { authorOf } from "../../../src/base/record-changes.ts";
import type { Witness } from "../../../src/base/witness.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { isGenerationKey } from "../../../src/base/key-names.ts";
import { majorityOf } from "../../../src/replication/membership/placement.ts";
import { namesAnother, revisedTwice } from "./versions.ts";
import { ask, type ClusterView, type SeenNode, standingOf, votesOn } from "./cluster-view.ts";
import { createComparisonWatch, createTurnWatch } from "./comparisons.ts";
import { createForgettingWatch, forgottenTooEarly, watchForgottenCounter } from "./forgetting.ts";
import type { createRefusalWatch } from "./refusals.ts";
import type { createWriteOrder } from "./write-order.ts";
import type { ReportIfAny } from "./watching.ts";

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
  readonly report: ReportIfAny;
}

export function recordHooks(watched: Watched): Pick<Witness, "changed" | "compares" | "takesOver"> {
  const { machine, plan, view, self, order, refusals, takesAll, nowMs, report } = watched;
  const comparisons = takesAll ? createComparisonWatch(view, self) : null;
  const forgetting = createForgettingWatch(view, self);
  const turns = createTurnWatch(self, plan.timing?.["repairMs"] ?? DEFAULT_TIMING.repairMs);

  function noteLock(record: CacheRecord): void {
    const { key, value } = record;
    if (value === null || !isLockKey(key)) return;
    // Two nodes may propose the same token, of which only one gets it.
    const own = `${authorOf(record).node} ${key}`;
    // A replica that was away may store what others have replaced long ago.
    if (view.heldLocks.has(`${value} ${own}`)) return;
    view.heldLocks.add(`${value} ${own}`);
    view.locks.set(`${readLock(value).token} ${own}`, { text: value, atUs: machine.trueUs() });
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

/** More than any wall clock is wrong by. */
const LOCK_MS = 600_000;
/** The longest time to live. */
const GENERATION_MS = 315_360_000_000;

/**
 * When a lock that somebody holds is forgotten, another one gets it. When the generation of a namespace or a tag is forgotten, what was
 * deleted with it comes back. No run lasts so long, so this looks at the time that they are given.
 *
 * @param nowMs the time by which records of the node end
 */
export function endsTooSoon({ key, value, expireAtMs }: CacheRecord, nowMs: number): string | null {
  const isLock = isLockKey(key);
  if (isLock ? value === null : !isGenerationKey(key)) return null;
  const leftMs = expireAtMs - nowMs;
  if (leftMs >= (isLock ? LOCK_MS : GENERATION_MS)) return null;
  return `${isLock ? "the lock" : "the generation"} ${JSON.stringify(key)} is forgotten in ${leftMs} ms`;
}

/** No operation has this number. */
const NONE = 0;

/**
 * When a majority of the replicas of a key have lost their memory, one of them deletes what is left of it: nobody can tell whether
 * that was replaced. Other values must stay. Clients cannot notice, since they do not know which keys have lost so many replicas.
 */
export function buriedTooEarly(
  { nodes }: Pick<ClusterView, "nodes">,
  self: SeenNode,
  { key, value, operation, version, changes }: CacheRecord,
): string | null {
  if (value !== null || operation !== NONE || version.node !== self.id) return null;
  // Later on, the same deletion is confirmed under other versions.
  if (changes !== undefined) return null;
  // After a restart, the node gets back what it gave up before. That was judged then.
  if (version.incarnation < (standingOf(self)?.incarnation ?? 0)) return null;
  if (ask(self, ({ voteOn }) => voteOn?.(key)) !== null) {
    return `${self.id} gave up the value of "${key}", though it had all that it needed to vote on it`;
  }
  const votes = votesOn(nodes, key);
  const replicas = votes[0]?.vote.owners.nodes ?? [];
  const voters = votes.map(({ node }) => node).filter(({ id }) => replicas.includes(id));
  const able = voters.filter((node) => !isDeclaredOver(node, voters)).map(({ id }) => id);
  if (able.length < majorityOf(replicas.length)) return null;
  return `${self.id} gave up the value of "${key}", which ${able.join(" and ")} had not lost`;
}

/** Such a node may still run, cut off. It cannot form a quorum with those who know, and forgets everything when it is back. */
function isDeclaredOver(node: SeenNode, others: readonly SeenNode[]): boolean {
  const present = standingOf(node)?.incarnation ?? Infinity;
  return others.some((other) => (ask(other, ({ incarnationOf }) => incarnationOf?.(node.id)) ?? 0) > present);
}
