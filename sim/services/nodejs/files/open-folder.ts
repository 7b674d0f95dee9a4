import type { Dirent } from "node:fs";

type Callback<T> = (error: Error | null, result?: T) => void;

/** The simulated `fs.Dir` that `opendir` returns. Its async methods take a callback or return a promise. */
export class OpenFolder {
  readonly path: string;
  private readonly unread: Dirent[];
  private readonly later: (work: () => void) => void;
  private isOpen = true;

  /** @param later runs a function in the next event loop turn */
  constructor(path: string, entries: Dirent[], later: (work: () => void) => void) {
    this.path = path;
    this.unread = entries;
    this.later = later;
  }

  readSync(): Dirent | null {
    this.requireOpen();
    return this.unread.shift() ?? null;
  }

  read(callback?: Callback<Dirent | null>): Promise<Dirent | null> | void {
    return this.settle(() => this.readSync(), callback);
  }

  closeSync(): void {
    this.requireOpen();
    this.isOpen = false;
  }

  close(callback?: Callback<void>): Promise<void> | void {
    return this.settle(() => this.closeSync(), callback);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Dirent, void> {
    try {
      for (let next = this.readSync(); next !== null; next = this.readSync()) yield next;
    } finally {
      this.closeSync();
    }
  }

  entries(): AsyncGenerator<Dirent, void> {
    return this[Symbol.asyncIterator]();
  }

  [Symbol.dispose](): void {
    this.isOpen = false;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.isOpen = false;
  }

  private requireOpen(): void {
    if (this.isOpen) return;
    throw Object.assign(new Error("Directory handle was closed"), { code: "ERR_DIR_CLOSED" });
  }

  private settle<T>(work: () => T, callback: Callback<T> | undefined): Promise<T> | void {
    const result = new Promise<T>((resolve) => resolve(work()));
    if (callback === undefined) return result;
    result.then(
      (value) => this.later(() => callback(null, value)),
      (error: Error) => this.later(() => callback(error)),
    );
    return undefined;
  }
}
