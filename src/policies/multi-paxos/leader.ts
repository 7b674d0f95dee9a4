/** Executes commands, for one term. Commands that are open when it ends get no result: their nodes repeat them to the next leader. */
import { oldestOf } from "../../base/in-flight.ts";
import { LOG_KEY } from "../../base/key-names.ts";
import { sameChanges, touchOf } from "../../base/record-changes.ts";
import { type CacheRecord, isNewer } from "../../base/record.ts";
import { bytesOf, type Content, isLarger } from "../../base/records/record-bytes.ts";
import { isLarge, KEY_BYTES, slowdownOf } from "../transaction.ts";
import {
  BATCH_CHARACTERS,
  baseOf,
  charactersOf,
  type Command,
  hasSession,
  isWrite,
  type Result,
  wireBytesOf,
} from "./commands.ts";
import { lacksDiskSpace, ReadOnlyTerm, rejectForFullDisks, storesValue } from "./full-disks.ts";
import type { Log, Resignation } from "./log.ts";
import type { EntryRoom } from "../../storage/store/room.ts";
import { type GroupKit, Round } from "./round.ts";
import type { Sessions } from "./sessions.ts";
import { startOf, termOf } from "./terms.ts";

/** See `parts.ts`. */
export interface LeaderParts {
  readonly Log: typeof Log;
  readonly Sessions: typeof Sessions;
}

export interface Job {
  readonly command: Command;
  /** Ascends with the commands of one node. */
  readonly id: number;
  readonly done: (result: Result) => void;
  /** Its node was still in this term when it sent the command, and is a quorum with the leader. So a read needs no heartbeat. */
  readonly isConfirmed?: boolean | undefined;
  /** What followers have said of their room may be old, so they are asked once more before a write is refused. */
  readonly hasAskedForRoom?: boolean;
  /** The part whose key was last found reserved. The next search starts there, or releasing n keys would take O(n²). */
  blockedAt?: number;
}

/** What waits while a key is fetched from a quorum. */
interface Fetch {
  readonly round: Round;
  /** When the oldest of the waiting commands began to fetch. */
  sinceMs: number;
  readonly waiting: ((newest: CacheRecord | null) => void)[];
}

/** Keeps a remote read-modify-write from starving on a hot key. No guarantee depends on it. */
interface Reservation {
  readonly holder: Job;
  readonly jobs: Job[];
  readonly sinceMs: number;
  untilMs: number;
}

type Fetched = ReadonlyMap<string, CacheRecord | null>;

/** A transaction has room for so many sessions of each key, and for so many more in all. */
const SESSIONS = { each: 4, more: 1024 };
/** Commands are valid in one term only, so the next term may forget them. */
const REFUSED_MAX = 65_536;
/** In deadlines of an operation: how long a term on full disks lasts at least, unless a deletion needs the next one. */
const FULL_TERM_MIN = 10;
const FETCHED_TOGETHER = 128;

export class Leader {
  readonly log: Log;
  protected readonly group: GroupKit;
  private readonly resign: (why: Resignation) => void;
  private readonly fetches = new Map<string, Fetch>();
  private readonly reservations = new Map<string, Reservation>();
  /** By node, its last job that got a reservation. Duplicates get none. */
  private readonly reserved = new Map<string, Job>();
  /** The writes of other nodes that found no room, and their transactions that were refused. A duplicate must not succeed after the client was told so. */
  private readonly refused = new Set<string>();
  private readonly sessions: Sessions;
  private readonly sinceMs: number;
  /** When the last entry began, while replicas still hold it. */
  private entryMs = Infinity;
  private isOver = false;
  private readOnly: ReadOnlyTerm | null = null;
  private readonly beganOnFullDisks: boolean;

  constructor(group: GroupKit, term: number, election: Round, resign: Leader["resign"], parts: LeaderParts) {
    const { self, state, clock } = group.kit;
    this.sinceMs = clock.now().monoMs;
    this.group = group;
    this.resign = resign;
    this.log = new parts.Log(group, term, election, (why) =>
      why === "disk-full" ? this.becomeReadOnly() : resign(why),
    );
    this.beganOnFullDisks = lacksDiskSpace(group);
    this.sessions = new parts.Sessions((node) => node === self || state.deref().nodes.has(node));
  }

  get isReadOnly(): boolean {
    return this.readOnly !== null;
  }

  /** @param fetched the newest record of a quorum, if that was just asked */
  execute(job: Job, fetched?: CacheRecord | null): void {
    const { log, reservations } = this;
    const { key, kind, node } = job.command;
    if (this.isOver) return;
    if (this.readOnly === null && lacksDiskSpace(this.group) && storesValue(job.command))
      return this.rejectUnlessSpaceReturned(job);
    if (job.command.parts !== undefined) return this.transact(job, job.command.parts);
    const reservation = kind === "read" || reservations.size === 0 ? undefined : reservations.get(key);
    const isHolder = reservation?.holder.command.node === node;
    if (kind !== "release") {
      if (reservation !== undefined && !isHolder) return void reservation.jobs.push(job);
      const held = newerOf(log.latest(key), fetched ?? null);
      if (held !== null && held.version.counter > log.last) return this.resign(termOf(held.version.counter));
      if (fetched === undefined && !log.recovery.isComplete && !log.owns(held))
        return this.fetch(key, this.group.kit.clock.now().monoMs, (newest) => this.execute(job, newest));
      if (this.readOnly !== null && this.needsWrite(job, [held]))
        this.readOnly.postpone(job.command, job.done);
      else if (isWrite(job.command)) this.write(job, held);
      else this.read(job, held);
    }
    if (isHolder && job.id > reservation.holder.id) this.release(key, reservation);
  }

  /**
   * Appends unconditional writes of this node in one pass. The command must never have been sent before, so it cannot be a duplicate.
   * Returns false, and does nothing, if it needs any of the decisions of `execute`.
   */
  appendDirectly({ command, done }: Job): boolean {
    const { log } = this;
    const { store } = this.group.kit;
    const parts = command.parts ?? [command];
    if (this.isOver || this.reservations.size > 0 || !log.isReadyFor(parts.length)) return false;
    let characters = 0;
    for (const part of parts) {
      if (part.kind !== "write" || part.base !== null || !store.fits(part)) return false;
      characters += charactersOf(part);
    }
    if (store.isFull() || (command.parts !== undefined && !this.surelyFits(parts.length, characters)))
      return false;
    const records: CacheRecord[] = [];
    for (const part of parts) {
      const held = log.latest(part.key);
      if (held !== null && (held.version.counter > log.last || (held.changes?.length ?? 0) > SESSIONS.each))
        return false;
      records.push(this.recordOf(part, held, log.last + records.length + 1));
    }
    const counter = log.last + records.length;
    const acknowledge = (): void => done({ outcome: "written", record: null, counter });
    if (command.parts === undefined) this.append(records[0] as CacheRecord, acknowledge);
    else this.appendEntry(records, characters, acknowledge);
    return true;
  }

  /** Appends the records of an entry that an earlier leader may have left unfinished. */
  repeat(records: readonly CacheRecord[]): void {
    if (records.length === 0) return;
    this.entryMs = this.sinceMs;
    this.group.pace.begin("entry", records.length);
    this.log.keepTogether(0, "repeated", () => {
      for (const record of records) this.log.append(this.renewed(record));
    });
  }

  /** Takes over an entry of an earlier term that is known to be finished. The next tick deletes it. */
  adopt(position: number): void {
    this.group.commits.note(position);
    this.entryMs = this.sinceMs;
  }

  /** The record, if it may be served without asking anybody. */
  peek(key: string): CacheRecord | null {
    const { log } = this;
    const held = log.hasLease() ? log.latest(key) : null;
    const isNewest = held !== null && (log.recovery.isComplete || log.owns(held));
    return isNewest && this.group.commits.has(held.version.counter) ? held : null;
  }

  /** When the oldest unfinished work began; Infinity for none. */
  oldestMs(): number {
    return Math.min(
      this.log.oldestMs(),
      this.log.hasOpenEntry() ? Infinity : this.entryMs,
      oldestOf(this.fetches.values(), ({ sinceMs }) => sinceMs),
      oldestOf(this.reservations.values(), ({ sinceMs }) => sinceMs),
    );
  }

  tick(nowMs: number): void {
    if (this.entryMs !== Infinity && !this.log.hasOpenEntry() && !this.isOver) this.clearEntry();
    if (!this.log.isAlive(this.oldestMs(), nowMs)) return this.resign("no-quorum");
    this.log.tick(nowMs);
    this.readOnly?.tick(nowMs);
    for (const { round } of this.fetches.values()) round.tick(nowMs);
    for (const [key, reservation] of this.reservations)
      if (nowMs >= reservation.untilMs) this.release(key, reservation);
  }

  close(): void {
    this.isOver = true;
    this.log.close();
    this.readOnly?.close();
    for (const { round } of this.fetches.values()) round.close();
    this.fetches.clear();
  }

  private rejectUnlessSpaceReturned(job: Job): void {
    const { group, log } = this;
    const decide = (): void =>
      lacksDiskSpace(group) ? rejectForFullDisks(group.kit, job.done) : this.execute(job);
    // A round ends with the fastest follower, and the second gives the others time to report their disks.
    log.drain(() => log.drain(decide));
  }

  /** See `full-disks.ts`. */
  private becomeReadOnly(): void {
    if (this.isOver) return this.resign("unfit");
    if (this.readOnly !== null) return;
    const { log } = this;
    const { self, clock, timing } = this.group.kit;
    log.abandonWrites();
    this.entryMs = Infinity;
    // Their holders may be waiting for an abandoned write.
    for (const reservation of this.reservations.values()) reservation.untilMs = -Infinity;
    this.readOnly = new ReadOnlyTerm(this.group, {
      term: log.term,
      mayElectionHelp: () =>
        !this.beganOnFullDisks || clock.now().monoMs > this.sinceMs + FULL_TERM_MIN * timing.deadlineMs,
      hear: (from, answer) => log.hear(from, answer),
      handOver: (successor) => {
        log.successor = successor;
        this.resign(successor === self ? "used-up" : "unfit");
      },
    });
    this.readOnly.prepareElection();
  }

  /** Reading a record that is not known to be committed takes a write too. */
  private needsWrite({ command }: Job, held: readonly (CacheRecord | null)[]): boolean {
    return (
      isWrite(command) ||
      held.some((record) => record !== null && !this.group.commits.has(record.version.counter))
    );
  }

  private read(job: Job, record: CacheRecord | null): void {
    const done = job.command.kind === "read" ? job.done : this.reserve(job, [job.command]);
    const counter = record?.version.counter ?? this.log.last;
    const forgotten = record === null && job.command.kind === "read" ? this.group.kit.store.forgotten() : 0;
    this.settle(job, record, (settled) => done({ outcome: "holds", record: settled, counter, forgotten }));
  }

  /** Calls back when the record is committed, and was the newest one at some time since the job was sent. */
  protected settle(
    { isConfirmed }: Job,
    record: CacheRecord | null,
    done: (settled: CacheRecord | null) => void,
  ): void {
    const { log, group } = this;
    if (record === null || group.commits.has(record.version.counter)) {
      if (isConfirmed === true) done(record);
      else log.confirm(() => done(record));
    } else if (log.owns(record)) log.drain(() => done(record));
    else {
      // Counting replicas never commits an entry of an earlier term (figure 8 of the Raft paper).
      const again = this.renewed(record);
      this.append(again, () => done(again));
    }
  }

  private write(job: Job, held: CacheRecord | null): void {
    const { command, done } = job;
    const position = command.kind === "expire" ? null : this.sessions.positionOf(command, held);
    if (position === "outdated") return;
    if (position === "unknown") return done({ outcome: "unknown", record: null, counter: this.log.last });
    if (position !== null) {
      this.group.kit.hooks.sometimes("changed-already");
      return this.settle(job, held, () => done({ outcome: "written", record: null, counter: position }));
    }
    if (command.base !== null && command.base !== baseOf(held))
      return this.read(job, this.fence(command, held));
    const record = this.recordOf(command, held);
    const { counter } = record.version;
    const lacksRoom = this.lacksRoomOfItsOwn(record);
    const isInTheWay = lacksRoom && this.log.haveFollowersRoom();
    if (job.hasAskedForRoom !== true && (lacksRoom || this.isBlocked(record, held))) {
      const again = (): void => this.execute({ ...job, hasAskedForRoom: true });
      // A round ends with the fastest follower. If the write needs the slower ones too, they have a second round to be heard.
      return this.log.drain(lacksRoom && !isInTheWay ? () => this.log.drain(again) : again);
    }
    // It uses its reserve, as a full follower does, and then hands over.
    if (isInTheWay && !this.group.kit.store.wants(record)) return this.endTerm("unfit");
    if (this.admits(job, record, held, isInTheWay)) {
      this.append(record, () => done({ outcome: "written", record: null, counter }));
    } else {
      this.log.drain(() => done({ outcome: "full", record: null, counter }));
      if (this.refused.size >= REFUSED_MAX) this.endTerm("used-up");
    }
  }

  /** @param fetched by key, the newest records of a quorum */
  private transact(job: Job, parts: readonly Command[], fetched: Fetched | null = null): void {
    const { log, reservations } = this;
    const { command } = job;
    if (this.isOver) return;
    if (reservations.size > 0 && isWrite(command) && this.waitIfReserved(job, parts)) return;
    const held = parts.map(({ key }) => newerOf(log.latest(key), fetched?.get(key) ?? null));
    const ahead = held.find((record) => record !== null && record.version.counter > log.last);
    if (ahead) return this.resign(termOf(ahead.version.counter));
    if (fetched === null && !log.recovery.isComplete && !held.every((record) => log.owns(record)))
      return this.fetchAll(
        parts.filter((_, place) => !log.owns(held[place] ?? null)),
        (all) => this.transact(job, parts, all),
      );
    if (this.readOnly !== null && (this.needsWrite(job, held) || !log.takesEntries()))
      return this.readOnly.postpone(command, job.done);
    // Each part takes one position at most, and a fence another.
    if (log.last + parts.length + 2 >= startOf(log.term + 1)) return this.endTerm("used-up");
    const keepsKeys = this.decide(job, parts, held);
    for (const { key } of reservations.size > 0 && !keepsKeys ? parts : []) {
      const reservation = reservations.get(key);
      if (reservation?.holder.command.node === command.node && job.id > reservation.holder.id)
        this.release(key, reservation);
    }
  }

  /** Returns whether another node has reserved one of the keys. The job then runs when that key is released. */
  private waitIfReserved(job: Job, parts: readonly Command[]): boolean {
    for (let step = 0; step < parts.length; step++) {
      const place = ((job.blockedAt ?? 0) + step) % parts.length;
      const reservation = this.reservations.get((parts[place] as Command).key);
      if (reservation === undefined || reservation.holder.command.node === job.command.node) continue;
      job.blockedAt = place;
      reservation.jobs.push(job);
      return true;
    }
    return false;
  }

  /** Returns whether its node needs its reservations for one more attempt. */
  private decide(job: Job, parts: readonly Command[], held: readonly (CacheRecord | null)[]): boolean {
    const { log, refused } = this;
    const { command, done } = job;
    const answer = (outcome: Result["outcome"]) => () => done({ outcome, record: null, counter: 0 });
    // All of it has happened or nothing, so one key tells.
    const position = hasSession(command)
      ? this.sessions.positionOf(command, held[parts.findIndex(hasSession)] ?? null)
      : null;
    if (position !== null) {
      // Beside an earlier release, nobody may have finished the entry of an earlier term.
      const isWhole = log.takesEntries() || Number(position) > startOf(log.term);
      if (position === "unknown") log.drain(answer("unknown"));
      else if (position !== "outdated") log.drain(answer(isWhole ? "written" : "declined"));
      return false;
    }
    const isCurrent = parts.every((part, place) => isBasedOn(part, held[place] ?? null));
    if (
      log.takesEntries() &&
      (!isWrite(command) || !isCurrent || (refused.size > 0 && refused.has(nameOf(job))))
    )
      return this.report(job, parts, held);
    const room = log.takesEntries() ? this.roomFor(parts, held) : "small";
    if (room === "enough") this.appendAll(parts, held, answer("written"));
    else if (room === "full" && job.hasAskedForRoom !== true)
      log.drain(() => this.execute({ ...job, hasAskedForRoom: true }));
    else {
      this.refuse(job);
      log.drain(answer(room === "full" ? "full" : "declined"));
    }
    return false;
  }

  private appendAll(
    parts: readonly Command[],
    held: readonly (CacheRecord | null)[],
    done: () => void,
  ): void {
    const { log } = this;
    const characters = parts.reduce((sum, part) => sum + charactersOf(part), 0);
    // What it has read must not be lost while it survives. These go ahead, since the entry has no room for them.
    for (const [place, part] of parts.entries()) if (!isWrite(part)) this.committing(held[place] ?? null);
    const records: CacheRecord[] = [];
    for (const [place, part] of parts.entries())
      if (isWrite(part))
        records.push(this.recordOf(part, held[place] ?? null, log.last + records.length + 1));
    this.appendEntry(records, characters, done);
  }

  private appendEntry(records: readonly CacheRecord[], characters: number, done: () => void): void {
    const { log } = this;
    this.entryMs = this.group.kit.clock.now().monoMs;
    log.keepTogether(characters, "new", () => {
      for (const record of records) log.append(record);
      log.drain(done);
    });
  }

  /** Answers with the records that differ from the bases, when all that it has seen is committed. Returns false if they all fit. */
  private report(job: Job, parts: readonly Command[], held: readonly (CacheRecord | null)[]): boolean {
    const { log, group } = this;
    const differing: [number, CacheRecord | null][] = [];
    let left = job.command.node === group.kit.self ? Infinity : BATCH_CHARACTERS;
    // Its node has checked that a frame holds this much. With small responses, the rounds would grow with the keys, and each has all keys.
    let bytesLeft = isLarge(parts.length) ? KEY_BYTES * parts.length : 0;
    let isWhole = true;
    let isCommitted = !isWrite(job.command);
    if (isWrite(job.command)) this.refuse(job);
    for (const [place, part] of parts.entries()) {
      const record = part.base === null ? null : this.committing(held[place] ?? null);
      isCommitted &&= record === null || group.commits.has(record.version.counter);
      if (isBasedOn(part, record)) continue;
      if (bytesLeft > 0) bytesLeft -= wireBytesOf(record);
      isWhole &&= left > 0 || bytesLeft > 0;
      if (isWhole) differing.push([place, record]);
      left -= charactersOf(record);
    }
    const done = isWrite(job.command) || !isWhole ? this.reserve(job, parts) : job.done;
    const answer = (): void => done({ outcome: "holds", record: null, counter: 0, differing, isWhole });
    if (!isCommitted) log.drain(answer);
    else if (job.isConfirmed === true) answer();
    else log.confirm(answer);
    return !isWhole;
  }

  /** The record, or the same write appended again if it is of an earlier term and may not be committed. */
  private committing(record: CacheRecord | null): CacheRecord | null {
    if (record === null || this.log.owns(record) || this.group.commits.has(record.version.counter))
      return record;
    const again = this.renewed(record);
    this.log.append(again);
    return again;
  }

  /** Neither a duplicate may succeed later, nor an entry that an earlier leader has left at some replica. Any write of this term outdates that. */
  private refuse(job: Job): void {
    if (this.log.last === startOf(this.log.term)) this.clearEntry();
    if (job.command.node !== this.group.kit.self) this.refused.add(nameOf(job));
    if (this.refused.size >= REFUSED_MAX) this.endTerm("used-up");
  }

  private clearEntry(): void {
    this.entryMs = Infinity;
    this.append(this.tombstoneOf(LOG_KEY), () => {});
  }

  private tombstoneOf(key: string): CacheRecord {
    const { self, incarnation, ttl } = this.group.kit;
    const version = { counter: this.log.last + 1, node: self, incarnation };
    return this.renewed({ key, version, value: null, expireAtMs: ttl.nowMs(), operation: 0 });
  }

  /** Whether an entry fits even if all its keys are new, and each character takes three bytes. */
  private surelyFits(keys: number, characters: number): boolean {
    const { log, group } = this;
    const growth = { keys: keys + log.countUnstored(), bytes: 3 * characters };
    return (
      log.takesEntries() && group.kit.store.roomForEntry(growth, { keys, bytes: characters }) === "enough"
    );
  }

  private roomFor(parts: readonly Command[], held: readonly (CacheRecord | null)[]): EntryRoom {
    const growth = { keys: 0, bytes: 0 };
    const entry = { keys: parts.length, bytes: 0 };
    let sessions = 0;
    for (const [place, part] of parts.entries()) {
      const before = held[place] ?? null;
      entry.bytes += charactersOf(part);
      sessions += Math.max(0, (before?.changes?.length ?? 0) - SESSIONS.each);
      if (part.value === null) continue;
      if (this.isBlocked(part, before) || !this.hasRoomFor(part)) return "full";
      if (before === null) growth.keys++;
      growth.bytes += bytesOf(part) - bytesOf(before ?? undefined);
    }
    if (sessions > SESSIONS.more) return "small";
    if (growth.keys > 0) growth.keys += this.log.countUnstored();
    return this.group.kit.store.roomForEntry(growth, entry);
  }

  /** An earlier leader may have left the refused write at some replica. An entry of this term keeps it from coming back. */
  private fence({ key, base }: Command, held: CacheRecord | null): CacheRecord | null {
    // Nor may a duplicate of it match once this node has evicted the value too, or has got it back.
    const mayMatch = (value: string | null): boolean => held !== null && base === baseOf({ ...held, value });
    if (this.log.owns(held) && !mayMatch(null) && !mayMatch("")) return held;
    const record = held === null ? this.tombstoneOf(key) : this.renewed(held);
    this.append(record, () => {});
    return record;
  }

  /** The same write as the next entry. */
  private renewed(record: CacheRecord, counter = this.log.last + 1): CacheRecord {
    const { self, incarnation } = this.group.kit;
    return {
      ...record,
      version: { counter, node: self, incarnation },
      changes: sameChanges(record),
    };
  }

  private recordOf(command: Command, held: CacheRecord | null, counter = this.log.last + 1): CacheRecord {
    const { kind, key, value, node, incarnation, operation } = command;
    const { expireAtMs } = command.keepsEnd && held !== null ? held : command;
    if (kind === "expire" && held !== null)
      return { ...this.renewed(held, counter), value: null, expireAtMs };
    const version = { counter, node, incarnation };
    const change = kind === "touch" && held !== null ? touchOf(held, version) : version;
    const changes = this.sessions.changesAfter(held, change, command);
    return changes === undefined
      ? { key, version, value, expireAtMs, operation }
      : { key, version, value, expireAtMs, operation, changes };
  }

  private admits(job: Job, record: CacheRecord, held: CacheRecord | null, usesReserve: boolean): boolean {
    const { store, self } = this.group.kit;
    const { node, kind } = job.command;
    if (kind === "expire") return true;
    if (this.refused.size > 0 && this.refused.has(nameOf(job))) return false;
    if (
      record.value === null || usesReserve
        ? store.wants(record)
        : !this.isBlocked(record, held) && this.hasRoomFor(record)
    )
      return true;
    if (node !== self) this.refused.add(nameOf(job));
    return false;
  }

  private isBlocked(record: Content, held: CacheRecord | null): boolean {
    if (record.value === null) return false;
    return held === null
      ? this.log.isBlocked("isFull")
      : this.log.isBlocked("isShort") && isLarger(record, held);
  }

  /** Whether this node is full, while the others may not be. Nodes with the same keys fill up together. */
  private lacksRoomOfItsOwn(record: CacheRecord): boolean {
    const { store, membership } = this.group.kit;
    return (
      membership.commonOwners === null && store.isFull() && store.fits(record) && !store.hasRoomFor(record)
    );
  }

  /** Spares the lookup while the store is not full. */
  private hasRoomFor(record: Content): boolean {
    const { store } = this.group.kit;
    return store.isFull() ? store.hasRoomFor(record) : store.fits(record);
  }

  private append(record: CacheRecord, done: () => void): void {
    const { log } = this;
    log.append(record, done);
    const { hooks, clock, timing } = this.group.kit;
    // No real term is used up before its followers have heard of it.
    const skips = hooks.maybe("skip-counters") && clock.now().monoMs - this.sinceMs > timing.retryMsMax;
    if (skips || log.last + 1 === startOf(log.term + 1)) this.endTerm("used-up");
  }

  private endTerm(why: Resignation): void {
    this.isOver = true;
    this.log.drain(() => this.resign(why));
  }

  /**
   * Each key takes a round of its own, and thousands at once would keep the recovery from finishing. So a large transaction fetches a
   * few keys at a time, and only until the store has everything.
   */
  private fetchAll(parts: readonly Command[], done: (fetched: Fetched) => void): void {
    const fetched = new Map<string, CacheRecord | null>();
    const sinceMs = this.group.kit.clock.now().monoMs;
    const count = isLarge(parts.length) ? FETCHED_TOGETHER : parts.length;
    const fetchFrom = (first: number): void => {
      if (first >= parts.length || this.log.recovery.isComplete) return done(fetched);
      if (this.isOver) return;
      const some = parts.slice(first, first + count);
      let open = some.length;
      for (const { key } of some) {
        this.fetch(key, sinceMs, (newest) => {
          fetched.set(key, newest);
          if (--open === 0) fetchFrom(first + count);
        });
      }
    };
    fetchFrom(0);
  }

  private fetch(key: string, sinceMs: number, done: Fetch["waiting"][number]): void {
    const { fetches, log } = this;
    const open = fetches.get(key);
    if (open !== undefined) {
      open.sinceMs = Math.min(open.sinceMs, sinceMs);
      return void open.waiting.push(done);
    }
    const waiting = [done];
    const round: Round = new Round(
      this.group,
      { kind: "recover", key, body: { term: log.term } },
      (from, answer) => {
        log.hear(from, answer);
        if (!round.isAgreed) return;
        round.close();
        fetches.delete(key);
        const newest = Array.from(round.answers.values(), ({ record }) => record).reduce(newerOf);
        for (const each of waiting) each(newest);
      },
    );
    fetches.set(key, { round, waiting, sinceMs });
    round.send();
    round.agree();
  }

  /** Returns the job's `done`, which starts the time of the reservations. */
  private reserve(job: Job, parts: readonly Command[]): Job["done"] {
    const { clock, timing } = this.group.kit;
    const { node } = job.command;
    const free = parts.filter(({ key }) => !this.reservations.has(key));
    if (free.length === 0 || !isAfter(job, this.reserved.get(node))) return job.done;
    const sinceMs = clock.now().monoMs;
    const made = free.map(({ key }) => {
      const reservation: Reservation = { holder: job, jobs: [], sinceMs, untilMs: Infinity };
      this.reservations.set(key, reservation);
      return reservation;
    });
    this.reserved.set(node, job);
    this.group.wake();
    return (result) => {
      const untilMs = clock.now().monoMs + timing.retryMs * slowdownOf(parts.length);
      for (const reservation of made) reservation.untilMs = untilMs;
      job.done(result);
    };
  }

  private release(key: string, { jobs }: Reservation): void {
    this.reservations.delete(key);
    for (const job of jobs) this.execute(job);
  }
}

function isBasedOn({ base }: Command, record: CacheRecord | null): boolean {
  return base === null || base === baseOf(record);
}

function nameOf({ id, command }: Job): string {
  return `${id} ${command.incarnation} ${command.node}`;
}

function isAfter(job: Job, other: Job | undefined): boolean {
  return other?.command.incarnation !== job.command.incarnation || job.id > other.id;
}

function newerOf(one: CacheRecord | null, other: CacheRecord | null): CacheRecord | null {
  return one === null || (other !== null && isNewer(other, one)) ? other : one;
}
