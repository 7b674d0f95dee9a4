/**
 * Keeps sums over all records up to date, such as Merkle trees. When they must be computed anew, as after a change of members, that
 * takes short steps in the order of the hashes. Meanwhile changes behind the cursor are added, and those ahead of it wait for it.
 */
import type { Atom } from "@phyxius/atom";
import { hashText } from "../../base/hash.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { RecordMap } from "../../base/records/record-map.ts";
import { type CacheState, recordsOf } from "../../base/state.ts";
import type { Steps } from "../../base/steps.ts";

export interface Sums {
  /** A record takes the place of another one. Either may be missing. @param hash of their key */
  replace(before: CacheRecord | undefined, after: CacheRecord | undefined, hash: number): void;
}

/** Changes of one key each, which together led from the records `before` to those `after`. */
export type NoteChanges = (changes: readonly Change[], before: RecordMap, after: RecordMap) => void;

export interface Change {
  readonly held: CacheRecord | undefined;
  readonly record: CacheRecord | undefined;
  /** The hash of the key. */
  readonly hash: number;
}

export class RecordIndex<Kind extends Sums> {
  private readonly state: Atom<CacheState>;
  private readonly steps: Steps;
  private readonly create: () => Kind;
  private sums: Kind | null = null;
  /** The records after the last change that was noted. */
  private followed: RecordMap | null = null;
  /** The sums cover all lower hashes; null once they cover everything. */
  private cursor: number | null = null;
  private isBuilding = false;

  /** @param create returns empty sums */
  constructor(state: Atom<CacheState>, steps: Steps, create: () => Kind) {
    this.state = state;
    this.steps = steps;
    this.create = create;
  }

  /** Null while they are being computed, which this begins. With few records that takes no time. */
  get(): Kind | null {
    if (!this.isBuilding && this.peek() === null) {
      this.isBuilding = true;
      this.steps.run(() => (this.isBuilding = this.step()));
    }
    return this.peek();
  }

  /** The same, but begins nothing. */
  peek(): Kind | null {
    return this.cursor === null && this.followed === this.state.deref().records ? this.sums : null;
  }

  note(changes: readonly Change[], before: RecordMap, after: RecordMap): void {
    const { sums, cursor } = this;
    if (sums === null || before !== this.followed) return this.discard();
    this.followed = after;
    for (const { held, record, hash } of changes)
      if (cursor === null || hash < cursor) sums.replace(held, record, hash);
  }

  discard(): void {
    this.sums = null;
    this.followed = null;
  }

  /** Returns whether there is more to do. */
  private step(): boolean {
    const all = recordsOf(this.state);
    // Every step of the sweep would make it begin again.
    if (all.hasHidden) return true;
    if (this.sums === null || all !== this.followed) {
      this.sums = this.create();
      this.followed = all;
      this.cursor = 0;
    }
    const { records, next } = all.page({ from: this.cursor ?? 0 }, this.steps.recordsMax);
    for (const record of records) this.sums.replace(undefined, record, hashText(record.key));
    this.cursor = next;
    return next !== null;
  }
}
