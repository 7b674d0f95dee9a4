/** Executes commands, for one term. Commands that are open when it ends get no result: their nodes repeat them to the next leader. */
import { oldestOf } from "../../base/in-flight.ts";
import { sameChanges, touchOf } from "../../base/record-changes.ts";
import { type CacheRecord, isNewer } from "../../base/record.ts";
import { isLarger } from "../../base/records/record-bytes.ts";
import { BATCH_CHARACTERS, baseOf, charactersOf, type Command, isWrite, type Result } from "./commands.ts";
import { Log, type Resignation } from "./log.ts";
import { type GroupKit, Round } from "./round.ts";
import { Sessions } from "./sessions.ts";
import { startOf, termOf } from "./terms.ts";

export interface Job {
  readonly command: Command;
  /** Ascends with the commands of one node. */
  readonly id: number;
  readonly done: (result: Result) => void;
  /** Its node was still in this term when it sent the command, and is a quorum with the leader. So a read needs no heartbeat. */
  readonly isConfirmed?: boolean | undefined;
  /** What followers have said of their room may be old, so they are asked once more before a write is refused. */
  readonly hasAskedForRoom?: boolean;
}

/** Jobs that wait while their key is fetched from a quorum. */
interface Fetch {
  readonly round: Round;
  readonly jobs: Job[];
}

/** Keeps a remote read-modify-write from starving on a hot key. No guarantee depends on it. */
interface Reservation {
  readonly holder: Job;
  readonly jobs: Job[];
  readonly sinceMs: number;
  untilMs: number;
}

/** Commands are valid in one term only, so the next term may forget them. */
const REFUSED_MAX = 65_536;

export class Leader {
  readonly log: Log;
  private readonly group: GroupKit;
  private readonly resign: (why: Resignation) => void;
  private readonly fetches = new Map<string, Fetch>();
  private readonly reservations = new Map<string, Reservation>();
  /** By node, its last job that got a reservation. Duplicates get none. */
  private readonly reserved = new Map<string, Job>();
  /** The writes of other nodes that found no room. A duplicate must not succeed after the client was told so. */
  private readonly refused = new Set<string>();
  /** By node, the first job of its last ordered batch. */
  private readonly batches = new Map<string, Job>();
  private readonly sessions: Sessions;
  private readonly sinceMs: number;
  /** The last read that has found its record, or write that has become an entry. */
  private placed: Job | null = null;
  private isOver = false;

  constructor(group: GroupKit, term: number, election: Round, resign: Leader["resign"]) {
    const { self, state, clock } = group.kit;
    this.sinceMs = clock.now().monoMs;
    this.group = group;
    this.resign = resign;
    this.log = new Log(group, term, election, resign);
    this.sessions = new Sessions((node) => node === self || state.deref().nodes.has(node));
  }

  /** @param fetched the newest record of a quorum, if that was just asked */
  execute(job: Job, fetched?: CacheRecord | null): void {
    const { log, reservations } = this;
    const { key, kind, node } = job.command;
    if (this.isOver) return;
    const reservation = kind === "read" || reservations.size === 0 ? undefined : reservations.get(key);
    const isHolder = reservation?.holder.command.node === node;
    if (kind !== "release") {
      if (reservation !== undefined && !isHolder) return void reservation.jobs.push(job);
      const held = newerOf(log.latest(key), fetched ?? null);
      if (held !== null && held.version.counter > log.last) return this.resign(termOf(held.version.counter));
      if (fetched === undefined && !log.recovery.isComplete && !log.owns(held)) return this.fetch(job);
      if (isWrite(job.command)) this.write(job, held);
      else this.read(job, held);
    }
    if (isHolder && job.id > reservation.holder.id) this.release(key, reservation);
  }

  /**
   * Executes commands back to back, up to the first one that waits or is refused. `first` gets all results at once. A batch is
   * executed once at most, so its node knows that the commands without a result have not happened.
   */
  executeBatch(first: Job, rest: readonly Pick<Job, "id" | "command">[]): void {
    const { node } = first.command;
    if (this.isOver || !isAfter(first, this.batches.get(node))) return;
    this.batches.set(node, { ...first, done() {} });
    const jobs = [first, ...rest];
    const results: Result[] = [];
    let open = 1;
    const end = (): void => {
      if (--open === 0) first.done({ ...(results[0] as Result), rest: results.slice(1) });
    };
    const executeAll = (): void => {
      let readCharacters = 0;
      for (const [place, { id, command }] of jobs.entries()) {
        const done = (result: Result): void => {
          results[place] = result;
          end();
        };
        open++;
        if (!this.executeAtOnce({ id, command, done, isConfirmed: first.isConfirmed })) break;
        if (command.kind === "read") readCharacters += charactersOf(this.log.latest(command.key));
        // The results must fit into one frame.
        if (readCharacters >= BATCH_CHARACTERS) break;
      }
    };
    const writes = jobs.filter(({ command }) => isWrite(command));
    if (writes.length < 2) executeAll();
    else
      this.log.keepTogether(
        writes.reduce((sum, { command }) => sum + charactersOf(command), 0),
        executeAll,
      );
    end();
  }

  /** Returns whether the command has its place in the order of this term now, and does what it asks for. */
  private executeAtOnce(job: Job): boolean {
    this.placed = null;
    this.execute(job);
    return this.placed === job && !this.isOver;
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
      oldestOf(this.fetches.values(), ({ round }) => round.began.monoMs),
      oldestOf(this.reservations.values(), ({ sinceMs }) => sinceMs),
    );
  }

  tick(nowMs: number): void {
    if (!this.log.isAlive(this.oldestMs(), nowMs)) return this.resign("no-quorum");
    this.log.tick(nowMs);
    for (const { round } of this.fetches.values()) round.tick(nowMs);
    for (const [key, reservation] of this.reservations)
      if (nowMs >= reservation.untilMs) this.release(key, reservation);
  }

  close(): void {
    this.isOver = true;
    this.log.close();
    for (const { round } of this.fetches.values()) round.close();
    this.fetches.clear();
  }

  private read(job: Job, record: CacheRecord | null): void {
    const done = job.command.kind === "read" ? job.done : this.reserve(job);
    const counter = record?.version.counter ?? this.log.last;
    if (job.command.kind === "read") this.placed = job;
    const forgotten = record === null && job.command.kind === "read" ? this.group.kit.store.forgotten() : 0;
    this.settle(job, record, (settled) => done({ outcome: "holds", record: settled, counter, forgotten }));
  }

  /** Calls back when the record is committed, and was the newest one at some time since the job was sent. */
  private settle(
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
    const record = this.entryOf(command, held);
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
      this.placed = job;
      this.append(record, () => done({ outcome: "written", record: null, counter }));
    } else {
      this.log.drain(() => done({ outcome: "full", record: null, counter }));
      if (this.refused.size >= REFUSED_MAX) this.endTerm("used-up");
    }
  }

  /** An earlier leader may have left the refused write at some replica. An entry of this term keeps it from coming back. */
  private fence({ key, base }: Command, held: CacheRecord | null): CacheRecord | null {
    // Nor may a duplicate of it match once this node has evicted the value too, or has got it back.
    const mayMatch = (value: string | null): boolean => held !== null && base === baseOf({ ...held, value });
    if (this.log.owns(held) && !mayMatch(null) && !mayMatch("")) return held;
    const { self, incarnation, ttl } = this.group.kit;
    const version = { counter: this.log.last + 1, node: self, incarnation };
    const record = this.renewed(held ?? { key, version, value: null, expireAtMs: ttl.nowMs(), operation: 0 });
    this.append(record, () => {});
    return record;
  }

  /** The same write as the next entry. */
  private renewed(record: CacheRecord): CacheRecord {
    const { self, incarnation } = this.group.kit;
    return {
      ...record,
      version: { counter: this.log.last + 1, node: self, incarnation },
      changes: sameChanges(record),
    };
  }

  private entryOf(command: Command, held: CacheRecord | null): CacheRecord {
    const { kind, key, value, node, incarnation, operation } = command;
    const { expireAtMs } = command.keepsEnd && held !== null ? held : command;
    if (kind === "expire" && held !== null) return { ...this.renewed(held), value: null, expireAtMs };
    const version = { counter: this.log.last + 1, node, incarnation };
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

  private isBlocked(record: CacheRecord, held: CacheRecord | null): boolean {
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
  private hasRoomFor(record: CacheRecord): boolean {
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

  private fetch(job: Job): void {
    const { fetches, log } = this;
    const { key } = job.command;
    const open = fetches.get(key);
    if (open !== undefined) return void open.jobs.push(job);
    const jobs = [job];
    const round: Round = new Round(
      this.group,
      { kind: "recover", key, body: { term: log.term } },
      (from, answer) => {
        log.hear(from, answer);
        if (!round.isAgreed) return;
        round.close();
        fetches.delete(key);
        const newest = Array.from(round.answers.values(), ({ record }) => record).reduce(newerOf);
        for (const each of jobs) this.execute(each, newest);
      },
    );
    fetches.set(key, { round, jobs });
    round.send();
    round.agree();
  }

  /** Returns the job's `done`, which starts the time of the reservation. */
  private reserve(job: Job): Job["done"] {
    const { clock, timing } = this.group.kit;
    const { key, node } = job.command;
    if (this.reservations.has(key) || !isAfter(job, this.reserved.get(node))) return job.done;
    const reservation: Reservation = {
      holder: job,
      jobs: [],
      sinceMs: clock.now().monoMs,
      untilMs: Infinity,
    };
    this.reserved.set(node, job);
    this.reservations.set(key, reservation);
    this.group.wake();
    return (result) => {
      reservation.untilMs = clock.now().monoMs + timing.retryMs;
      job.done(result);
    };
  }

  private release(key: string, { jobs }: Reservation): void {
    this.reservations.delete(key);
    for (const job of jobs) this.execute(job);
  }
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
