/**
 * Client sessions, by which a repeated write happens once, also under a new leader (Ongaro's dissertation, section 6.3).
 *
 * A node makes one write of a key at a time, with ascending sequence numbers. Each record lists the last write of every node, so
 * sessions are replicated, repaired and handed over with their key. They follow the first of the record's `changes`, with the
 * sequence number as their revision. The usual record lists nothing: its version and its operation say the same.
 */
import { lastChange } from "../../base/record-changes.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { Version } from "../../base/version.ts";
import type { Command } from "./commands.ts";

/** Leaves numbers for operations that write after later ones have, as loads do. */
const SEQUENCES_PER_OPERATION = 64;
/** Beyond so many sessions, a record drops those of nodes that have left. */
const SESSIONS_KEPT = 16;

export function sequenceAfter(last: number, operation: number): number {
  return Math.max(last + 1, operation * SEQUENCES_PER_OPERATION);
}

function session({ counter, node, incarnation }: Version, sequence: number): Version {
  return {
    counter,
    node,
    incarnation,
    revision: { number: Math.max(1, sequence), node: "", incarnation: 1 },
  };
}

/** The newest first. */
function sessionsOf(record: CacheRecord): readonly Version[] {
  const last = lastChange(record);
  const listed = record.changes?.slice(1) ?? [];
  return listed[0]?.node === last.node
    ? listed
    : [session(last, record.operation * SEQUENCES_PER_OPERATION), ...listed];
}

/** The position at which the write has happened; `outdated` if its node has made a later one; otherwise null. */
export function positionOf(
  { node, incarnation, sequence }: Command,
  record: CacheRecord | null,
): number | "outdated" | null {
  if (record?.changes === undefined && (record?.operation ?? 0) * SEQUENCES_PER_OPERATION < sequence)
    return null;
  const own = record === null ? undefined : sessionsOf(record).find((each) => each.node === node);
  const last = own?.revision?.number ?? 0;
  if (own?.incarnation !== incarnation || last < sequence) return null;
  return last === sequence ? own.counter : "outdated";
}

/** The `changes` of the record that a write makes. */
export function changesAfter(
  before: CacheRecord | null,
  change: Version,
  { node, sequence, operation }: Command,
  isKnown: (node: string) => boolean,
): readonly Version[] | undefined {
  const hasOthers = before !== null && (before.changes !== undefined || before.version.node !== node);
  const sessions = hasOthers
    ? sessionsOf(before).filter(
        (each, place) => each.node !== node && (place < SESSIONS_KEPT || isKnown(each.node)),
      )
    : [];
  if (sequence !== operation * SEQUENCES_PER_OPERATION) sessions.unshift(session(change, sequence));
  return sessions.length === 0 && change.revision === undefined ? undefined : [change, ...sessions];
}
