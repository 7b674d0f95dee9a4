/**
 * Ties a node to the folder of its log. A hot reload opens the folder again while the earlier node still
 * runs. That node must stop, because it would not see the writes of its successor.
 */
import type { Disk } from "./disk.ts";
import type { Computer } from "./file-system.ts";

/**
 * A registered symbol, because an application may keep its disk while a hot reload loads this module again.
 */
export const FOLDER = Symbol.for("cache-sim.log-folder");

type StopUser = (reason: string) => Promise<void>;

/** Returns undefined for a custom disk. */
export function folderOf(disk: Disk | undefined): LogFolder | undefined {
  return (disk as { readonly [FOLDER]?: LogFolder } | undefined)?.[FOLDER];
}

export class LogFolder {
  readonly computer: Computer;
  readonly path: string;
  private stopUser: StopUser | null = null;
  private isClosed = false;

  constructor(computer: Computer, path: string) {
    this.computer = computer;
    this.path = path;
  }

  get hasUser(): boolean {
    return this.stopUser !== null;
  }

  /** @param stop stops the node that uses the folder; called at once if the disk is closed already */
  setUser(stop: StopUser): void {
    this.stopUser = stop;
    if (this.isClosed) this.noteClosed();
  }

  /**
   * Resolves when the node has stopped. Never rejects, since a failure of that node must not block the next.
   */
  async evictUser(reason = `a newer instance in this process has opened ${this.path}`): Promise<void> {
    const stop = this.stopUser;
    this.stopUser = null;
    await stop?.(reason).catch(() => {});
  }

  forgetUser(): void {
    this.stopUser = null;
  }

  noteClosed(): void {
    this.isClosed = true;
    void this.evictUser(`the disk of ${this.path} was closed`);
  }
}
