/**
 * A leader's appends: what arrives in one turn of the event loop is one batch, several batches are in flight, and they commit in order.
 * An empty batch is the heartbeat that confirms the leadership for reads.
 *
 * A batch with a transaction is in flight alone, and takes two rounds: first as one entry of the log, then as records. See `entries.ts`.
 */
import type { CacheRecord } from "../../base/record.ts";
import { isLarge } from "../transaction.ts";
import { BATCH_CHARACTERS, charactersOf } from "./commands.ts";
import { entryOf } from "./entries.ts";
import { type RoundReply, type Body, failInvariant, type GroupKit, Round } from "./round.ts";

export interface AppendsOwner {
  readonly header: () => Body;
  /** Calls back if this node has stored them. */
  readonly keep: (records: readonly CacheRecord[], done: () => void) => void;
  readonly onAnswer: (from: string, answer: RoundReply) => void;
  readonly onCommit: (records: readonly CacheRecord[], round: Round) => void;
}

interface Batch {
  readonly records: CacheRecord[];
  readonly waiting: (() => void)[];
  readonly beganMs: number;
  characters: number;
  /** Whether it is an entry of the log, and how far that has come. */
  entry: "none" | "new" | "repeated" | "committed";
}

export class Appends {
  private readonly group: GroupKit;
  private readonly owner: AppendsOwner;
  private readonly unsent: Batch[] = [];
  private readonly sent: { readonly batch: Batch; readonly round: Round }[] = [];
  /** Stays open until the next commit or tick, so that slower followers are heard too. */
  private committed: Round | null = null;
  private isScheduled = false;
  private isKeepingTogether = false;
  private isClosed = false;
  /** How many of the uncommitted batches are entries. */
  entries = 0;

  constructor(group: GroupKit, owner: AppendsOwner) {
    this.group = group;
    this.owner = owner;
  }

  /** Calls back when a batch that is sent after this call has committed, and all before it. */
  add(record: CacheRecord | null, done: (() => void) | null): void {
    const characters = record === null ? 0 : charactersOf(record);
    // An entry may take twice the bytes of its records, so none may overfill it.
    const needed = this.unsent.at(-1)?.entry === "none" ? 1 : characters;
    const batch = this.withRoom(this.isKeepingTogether ? -Infinity : needed);
    if (done !== null) batch.waiting.push(done);
    if (record === null) return;
    batch.records.push(record);
    batch.characters += characters;
  }

  /** Puts all that `add` is given meanwhile into one entry, which takes effect whole or not at all. */
  keepTogether(characters: number, entry: "new" | "repeated", add: () => void): void {
    const batch = this.withRoom(characters);
    if (batch.entry === "none") {
      batch.entry = entry;
      this.entries++;
    }
    this.isKeepingTogether = true;
    try {
      add();
    } finally {
      this.isKeepingTogether = false;
    }
  }

  /** When the oldest uncommitted batch began; Infinity for none. */
  oldestMs(): number {
    return (this.sent[0]?.batch ?? this.unsent[0])?.beganMs ?? Infinity;
  }

  tick(nowMs: number): void {
    this.committed?.close();
    this.committed = null;
    for (const { round } of this.sent) round.tick(nowMs);
  }

  close(): void {
    this.isClosed = true;
    this.committed?.close();
    this.unsent.length = 0;
    for (const { round } of this.sent.splice(0)) round.close();
  }

  private withRoom(characters: number): Batch {
    const last = this.unsent.at(-1);
    if (last !== undefined && last.characters + characters <= BATCH_CHARACTERS) return last;
    const beganMs = this.group.kit.clock.now().monoMs;
    const batch: Batch = { records: [], waiting: [], beganMs, characters: 0, entry: "none" };
    this.unsent.push(batch);
    this.schedule();
    return batch;
  }

  private schedule(): void {
    if (this.isScheduled || this.unsent.length === 0) return;
    const { timers } = this.group.kit;
    this.isScheduled = true;
    timers.soon(() => {
      this.isScheduled = false;
      while (!this.isClosed && this.maySend()) this.send(this.unsent.shift() as Batch);
    });
  }

  private maySend(): boolean {
    const [next, first] = [this.unsent[0], this.sent[0]?.batch];
    if (next === undefined || first === undefined) return next !== undefined;
    const window = this.group.kit.parameters["window"] ?? 1;
    return next.entry === "none" && first.entry === "none" && this.sent.length < window;
  }

  private send(batch: Batch): void {
    const { group, owner } = this;
    const { entry } = batch;
    const ahead = this.sent[0]?.batch;
    if (ahead !== undefined && (entry !== "none" || ahead.entry !== "none"))
      return failInvariant(group, "a transaction is in flight together with another batch");
    const records = isUnlogged(entry) ? [entryOf(group.kit, batch.records, entry)] : batch.records;
    const keys = batch.records.length;
    const body = isLarge(keys) ? { ...owner.header(), keys } : owner.header();
    group.pace.begin("entry", keys);
    const round: Round = new Round(
      group,
      { kind: "append", key: group.key, body, records },
      (from, answer) => {
        if (this.isClosed) return;
        owner.onAnswer(from, answer);
        this.commit();
      },
    );
    this.sent.push({ batch, round });
    round.send();
    if (records.length === 0) round.agree();
    else owner.keep(records, () => round.agree());
  }

  private commit(): void {
    for (let first = this.sent[0]; first?.round.isAgreed === true; first = this.sent[0]) {
      if (this.isClosed)
        return failInvariant(this.group, "it commits a batch after it has stopped writing in that term");
      this.sent.shift();
      this.committed?.close();
      this.committed = first.round;
      if (isUnlogged(first.batch.entry)) {
        first.batch.entry = "committed";
        return this.send(first.batch);
      }
      if (first.batch.entry === "committed") {
        this.entries--;
        this.group.pace.end("entry");
      }
      this.owner.onCommit(first.batch.records, first.round);
      // The round stays open for a while, and must not keep the commands alive.
      for (const done of first.batch.waiting.splice(0)) done();
    }
    this.schedule();
  }
}

function isUnlogged(entry: Batch["entry"]): entry is "new" | "repeated" {
  return entry === "new" || entry === "repeated";
}
