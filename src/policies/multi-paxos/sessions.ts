/**
 * Client sessions, which make a retried write take effect once, even under a new leader (Ongaro's
 * dissertation, section 6.3).
 *
 * A node makes one write of a key at a time, with ascending sequence numbers. Each record lists the last
 * write of every node, so sessions are replicated, repaired and handed over with their key. They are stored
 * in `changes`, after its first element, with the sequence number as their revision. Most records need no
 * list, because their version and operation number imply the session.
 *
 * A record cannot list every node that ever wrote it. If a write's session may have been dropped, the write
 * is not repeated, and its client is told that the outcome is unknown.
 */
import { lastChange } from "../../base/record-changes.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { Version } from "../../base/version.ts";
import type { Command } from "./commands.ts";
import { startOf } from "./terms.ts";

/**
 * Each operation gets this many sequence numbers. The gaps are for operations, such as loads, that write
 * after later operations have written.
 */
const SEQUENCES_PER_OPERATION = 64;
/** A record with more sessions than this drops the sessions of nodes that have left the cluster. */
const SESSIONS_KEPT = 16;
/**
 * The node name of a marker at the end of the session list, which replaces all dropped sessions. Its counter
 * is the log position of the newest dropped session.
 */
const DROPPED = "";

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

function sessionsOf(record: CacheRecord): readonly Version[] {
  const last = lastChange(record);
  const listed = record.changes?.slice(1) ?? [];
  return listed[0]?.node === last.node
    ? listed
    : [session(last, record.operation * SEQUENCES_PER_OPERATION), ...listed];
}

export class Sessions {
  private readonly isKnown: (node: string) => boolean;
  /**
   * For each incarnation of a node that has left, the highest sequence number that this leader has dropped.
   */
  private readonly dropped = new Map<string, number>();

  constructor(isKnown: (node: string) => boolean) {
    this.isKnown = isKnown;
  }

  /**
   * Looks up a write in the record's sessions. Returns its log position if it was applied, `outdated` if its
   * node has made a later write, `unknown` if its session may have been dropped, and null if it is new.
   */
  positionOf(command: Command, record: CacheRecord | null): number | "outdated" | "unknown" | null {
    const { node, incarnation, sequence } = command;
    if (record === null) return null;
    if (record.changes === undefined && record.operation * SEQUENCES_PER_OPERATION < sequence) return null;
    const sessions = sessionsOf(record);
    const own = sessions.find((each) => each.node === node);
    if (own?.incarnation !== incarnation) return this.mayBeDropped(command, sessions) ? "unknown" : null;
    const last = sequenceOf(own);
    if (last < sequence) return null;
    return last === sequence ? own.counter : "outdated";
  }

  /** Builds the `changes` field for the record that a write produces. */
  changesAfter(
    before: CacheRecord | null,
    change: Version,
    { node, sequence, operation }: Command,
  ): readonly Version[] | undefined {
    const hasOthers = before !== null && (before.changes !== undefined || before.version.node !== node);
    const sessions = hasOthers ? this.keep(sessionsOf(before).filter((each) => each.node !== node)) : [];
    if (sequence !== operation * SEQUENCES_PER_OPERATION) sessions.unshift(session(change, sequence));
    return sessions.length === 0 && change.revision === undefined ? undefined : [change, ...sessions];
  }

  /**
   * Whether the command's session may have been dropped. A command that was sent only in this term can only
   * have been executed by this leader, which remembers what it has dropped.
   */
  private mayBeDropped(command: Command, sessions: readonly Version[]): boolean {
    const last = sessions.at(-1);
    if (last?.node !== DROPPED) return false;
    if (command.firstTerm !== undefined && last.counter > startOf(command.firstTerm)) return true;
    return command.sequence <= (this.dropped.get(nameOf(command)) ?? -1);
  }

  private keep(sessions: Version[]): Version[] {
    if (sessions.length <= SESSIONS_KEPT) return sessions;
    const kept = sessions.slice(0, SESSIONS_KEPT);
    let counter = 0;
    for (const each of sessions.slice(SESSIONS_KEPT)) {
      if (this.isKnown(each.node)) kept.push(each);
      else {
        counter = Math.max(counter, each.counter);
        this.dropped.set(nameOf(each), Math.max(sequenceOf(each), this.dropped.get(nameOf(each)) ?? 0));
      }
    }
    if (counter > 0) kept.push(session({ counter, node: DROPPED, incarnation: 1 }, 0));
    return kept;
  }
}

function sequenceOf({ revision }: Version): number {
  return revision?.number ?? 0;
}

function nameOf({ node, incarnation }: Pick<Version, "node" | "incarnation">): string {
  return `${incarnation} ${node}`;
}
