/**
 * An operator runs commands as root, while the node runs as a user of its own and can read only its own
 * files. Switching to that user would not do, because systemd hides the folder of a dynamic user from it
 * outside the unit.
 */
import { constants, fchown, fstat, type Stats, statSync } from "node:fs";
import { lchown, lstat, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { promisify } from "node:util";
import type { Computer } from "../storage/wal/file-system.ts";

const isSameFile = (one: Stats, other: Stats): boolean => one.dev === other.dev && one.ino === other.ino;

/**
 * Returns the folder's status if this process is root, and the folder belongs to another user. The owner of a
 * folder in which everyone may write says nothing about the node's user.
 */
export function foreignFolder(folder: string | undefined): Stats | null {
  if (folder === undefined || process.geteuid?.() !== 0) return null;
  try {
    const status = statSync(folder);
    return status.uid === 0 || (status.mode & constants.S_IWOTH) !== 0 ? null : status;
  } catch {
    // Opening the log creates the folder, or reports why it cannot.
    return null;
  }
}

/**
 * Returns a computer that gives everything that it creates in the folder to the folder's owner. It ignores a
 * failure to do so, because a server may run as root where a container or a file system denies that.
 */
export function withFolderOwner(computer: Computer, folder: Stats): Computer {
  const { uid, gid } = folder;

  async function giveAway(path: string, change = () => lchown(path, uid, gid)): Promise<void> {
    if (isSameFile(await stat(dirname(path)), folder)) await change();
  }

  /** The folder's owner may have put a link to another user's file there, which must keep its owner. */
  async function giveAwayFile(path: string, fd: number): Promise<void> {
    const opened = await promisify(fstat)(fd);
    if (opened.nlink === 1 && isSameFile(opened, await lstat(path)))
      await giveAway(path, () => promisify(fchown)(fd, uid, gid));
  }

  const open: Computer["open"] = async (path, flags) => {
    const file = await computer.open(path, flags);
    if (flags.startsWith("w")) await giveAwayFile(path, file.fd).catch(() => {});
    return file;
  };

  return {
    ...computer,
    open,
    async writeFile(path, text) {
      const file = await open(path, "w+");
      await file.writeFile(text).finally(() => file.close());
    },
    async symlink(target, path) {
      await computer.symlink(target, path);
      await giveAway(path).catch(() => {});
    },
    // A killed process leaves its socket behind, and the next one must be allowed to test it.
    async listen(path) {
      const server = await computer.listen(path);
      if (!path.startsWith("\0")) await giveAway(path).catch(() => {});
      return server;
    },
  };
}
