/**
 * A policy's own log, stored in the write-ahead log.
 *
 * Only one write is in flight, and it holds everything that changed since the last successful one. If writes
 * overlapped, a full disk could reject one and accept the next, which would leave a gap.
 */
import { InvalidArgumentError } from "../../base/errors.ts";
import type { Json } from "../../base/messages.ts";
import { jsonOf } from "../store/whole-json.ts";
import { type EntriesChange, PolicyEntries } from "./policy-entries.ts";
import type { EntriesWriter, WriteEnd } from "./record-log.ts";

/**
 * JSON entries, numbered from 1, that survive a crash if the node has a journal. A change is visible at once,
 * and `done` reports `kept` when it and all earlier changes are synced. After `full` or `failed` it stays in
 * memory, and the next change or `sync` writes it again.
 */
export interface DurableLog {
  readonly firstIndex: number;
  /** The index of the last entry, or `firstIndex - 1` if the log is empty. */
  readonly lastIndex: number;
  /** A copy of the entry, or undefined if the log does not have that index. */
  at(index: number): Json | undefined;
  /**
   * Copies of the entries that the log has from `fromIndex` up to, but excluding, `endIndex`. By default, all
   * entries.
   */
  slice(fromIndex?: number, endIndex?: number): Json[];
  append(entries: readonly Json[], done: (end: WriteEnd) => void): void;
  /** Removes the entry at `fromIndex` and all later ones. */
  truncate(fromIndex: number, done: (end: WriteEnd) => void): void;
  /** Truncates and appends in one atomic step. */
  replace(fromIndex: number, entries: readonly Json[], done: (end: WriteEnd) => void): void;
  /**
   * Removes the entries before `index`. If that is past the end, the log is empty and continues at `index`.
   */
  dropBefore(index: number, done: (end: WriteEnd) => void): void;
  /** Calls back when all changes so far are synced, or could not be. */
  sync(done: (end: WriteEnd) => void): void;
}

type Done = (end: WriteEnd) => void;

export class PolicyLog implements DurableLog {
  readonly writer: EntriesWriter | null;
  readonly entries: PolicyEntries;
  /** The lowest index that has changed since the last write, or `Infinity` if there is nothing to write. */
  private dirtyFrom = Infinity;
  private waiting: Done[] = [];
  private isWriting = false;

  /** @param writer null for a node without a write-ahead log */
  constructor(writer: EntriesWriter | null, entries = new PolicyEntries()) {
    this.writer = writer;
    this.entries = entries;
  }

  get firstIndex(): number {
    return this.entries.firstIndex;
  }

  get lastIndex(): number {
    return this.entries.nextIndex - 1;
  }

  at(index: number): Json | undefined {
    const text = this.entries.texts[index - this.firstIndex];
    return text === undefined ? undefined : (JSON.parse(text) as Json);
  }

  slice(fromIndex = 1, endIndex = Infinity): Json[] {
    const { firstIndex, texts } = this.entries;
    return texts
      .slice(Math.max(0, fromIndex - firstIndex), Math.max(0, endIndex - firstIndex))
      .map((text) => JSON.parse(text) as Json);
  }

  append(entries: readonly Json[], done: Done): void {
    this.replace(this.entries.nextIndex, entries, done);
  }

  truncate(fromIndex: number, done: Done): void {
    this.replace(fromIndex, [], done);
  }

  replace(fromIndex: number, entries: readonly Json[], done: Done): void {
    const { firstIndex, nextIndex } = this.entries;
    requireIndex(fromIndex, firstIndex, nextIndex);
    if (!Array.isArray(entries))
      throw new InvalidArgumentError(
        "invalid-value",
        "kit.log: expected an array of entries, such as [entry]",
      );
    const texts = Array.from(entries, (entry) => jsonOf(entry, "give `kit.log` plain data"));
    if (fromIndex < nextIndex || texts.length > 0) this.change({ firstIndex, fromIndex, texts });
    this.sync(done);
  }

  dropBefore(index: number, done: Done): void {
    requireIndex(index, 0, Number.MAX_SAFE_INTEGER);
    const { firstIndex, nextIndex } = this.entries;
    if (index > firstIndex)
      this.change({ firstIndex: index, fromIndex: Math.max(index, nextIndex), texts: [] });
    this.sync(done);
  }

  sync(done: Done): void {
    if (this.writer === null) return done("kept");
    this.waiting.push(done);
    if (!this.isWriting) this.write(this.writer);
  }

  private change(change: EntriesChange): void {
    this.entries.apply(change);
    this.dirtyFrom = Math.min(this.dirtyFrom, change.fromIndex);
  }

  private write(writer: EntriesWriter): void {
    const { dirtyFrom, waiting } = this;
    this.dirtyFrom = Infinity;
    this.waiting = [];
    this.isWriting = true;
    const finish = (end: WriteEnd): void => {
      if (end !== "kept") this.dirtyFrom = Math.min(this.dirtyFrom, dirtyFrom);
      try {
        for (const done of waiting) done(end);
      } finally {
        this.isWriting = false;
        if (this.waiting.length > 0) this.write(writer);
      }
    };
    if (dirtyFrom === Infinity) finish("kept");
    else writer.writeEntries(this.entries.changeFrom(dirtyFrom), finish);
  }
}

function requireIndex(index: number, min: number, max: number): void {
  if (Number.isInteger(index) && index >= min && index <= max) return;
  throw new InvalidArgumentError(
    "invalid-value",
    `kit.log: expected an index from ${min} to ${max}, got ${index}`,
  );
}
