/**
 * A leader's appends: what arrives in one turn of the event loop is one batch, several batches are in flight, and they commit in order.
 * An empty batch is the heartbeat that confirms the leadership for reads.
 */
import type { CacheRecord } from "../../base/record.ts";
import { BATCH_CHARACTERS, charactersOf } from "./commands.ts";
import { type Answer, type Body, type GroupKit, Round } from "./round.ts";

export interface AppendsOwner {
  readonly header: () => Body;
  /** Calls back if this node has stored them. */
  readonly keep: (records: readonly CacheRecord[], done: () => void) => void;
  readonly onAnswer: (from: string, answer: Answer) => void;
  readonly onCommit: (records: readonly CacheRecord[], round: Round) => void;
}

interface Batch {
  readonly records: CacheRecord[];
  readonly waiting: (() => void)[];
  readonly beganMs: number;
  characters: number;
  /** It has the entries of an ordered batch of commands. */
  isOrdered: boolean;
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

  constructor(group: GroupKit, owner: AppendsOwner) {
    this.group = group;
    this.owner = owner;
  }

  /** Calls back when a batch that is sent after this call has committed, and all before it. */
  add(record: CacheRecord | null, done: () => void): void {
    const batch = this.withRoom(this.isKeepingTogether ? -Infinity : 1);
    batch.waiting.push(done);
    if (record === null) return;
    batch.records.push(record);
    batch.characters += charactersOf(record);
  }

  /** Puts all that `add` is given meanwhile into one batch, which every replica stores whole or not at all. */
  keepTogether(characters: number, add: () => void): void {
    this.withRoom(characters).isOrdered = this.group.replicas.nodes.length > 1;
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
    const batch: Batch = { records: [], waiting: [], beganMs, characters: 0, isOrdered: false };
    this.unsent.push(batch);
    this.schedule();
    return batch;
  }

  private schedule(): void {
    if (this.isScheduled || this.unsent.length === 0) return;
    const { timers, parameters } = this.group.kit;
    this.isScheduled = true;
    timers.soon(() => {
      this.isScheduled = false;
      while (!this.isClosed && this.unsent.length > 0 && this.sent.length < (parameters["window"] ?? 1))
        this.send(this.unsent.shift() as Batch);
    });
  }

  private send(batch: Batch): void {
    const { group, owner } = this;
    const { records } = batch;
    const keep = (): void => owner.keep(records, () => round.agree());
    // If only a deposed leader had an ordered batch, anti-entropy would spread it one key at a time.
    let waitsForFollower = batch.isOrdered && records.length > 0;
    const round: Round = new Round(
      group,
      { kind: "append", key: group.key, body: owner.header(), records },
      (from, answer) => {
        if (this.isClosed) return;
        owner.onAnswer(from, answer);
        if (waitsForFollower && answer.body["ok"] === true) {
          waitsForFollower = false;
          keep();
        }
        this.commit();
      },
    );
    this.sent.push({ batch, round });
    round.send();
    if (records.length === 0) round.agree();
    else if (!waitsForFollower) keep();
  }

  private commit(): void {
    for (let first = this.sent[0]; first?.round.isAgreed === true; first = this.sent[0]) {
      this.sent.shift();
      this.committed?.close();
      this.committed = first.round;
      this.owner.onCommit(first.batch.records, first.round);
      for (const done of first.batch.waiting) done();
    }
    this.schedule();
  }
}
