/** Simulates the files and folders on a disk, including what a crash does to them. */
import type { Attributes, StoredFile } from "./stored-file.ts";

/**
 * The file system's journal commit interval, as on a typical Linux system. Older directory changes are
 * durable.
 */
const COMMITTED_US = 5_000_000;

/** A marker for a file or folder that was on the disk from the start and has been removed. */
export const GONE = Symbol("gone");

export type Entry = StoredFile | Folder;

export class Folder {
  readonly kind = "folder";
  readonly entries = new Map<string, Entry | typeof GONE>();
  /** Whether preinstalled files (those on the disk from the start) are also visible in this folder. */
  readonly isOpen: boolean;
  readonly attributes: Attributes;

  constructor(isOpen: boolean, attributes: Attributes) {
    this.isOpen = isOpen;
    this.attributes = attributes;
  }
}

/** A change to one directory entry. A null `entry` removes the name. */
export interface Renaming {
  readonly folder: Folder;
  readonly name: string;
  readonly entry: Entry | typeof GONE | null;
}

/** Receives notifications of changes as they happen, like inotify. */
export interface FileObserver {
  modified(entry: Entry): void;
  /** Called just before directory entries change. */
  renaming(renamings: readonly Renaming[]): void;
  written?(file: StoredFile): void;
  synced?(file: StoredFile): void;
  /**
   * Called before a crash undoes unsynced changes.
   *
   * @returns a function to call after the crash
   */
  crashing?(): () => void;
}

interface Change {
  readonly atUs: number;
  readonly renamings: readonly Renaming[];
  readonly displacesFolder: boolean;
  readonly undo: () => void;
}

/**
 * A tree of files and folders. A crash undoes some of the latest directory changes that no sync has covered.
 * File contents are tracked separately, so after a crash a new file may exist while its bytes are lost.
 */
export class FileTree {
  root = createRoot();
  /**
   * If true, a sync makes only the directory changes that `coveredBy` finds durable. Otherwise it makes all
   * of them durable.
   */
  readonly isStrict: boolean;
  private readonly now: () => number;
  private unsafe: Change[] = [];
  private numberCount = 1;
  private observers: Set<FileObserver> | null = null;

  /** @param now returns the current virtual time in microseconds */
  constructor(now: () => number, isStrict = true) {
    this.isStrict = isStrict;
    this.now = now;
  }

  get nowUs(): number {
    return this.now();
  }

  attributes(mode: number, nowMs: number): Attributes {
    return { number: ++this.numberCount, mode, createdMs: nowMs, modifiedMs: nowMs, accessedMs: nowMs };
  }

  observe(observer: FileObserver): () => void {
    (this.observers ??= new Set()).add(observer);
    return () => void this.observers?.delete(observer);
  }

  /** Sets attributes of an entry. Call it also after a change of the content. */
  modify(entry: Entry, attributes: Partial<Attributes>): void {
    Object.assign(entry.attributes, attributes);
    for (const observer of this.observers ?? []) observer.modified(entry);
  }

  write(file: StoredFile, offset: number, bytes: Uint8Array): void {
    file.write(offset, bytes, this.now());
    for (const observer of this.observers ?? []) observer.written?.(file);
  }

  /** Applies several directory changes atomically. */
  change(renamings: readonly Renaming[]): void {
    this.forgetSafe();
    for (const observer of this.observers ?? []) observer.renaming(renamings);
    const displacesFolder = renamings.some(({ folder, name }) => folder.entries.get(name) instanceof Folder);
    const undo = renamings.map(({ folder, name, entry }) => {
      const before = folder.entries.get(name) ?? null;
      set(folder, name, entry);
      return () => set(folder, name, before);
    });
    this.unsafe.push({
      atUs: this.now(),
      renamings,
      displacesFolder,
      undo: () => undo.reverse().forEach((each) => each()),
    });
  }

  /**
   * Starts a sync of a file or folder, which does not cover later changes.
   *
   * @returns the function to call when the disk has completed the sync
   */
  beginSync(entry: Entry): (isOk: boolean) => void {
    const file = entry.kind === "file" ? entry : null;
    const length = file?.length ?? 0;
    const covered = this.isStrict ? coveredBy(entry, this.unsafe) : null;
    return (isOk) => {
      if (isOk) {
        file?.makeSafe(Math.min(length, file.length));
        if (file !== null) for (const observer of this.observers ?? []) observer.synced?.(file);
        this.unsafe = covered === null ? [] : this.unsafe.filter((change) => !covered.has(change));
      } else if (this.isStrict) file?.dropDirty();
      else file?.doubt();
    };
  }

  makeSafe(): void {
    this.unsafe = [];
  }

  /** Syncs everything instantly, like the `sync` command. */
  syncAll(): void {
    for (const file of filesIn(this.root)) this.beginSync(file)(true);
    this.makeSafe();
  }

  clear(): void {
    this.replaceRoot(createRoot());
  }

  replaceRoot(root: Folder): void {
    this.root = root;
    this.unsafe = [];
    for (const { attributes } of filesIn(root))
      this.numberCount = Math.max(this.numberCount, attributes.number);
  }

  usedBytes(): number {
    let bytes = 0;
    for (const { length } of filesIn(this.root)) bytes += length;
    return bytes;
  }

  fileNamed(name: string): StoredFile | undefined {
    const [file] = filesIn(this.root, name);
    return file;
  }

  /** @param choose returns a number in [0, 1) for each random decision */
  crash(choose: () => number): void {
    this.forgetSafe();
    const afterwards = [...(this.observers ?? [])].map((observer) => observer.crashing?.());
    const { unsafe } = this;
    const kept = unsafe.length === 0 ? 0 : Math.floor(choose() * (unsafe.length + 1));
    for (const { undo } of unsafe.splice(kept).reverse()) undo();
    this.unsafe = [];
    for (const file of filesIn(this.root)) if (file.isUnsafe) file.crash(choose(), this.now());
    for (const each of afterwards) each?.();
  }

  private forgetSafe(): void {
    const sinceUs = this.now() - COMMITTED_US;
    const first = this.unsafe.findIndex(({ atUs }) => atUs > sinceUs);
    if (first !== 0) this.unsafe = first === -1 ? [] : this.unsafe.slice(first);
  }
}

/**
 * The directory changes that a sync makes durable. Syncing a folder covers the changes to its entries.
 * Syncing a file covers its creation, but no rename. Both include the earlier changes that these depend on,
 * so that undoing the rest leaves a valid tree.
 */
function coveredBy(synced: Entry, changes: readonly Change[]): ReadonlySet<Change> {
  const covered = new Set<Change>();
  const namesIn = new Map<Renaming["entry"], Set<string>>([[synced, new Set()]]);
  let coversRest = false;
  for (const change of changes.toReversed()) {
    const { renamings } = change;
    const isNeeded = ({ folder, name, entry }: Renaming): boolean =>
      folder === synced ||
      namesIn.get(folder)?.has(name) === true ||
      (renamings.length === 1 && namesIn.has(entry));
    if (!coversRest && !renamings.some(isNeeded)) continue;
    covered.add(change);
    coversRest ||= change.displacesFolder;
    for (const { folder, name } of renamings)
      namesIn.set(folder, (namesIn.get(folder) ?? new Set<string>()).add(name));
  }
  return covered;
}

function createRoot(): Folder {
  return new Folder(true, { number: 1, mode: 0o755, createdMs: 0, modifiedMs: 0, accessedMs: 0 });
}

function set({ entries }: Folder, name: string, entry: Renaming["entry"]): void {
  if (entry === null) entries.delete(name);
  else entries.set(name, entry);
}

function* filesIn({ entries }: Folder, onlyName?: string): Generator<StoredFile> {
  for (const [name, entry] of entries) {
    if (entry instanceof Folder) yield* filesIn(entry, onlyName);
    else if (entry !== GONE && (onlyName ?? name) === name) yield entry;
  }
}
