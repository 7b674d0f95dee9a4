/**
 * The writes of one term, at its leader. Each is the whole new record of a key, and replicas put it into their stores when it arrives.
 * So the store is the compacted log, and only records on their way to it are kept here.
 */
import { BriefMap } from "../../base/brief-map.ts";
import { IN_FLIGHT } from "../../base/in-flight.ts";
import type { CacheRecord } from "../../base/record.ts";
import { isLarge } from "../transaction.ts";
import { Appends, type AppendsOwner } from "./appends.ts";
import { hasLog } from "./entries.ts";
import { isDiskFull, lacksDiskSpace } from "./full-disks.ts";
import { Recovery } from "./recovery.ts";
import {
  type RoundReply,
  type Body,
  failInvariant,
  type GroupKit,
  isQuorum,
  isThere,
  type Round,
} from "./round.ts";
import { isTerm, startOf } from "./terms.ts";

/** Why a leader steps down: it has heard of that term, cannot reach a quorum, cannot store entries, or has used up its term. */
export type Resignation = number | "no-quorum" | "unfit" | "used-up";

/** A leader trusts this share of a lease. That is safe while the rate of each clock is wrong by 10 % at most. */
const LEASE_SHARE = 0.8;
/** In units of `retryMs`. */
const SILENCE_MAX = 4;

export class Log {
  readonly term: number;
  readonly recovery: Recovery;
  /** The position of the last entry. */
  last: number;
  /** The follower that has answered last. */
  successor: string | null = null;
  private committed: number;
  private readonly group: GroupKit;
  private readonly resign: (why: Resignation | "disk-full") => void;
  private readonly writes: Appends;
  /** Apart from writes, so that reads wait for no disk. */
  private readonly heartbeats: Appends;
  private readonly unstored = new BriefMap<string, CacheRecord>();
  /** The last position of each batch that was sent, and that this node has not stored. */
  private readonly unstoredBatches: number[] = [];
  private isAbandoned = false;
  private readonly heard = new Set<string>();
  private readonly unpaced = new Set<string>();
  /** Of those that are full. */
  private readonly reports = new Map<string, Body>();
  private readonly silenceMsMax: number;
  private heardMs = -Infinity;
  /** When the last large entry committed. */
  private largeCommitMs = -Infinity;
  private leasedMs = -Infinity;
  private leasedWallMs = -Infinity;

  constructor(group: GroupKit, term: number, election: Round, resign: Log["resign"]) {
    const { clock, timing } = group.kit;
    this.group = group;
    this.term = term;
    this.resign = resign;
    this.last = this.committed = startOf(term);
    this.recovery = new Recovery(group);
    this.silenceMsMax = SILENCE_MAX * timing.retryMs + 2 * (clock.now().monoMs - election.began.monoMs);
    const owner: AppendsOwner = {
      header: () => ({ term, commit: this.committed, log: this.takesEntries(), pace: this.isPaced() }),
      keep: (records, done) => this.keep(records, done),
      onAnswer: (from, answer) => this.hear(from, answer),
      onCommit: (records, round) => this.commit(records, round),
    };
    this.writes = new Appends(group, owner);
    this.heartbeats = new Appends(group, owner);
  }

  /** The newest record that this node has of the key, committed or not. */
  latest(key: string): CacheRecord | null {
    return this.unstored.get(key) ?? this.group.kit.store.get(key) ?? null;
  }

  /** Whether the store has the newest record of the key. */
  hasStored(key: string): boolean {
    return this.recovery.isComplete && !this.unstored.has(key);
  }

  /** How many keys have a record that the store does not have yet. */
  countUnstored(): number {
    return this.unstored.size;
  }

  /** A replica of an earlier release could become the leader, and would not finish an entry. */
  takesEntries(): boolean {
    const { kit, withoutLog, growth, replicas } = this.group;
    return (
      hasLog(kit) &&
      !growth.isImminent() &&
      (withoutLog.size === 0 || !replicas.nodes.some((node) => withoutLog.has(node)))
    );
  }

  /** Whether recovery is complete, no follower is full, and the term has positions for so many records. */
  isReadyFor(count: number): boolean {
    return (
      this.recovery.isComplete &&
      this.reports.size === 0 &&
      !this.isAbandoned &&
      !lacksDiskSpace(this.group) &&
      this.last + count + 2 < startOf(this.term + 1)
    );
  }

  /** False if a follower runs a release without `pace.ts`, and so would replace a leader that works on a large transaction. */
  isPaced(): boolean {
    return this.unpaced.size === 0;
  }

  hasOpenEntry(): boolean {
    return this.writes.entries > 0;
  }

  isStored(): boolean {
    return this.unstored.size === 0 && !this.isAbandoned;
  }

  /** Whether it is an entry of this term. */
  owns(record: CacheRecord | null): boolean {
    return record !== null && record.version.counter > startOf(this.term);
  }

  append(record: CacheRecord, done: (() => void) | null = null): void {
    const { store, isDurable } = this.group.kit;
    const { counter } = record.version;
    // A peer's record can drive a group into terms whose positions are not exact.
    if ((counter > this.last + 1 || !this.owns(record)) && isTerm(this.term))
      return failInvariant(
        this.group,
        `it appends position ${counter} after ${this.last} in term ${this.term}`,
      );
    this.last = counter;
    this.unstored.set(record.key, record);
    // Near the limits, the next write must see what room this one has taken.
    if (!isDurable && !this.hasOpenEntry() && store.freeShare() < 0.5) store.apply(record);
    this.writes.add(record, done);
  }

  /** See `Appends.keepTogether`. */
  keepTogether(characters: number, entry: "new" | "repeated", append: () => void): void {
    this.writes.keepTogether(characters, entry, append);
  }

  /** Calls back when all entries so far have committed. */
  drain(done: () => void): void {
    this.writes.add(null, done);
  }

  /** Calls back when it is certain that this node was still the leader at the time of the call (ReadIndex). */
  confirm(done: () => void): void {
    if (this.hasLease()) done();
    else this.heartbeats.add(null, done);
  }

  /** Renews it when half of it is used. */
  hasLease(): boolean {
    const { kit, leaseMs, replicas } = this.group;
    if (replicas.nodes.length === 1) return true;
    if (leaseMs === 0) return false;
    const { monoMs, wallMs } = kit.clock.now();
    // The monotonic clock may stop while the machine sleeps.
    const used = Math.max(monoMs - this.leasedMs, wallMs - this.leasedWallMs) / (LEASE_SHARE * leaseMs);
    if (used > 0.5) this.beat();
    return used < 1;
  }

  /** Whether too many followers have said last that they have no room: for a new key, or for a larger value. */
  isBlocked(lack: "isFull" | "isShort"): boolean {
    const { reports } = this;
    return reports.size > 0 && !isQuorum(this.group.replicas, (node) => reports.get(node)?.[lack] !== true);
  }

  /** Whether the followers that have said last that they have room are a quorum by themselves. */
  haveFollowersRoom(): boolean {
    const { replicas, kit } = this.group;
    return isQuorum(
      replicas,
      (node) => this.heard.has(node) && !this.reports.has(node) && isThere(kit, node),
    );
  }

  hear(from: string, { body }: RoundReply): void {
    const { self, clock } = this.group.kit;
    const { ok, term, isFull } = body;
    if (from === self) return;
    if (isTerm(term)) return this.resign(term);
    this.heardMs = clock.now().monoMs;
    this.heard.add(from);
    if (ok === true) this.successor = from;
    if (body["log"] === true) this.group.withoutLog.delete(from);
    else this.group.withoutLog.add(from);
    if (body["pace"] === true) this.unpaced.delete(from);
    else this.unpaced.add(from);
    if (isFull === true) this.reports.set(from, body);
    else this.reports.delete(from);
    if (body["isDiskFull"] === true) this.group.fullDisks.add(from);
    else this.group.fullDisks.delete(from);
    if (ok === false && lacksDiskSpace(this.group)) this.resign("disk-full");
  }

  /** Nothing more commits in this term. As after a crash of the leader, a later term may or may not find the uncommitted writes. */
  abandonWrites(): void {
    this.isAbandoned = true;
    this.writes.close();
    // Followers can commit a write without this node, whose store then has an outdated record.
    if (this.unstoredBatches.some((position) => position <= this.committed)) return;
    for (const { key } of this.unstored.values()) this.unstored.delete(key);
  }

  oldestMs(): number {
    return Math.min(this.writes.oldestMs(), this.heartbeats.oldestMs());
  }

  /** CheckQuorum: whether what has waited since then is still worth waiting for. */
  isAlive(sinceMs: number, nowMs: number): boolean {
    const { kit, replicas } = this.group;
    const { deadlineMs, graceMs } = kit.timing;
    if (nowMs - sinceMs > graceMs * IN_FLIGHT.operation) return false;
    if (replicas.nodes.length === 1) return true;
    const slowdown = this.group.pace.slowdown();
    return (
      nowMs - Math.max(sinceMs, this.heardMs) < slowdown * this.silenceMsMax &&
      // The time that work has spent behind a large entry is no sign of a missing quorum.
      nowMs - Math.max(sinceMs, this.largeCommitMs) < slowdown * (this.silenceMsMax + deadlineMs)
    );
  }

  tick(nowMs: number): void {
    // Followers whose disks are slow still answer heartbeats.
    if (nowMs - Math.max(this.writes.oldestMs(), this.heardMs) > this.silenceMsMax / 2) this.beat();
    this.writes.tick(nowMs);
    this.heartbeats.tick(nowMs);
  }

  close(): void {
    this.writes.close();
    this.heartbeats.close();
    this.recovery.close();
  }

  private beat(): void {
    if (this.heartbeats.oldestMs() === Infinity) this.heartbeats.add(null, () => {});
  }

  protected keep(records: readonly CacheRecord[], done: () => void): void {
    const { unstored, unstoredBatches } = this;
    const position = (records.at(-1) as CacheRecord).version.counter;
    unstoredBatches.push(position);
    this.group.kit.keepAll(records, (isWhole) => {
      if (!isWhole) return this.resign(isDiskFull(this.group.kit) ? "disk-full" : "unfit");
      unstoredBatches.splice(unstoredBatches.indexOf(position), 1);
      for (const record of records) if (unstored.get(record.key) === record) unstored.delete(record.key);
      if (!this.group.growth.refuses(records)) done();
    });
  }

  private commit(records: readonly CacheRecord[], { answers, began }: Round): void {
    const { commits, kit } = this.group;
    const { witness } = kit.hooks;
    const position = records.at(-1)?.version.counter ?? this.committed;
    if (position < startOf(this.term))
      return failInvariant(this.group, `it commits position ${position} of a term before ${this.term}`);
    this.committed = position;
    commits.note(this.committed);
    if (isLarge(records.length)) this.largeCommitMs = kit.clock.now().monoMs;
    if (witness !== undefined) for (const record of records) witness.confirmed(record);
    if (began.monoMs > this.leasedMs) ({ monoMs: this.leasedMs, wallMs: this.leasedWallMs } = began);
    this.recovery.advance(answers);
  }
}
