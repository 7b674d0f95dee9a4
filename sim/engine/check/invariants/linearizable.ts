import { countingReads } from "../decisive-reads.ts";
import type { Operation } from "../../contract/history.ts";
import type { Invariant } from "../../contract/invariant.ts";
import { expiryAllowanceUs } from "../operation-times.ts";
import { breakTies } from "../register/break-ties.ts";
import { findRegisterConflict, type MissMode } from "../register/register-check.ts";
import type { RegisterOperation } from "../register/register-operation.ts";
import type { MissConflict } from "../register/register-misses.ts";
import { hasForwardZone } from "../register/register-zones.ts";
import type { Cluster, RegisterConflict } from "../register/cluster.ts";
import { touchesOfNothing } from "../register/touches-of-nothing.ts";
import { time } from "../../text/time-text.ts";
import { listed, named, placed, quoted } from "../wording.ts";
import { defineInvariant, checkKeys, type Counterexample } from "../counterexample.ts";

export interface LinearizableOptions {
  /** How gets that return no value are judged. Default: `strict`. */
  readonly misses?: MissMode;
}

/**
 * Every key behaves as one register that holds a value or nothing: each operation can be given one moment
 * between its call and its end so that every get returns what the key held at its moment.
 *
 * - A failed write did not happen, so reading its value is a violation.
 * - An indeterminate write happened at any time after its call, or never.
 * - A delete writes a unique tombstone, so a deleted value that comes back is detected.
 * - A hit of a value that should have expired is not judged here, but by `no-expired-hit`.
 * - A call in the microsecond of a response follows it if `tieRanks` says so. Otherwise the two are
 *   concurrent.
 * - If the plan lets clocks differ, a value may expire early by twice the allowed skew.
 *
 * Exact for hits; for misses see register-misses.ts. Never a false alarm. At most one violation per key: the
 * first broken condition in the order thin air, read before write, two values at once, value came back, miss.
 */
export function createLinearizable({ misses = "strict" }: LinearizableOptions = {}): Invariant {
  return defineInvariant({
    name: "linearizable",
    evidence: countingReads("ofWrittenKey"),
    dependsOnClocks: "indirectly",
    isPrefixClosed: true,
    decidedBy: "history",
    implies: [
      "regular",
      "read-your-writes",
      "monotonic-reads",
      "monotonic-writes",
      "writes-follow-reads",
      "no-thin-air",
      "no-resurrection",
    ],
    summary: "Every key behaves as a single register: no stale, lost, resurrected or invented value.",
    check(run) {
      const allowanceUs = expiryAllowanceUs(run);
      const violations = checkKeys(run.history, (operations, key) => {
        const ordered = breakTies(operations, run.tieRanks);
        // `breakTies` moves calls by up to a microsecond, and expiry times move with them. So the second
        // check allows one more microsecond.
        const conflict =
          findRegisterConflict(operations, misses, allowanceUs) ??
          (ordered && findRegisterConflict(ordered, misses, allowanceUs + 1));
        if (conflict === null) return null;
        return "condition" in conflict ? describeZones(key, conflict) : describeMisses(key, conflict);
      });
      return violations.length > 0 ? violations : touchesOfNothing(run.history);
    },
  });
}

export const linearizable: Invariant = createLinearizable();

function describeZones(key: string, { condition, clusters, operations }: RegisterConflict): Counterexample {
  const [first, second] = clusters;
  if (CHAIN_TEXTS[condition] !== undefined) return describeChain(key, CHAIN_TEXTS[condition], operations);
  if (first === undefined) {
    const read = operations.find(({ kind }) => kind === "get");
    if (read === undefined) return describeChain(key, "replaced a value that nobody wrote", operations);
    const failed = operations.find(({ kind }) => kind === "set");
    const origin =
      failed === undefined ? "which nobody wrote" : `though ${placed(failed)} failed to write it`;
    return { summary: `${placed(read)} found ${content(read)} in ${quoted(key)}, ${origin}`, operations };
  }
  if (second === undefined) {
    const read = operations.find(({ kind }) => kind === "get") as Operation;
    const summary =
      `${placed(read)} found ${content(read)} in ${quoted(key)} before ` +
      `${named(first.write)} was called to write it at ${time(first.write.callUs)}`;
    return { summary, operations };
  }
  const notes = [describeZone(first), describeZone(second)];
  if (condition === "two-values-at-once") {
    const summary = `${quoted(key)} would have to hold two values at once: ${span(first)}, and ${span(second)}`;
    return { summary, operations, notes };
  }
  const summary =
    `${content(first.write)} came back in ${quoted(key)}: it was there by ${time(first.earliestEndUs)}, ` +
    `then ${named(second.write)} ${effect(second.write)}, yet ${placed(first.latestCall)} still found it`;
  return { summary, operations, notes };
}

/** Descriptions of conflicts among compare-and-sets; see `compare-and-set.ts`. */
const CHAIN_TEXTS: Readonly<Partial<Record<RegisterConflict["condition"], string>>> = {
  "replaced-twice": "both replaced the same value, but only one of them can have seen it",
  "replaced-in-a-circle": "replaced each other's values in a cycle, so none of them can have been first",
  "replaced-too-early": "cannot all be right: a value was still present after it had been replaced",
};

function describeChain(key: string, what: string, operations: readonly RegisterOperation[]): Counterexample {
  const swaps = operations.filter(({ kind, replaces }) => kind === "set" && replaces !== undefined);
  const notes = swaps.map(
    (swap) => `${named(swap)} replaced ${quoted(swap.replaces ?? "")} by ${content(swap)}.`,
  );
  return { summary: `${listed(swaps.map(placed))} of ${quoted(key)} ${what}`, operations, notes };
}

function describeMisses(key: string, { misses, sources, removed, operations }: MissConflict): Counterexample {
  const notes = removed.map(describeZone);
  const miss = misses[0] as Operation;
  const before = removed[0] as Cluster;
  if (misses.length > 1) {
    const summary =
      `${listed(misses.map(named))} found nothing in ${quoted(key)}, each after a different value was stored, ` +
      `but only ${listed(sources.map(describeRemoval))} could have removed a value`;
    return { summary, operations, notes };
  }
  const isStillRead = before.latestCallUs > miss.returnUs;
  const reason = isStillRead
    ? `${named(before.latestCall)} found it later, at ${time(before.latestCallUs)}`
    : "no delete or expiry could have removed it";
  const summary =
    `${placed(miss)} found nothing in ${quoted(key)}, although ${content(before.write)} was there by ` +
    `${time(before.earliestEndUs)} and ${reason}`;
  return { summary, operations, notes };
}

function content({ value }: Operation): string {
  return value === null ? "nothing" : quoted(value);
}

function effect(write: Operation): string {
  if (write.kind === "set") return `wrote ${content(write)}`;
  return write.kind === "delete" ? "removed it" : "found nothing";
}

function span({ write, earliestEndUs, latestCallUs }: Cluster): string {
  return `${content(write)} from ${time(earliestEndUs)} to ${time(latestCallUs)}`;
}

function describeRemoval(source: Operation): string {
  return source.kind === "delete" ? named(source) : `${named(source)} (by expiring)`;
}

/**
 * Describes the time interval in which the key must have held the value of a `Cluster`, which is a write
 * together with the reads that returned its value.
 */
function describeZone(cluster: Cluster): string {
  const { write, earliestEnd, earliestEndUs, latestCall, latestCallUs } = cluster;
  if (hasForwardZone(cluster)) {
    return (
      `The key would have to hold ${span(cluster)}: from the end of ${named(earliestEnd)} ` +
      `to the call of ${named(latestCall)}.`
    );
  }
  // If the last operation to be called is a read, mention that read instead of the write, because the write
  // may have taken effect before the interval began.
  const event =
    cluster.links === undefined && latestCallUs > write.callUs
      ? `the key would have to hold ${content(write)}, which ${named(latestCall)} read`
      : `${named(write)}, which ${effect(write)}, would have to take effect`;
  if (latestCallUs === earliestEndUs) return `At ${time(latestCallUs)}, ${event}.`;
  const moment =
    earliestEndUs === Number.POSITIVE_INFINITY
      ? `after ${time(latestCallUs)}`
      : `between ${time(latestCallUs)} and ${time(earliestEndUs)}`;
  return `At some moment ${moment}, ${event}.`;
}
