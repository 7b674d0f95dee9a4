/**
 * Maintains aggregates over all records, such as Merkle trees. A rebuild, for example after a membership
 * change, proceeds in short steps in hash order. Meanwhile, changes behind the cursor are applied at once,
 * and the rebuild picks up those ahead of it.
 */
import type { Atom } from "@phyxius/atom";
import { hashText } from "../../base/hash.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { RecordMap } from "../../base/records/record-map.ts";
import { type CacheState, recordsOf } from "../../base/state.ts";
import type { Steps } from "../../base/steps.ts";

export interface Sums {
  /**
   * Updates the aggregate when a record is added, replaced or removed. @param hash the hash of the record's
   * key
   */
  replace(before: CacheRecord | undefined, after: CacheRecord | undefined, hash: number): void;
}

/** Receives the per-key changes that turned the record map `before` into `after`. */
export type NoteChanges = (changes: readonly Change[], before: RecordMap, after: RecordMap) => void;

export interface Change {
  readonly held: CacheRecord | undefined;
  readonly record: CacheRecord | undefined;
  readonly hash: number;
}

export class RecordIndex<Kind extends Sums> {
  private readonly state: Atom<CacheState>;
  private readonly steps: Steps;
  private readonly create: () => Kind;
  private sums: Kind | null = null;
  /** The record map that the aggregates currently describe. */
  private followed: RecordMap | null = null;
  /** During a rebuild, the aggregates cover all hashes below this one. Null once they cover all records. */
  private cursor: number | null = null;
  private isBuilding = false;

  constructor(state: Atom<CacheState>, steps: Steps, create: () => Kind) {
    this.state = state;
    this.steps = steps;
    this.create = create;
  }

  /**
   * Returns the aggregates. If they are outdated, starts a rebuild and returns null. A small store is rebuilt
   * synchronously.
   */
  get(): Kind | null {
    if (!this.isBuilding && this.peek() === null) {
      this.isBuilding = true;
      this.steps.run(() => (this.isBuilding = this.step()));
    }
    return this.peek();
  }

  /** Like `get`, but never starts a rebuild. */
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

  /** Adds the next page of records to the aggregates. Returns whether more remain. */
  private step(): boolean {
    const all = recordsOf(this.state);
    // Wait until flushed records have been swept away, because each step of that sweep would restart the
    // rebuild.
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
