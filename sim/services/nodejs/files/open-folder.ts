import type { Dirent } from "node:fs";

type Told<T> = (error: Error | null, result?: T) => void;

/** What `opendir` gives. Its functions tell a callback of their results, if they get one. */
export class OpenFolder {
  readonly path: string;
  private readonly entries: Dirent[];
  private readonly later: (tell: () => void) => void;
  private isOpen = true;

  /** @param later runs something in the next turn */
  constructor(path: string, list: () => unknown, later: (tell: () => void) => void) {
    this.path = path;
    this.entries = list() as Dirent[];
    this.later = later;
  }

  readSync(): Dirent | null {
    this.requireOpen();
    return this.entries.shift() ?? null;
  }

  read(told?: Told<Dirent | null>): Promise<Dirent | null> | void {
    return this.answer(() => this.readSync(), told);
  }

  closeSync(): void {
    this.requireOpen();
    this.isOpen = false;
  }

  close(told?: Told<void>): Promise<void> | void {
    return this.answer(() => this.closeSync(), told);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Dirent, void> {
    try {
      for (let next = this.readSync(); next !== null; next = this.readSync()) yield next;
    } finally {
      this.closeSync();
    }
  }

  private requireOpen(): void {
    if (this.isOpen) return;
    throw Object.assign(new Error("Directory handle was closed"), { code: "ERR_DIR_CLOSED" });
  }

  private answer<T>(work: () => T, told: Told<T> | undefined): Promise<T> | void {
    const result = new Promise<T>((resolve) => resolve(work()));
    if (told === undefined) return result;
    result.then(
      (value) => this.later(() => told(null, value)),
      (error: Error) => this.later(() => told(error)),
    );
    return undefined;
  }
}
