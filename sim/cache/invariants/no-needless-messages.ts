import { counted, listed } from "../../engine/check/wording.ts";
import type { Operation } from "../../engine/contract/history.ts";
import type { RunRecord } from "../../engine/contract/invariant.ts";
import { steadyLoss } from "../../engine/run/loss-budget.ts";
import { mayHaveSuspectedAt } from "../adapter/silence-causes.ts";
import { hasApiOperations } from "../adapter/uses.ts";
import { DEFAULT_TIMING } from "../../../src/index.ts";
import { defineInvariant } from "../../engine/check/counterexample.ts";
import { usesLru } from "../adapter/cache-settings.ts";
import { roundTripEvidence } from "./round-trip-evidence.ts";

/** The message types that operations send. All others belong to background work. */
const REQUESTS = ["read", "store", "policy"] as const;

/**
 * After a run has settled, its clients only read. Each read may contact the key's other replicas as often as
 * the policy needs, and nothing else may be sent. This detects duplicate requests, and retransmissions of
 * acknowledged messages.
 *
 * A request may be repeated after each retry delay. Once per key, a reader may also have to write that its
 * value has expired. Runs in which clients read a key concurrently are skipped, since the reads may conflict.
 * So are runs with API operations, which may continue in the background.
 */
export const noNeedlessMessages = defineInvariant({
  name: "no-needless-messages",
  isInternal: true,
  isUnconditional: true,
  looksInside: true,
  summary: "When a run has settled, nodes send no more requests than the final reads need.",
  evidence: roundTripEvidence,
  check(run) {
    const { plan, roundTrips, sentWhenSettled } = run;
    if (roundTrips === undefined || sentWhenSettled === undefined) return [];
    if (plan.protocol !== undefined || hasApiOperations(plan) || steadyLoss(plan) > 0) return [];
    // Skip runs with extra traffic: under memory pressure nodes coordinate purges, and with LRU eviction they
    // share their hits.
    if (plan.thresholds !== undefined || plan.timing !== undefined || usesLru(plan)) return [];
    // The first request with a context to each peer is sent twice.
    if (plan.invariants.includes("own-context")) return [];
    const { get, set, help = 0, asked = Number.POSITIVE_INFINITY } = roundTrips;
    const settleUs = Math.round(plan.phases.settleMs * 1000);
    // Skip the run if an earlier operation's messages are still in flight, since they may cause new ones.
    if (run.longJourneys.some(({ fromUs, untilUs }) => fromUs < settleUs && untilUs >= settleUs)) return [];
    // Skip the run if the policy has a single primary and some pings were still unanswered. Pings decide
    // which node is the primary, so nodes may still be taking keys over from each other.
    if (asked === 1 && isAnyMissed(run, settleUs) && mayHaveSuspectedAt(run, settleUs)) return [];
    const reads = run.history.filter(({ returnUs }) => returnUs >= settleUs);
    if (reads.some(({ kind, result }) => kind !== "get" || result !== "ok")) return [];
    /** When the last read of each key returned. */
    const readUs = new Map<string, number>();
    const { retryMs } = DEFAULT_TIMING;
    let needed = 0;
    for (const read of reads) {
      const others = othersOf(read, run);
      const lastUs = readUs.get(read.key);
      if (others === null || (lastUs !== undefined && lastUs > read.callUs)) return [];
      const repeated = Math.floor((read.returnUs - read.callUs) / (1000 * retryMs));
      needed += Math.min(others, asked) * (get + help + repeated);
      if (lastUs === undefined) needed += others * set;
      readUs.set(read.key, read.returnUs);
    }
    needed += Math.min(sentWhenSettled.get("store") ?? 0, pendingHintsMax(run));
    const counts = REQUESTS.map((kind) => ({ kind, count: sentWhenSettled.get(kind) ?? 0 }));
    const sent = counts.reduce((sum, { count }) => sum + count, 0);
    if (sent <= needed) return [];
    const kinds = counts.filter(({ count }) => count > 0).map(({ kind, count }) => `${count} of "${kind}"`);
    const summary =
      `After the run had settled, nodes sent ${counted(sent, "request")} for ${counted(reads.length, "read")}, which need ` +
      `${needed} at most`;
    return [{ failureCode: "needless-messages", summary, notes: [`They sent ${listed(kinds)}.`] }];
  },
});

/**
 * Returns the most hints (writes queued for replicas that missed them) that may still be undelivered when the
 * final reads begin. A write waits up to two deadlines for a replica before it keeps a hint. Delivery takes
 * two repair rounds from then, or from the end of the faults if that is later. There is at most one hint per
 * writer, key and replica.
 */
function pendingHintsMax(run: RunRecord): number {
  const { faults, phases } = run.plan;
  if (faults.length === 0) return 0;
  const { deadlineMs, repairMs } = DEFAULT_TIMING;
  const healedMs = Math.max(phases.healMs, run.progress?.kept?.endMs ?? 0);
  const mayBePending = ({ returnUs }: Operation): boolean =>
    Math.max(healedMs, returnUs / 1000 + 2 * deadlineMs) + 2 * repairMs > phases.settleMs;
  const writes = run.history.filter((operation) => operation.kind !== "get" && mayBePending(operation));
  const distinct = new Map(writes.map((write) => [`${write.machine} ${write.key}`, write]));
  return [...distinct.values()].reduce((sum, write) => sum + (othersOf(write, run) ?? 0), 0);
}

/** Whether any node's last ping before `untilUs` went unanswered by a machine that is up. */
function isAnyMissed({ health = [], machines }: RunRecord, untilUs: number): boolean {
  const up = new Map(machines.filter(({ isUp }) => isUp).map((each) => [each.machine, each.incarnation]));
  return health.some(({ machine, incarnation, notes }) => {
    const last = new Map(
      notes.filter(({ atUs }) => atUs <= untilUs).map((note) => [note.peer, note.latencyMs]),
    );
    return (
      up.get(machine) === incarnation &&
      [...last].some(([peer, latencyMs]) => up.has(peer) && latencyMs === null)
    );
  });
}

/**
 * Returns the number of the key's replicas other than the operation's machine, or null if they are unknown.
 */
function othersOf({ key, machine }: Operation, { owners }: RunRecord): number | null {
  return owners(key)?.filter((replica) => replica !== machine).length ?? null;
}
