/**
 * Locks a folder for one process at a time, even across containers on the same machine.
 *
 * Node.js has no file locks. So the owner listens on a Unix socket in the folder. The operating system closes
 * it however the process ends, and another process can connect to see whether the owner is alive. `owner-N`
 * is a symbolic link to the socket of the Nth owner. Links are created atomically, and the highest number
 * holds the lock. A link stays until the next owner removes it, so two processes that both find the owner
 * dead cannot both take over.
 */
import { join } from "node:path";
import type { Computer } from "./file-system.ts";
import { errorCode } from "./error-code.ts";
import { makeDataPrivate } from "./folders.ts";

export interface FolderLock {
  release(): Promise<void>;
}

export class FolderInUseError extends Error {}

const OWNER = /^owner-(\d+)$/;
const SOCKET = /^socket-[\da-f]+$/;
const NO_LISTENER_CODES: ReadonlySet<string> = new Set(["ECONNREFUSED", "ENOENT"]);

/**
 * Locks the folder, and makes the data files in it private to their owner.
 * @param folder must exist
 * @param giveUp releases the lock; called when another disk in this process wants the folder
 * @throws FolderInUseError
 */
export async function lockFolder(
  computer: Computer,
  folder: string,
  giveUp: () => Promise<void>,
): Promise<FolderLock> {
  const { holders } = computer;
  const { dev, ino } = await computer.stat(folder);
  const id = `${dev}:${ino}`;
  const before = holders.get(id);
  holders.set(id, giveUp);
  const forget = (): void => {
    if (holders.get(id) === giveUp) holders.delete(id);
  };
  try {
    await before?.();
    const release = await lockAgainstProcesses(computer, folder);
    if (computer.makePrivate !== undefined) await makeDataPrivate(computer, folder);
    return {
      release() {
        forget();
        return release();
      },
    };
  } catch (error) {
    forget();
    throw error;
  }
}

/**
 * Takes the lock against other processes. If the file system supports no sockets or links, the folder stays
 * unlocked.
 */
async function lockAgainstProcesses(computer: Computer, folder: string): Promise<() => Promise<void>> {
  const handle = await computer.open(folder, "r");
  // A socket's path is limited to about 100 bytes, so on Linux use a short path through the folder's
  // descriptor.
  const at = (name: string): string =>
    process.platform === "linux" ? `/proc/self/fd/${handle.fd}/${name}` : join(folder, name);
  const name = `socket-${computer.drawDigits()}`;
  let server: { close(): Promise<void> } | null = null;
  const close = async (): Promise<void> => {
    // Close the server first: Node removes the socket by its path, which needs the folder's descriptor.
    await server?.close();
    await handle.close();
  };
  try {
    // Check for an owner before writing anything, because this process may lack write access.
    await refuseIfOwned(computer, folder, at, await ownersOf(computer, folder));
    server = await computer.listen(at(name));
    await claim(computer, folder, at, name);
  } catch (error) {
    await close();
    if (error instanceof FolderInUseError) throw error;
    return async () => {};
  }
  return close;
}

async function claim(
  computer: Computer,
  folder: string,
  at: (name: string) => string,
  name: string,
): Promise<void> {
  for (;;) {
    const before = await ownersOf(computer, folder);
    await refuseIfOwned(computer, folder, at, before);
    const number = (before[0] ?? 0) + 1;
    const link = join(folder, `owner-${number}`);
    try {
      await computer.symlink(name, link);
    } catch (error) {
      if (errorCode(error) === "EEXIST") continue;
      throw error;
    }
    // The link with the highest number holds the lock, so check that this one is still the highest. Its
    // number may have been available only because a later owner had removed an old link with that number.
    if ((await ownersOf(computer, folder))[0] === number) {
      // Ignore cleanup errors, because leftover links are harmless.
      for (const owner of before) await removeOwner(computer, folder, at, owner).catch(() => {});
      return;
    }
    // Use `force`, because a process that took the lock later may already have removed this link.
    await computer.rm(link, { force: true });
  }
}

/**
 * Removes an earlier owner's link, and also its socket if no process listens on it. A process that lost the
 * race for the lock is alive and still needs its socket.
 */
async function removeOwner(
  computer: Computer,
  folder: string,
  at: (name: string) => string,
  owner: number,
): Promise<void> {
  const link = join(folder, `owner-${owner}`);
  const socket = await computer.readlink(link).catch(() => null);
  if (socket !== null && SOCKET.test(socket) && !(await isListening(computer, at(socket))))
    await computer.rm(join(folder, socket), { force: true });
  await computer.rm(link, { force: true });
}

async function ownersOf(computer: Computer, folder: string): Promise<number[]> {
  const numbers = (await computer.readdir(folder)).flatMap((entry) => OWNER.exec(entry)?.[1] ?? []);
  return numbers.map(Number).sort((one, other) => other - one);
}

async function refuseIfOwned(
  computer: Computer,
  folder: string,
  at: (name: string) => string,
  [last]: readonly number[],
): Promise<void> {
  if (last === undefined || !(await isListening(computer, at(`owner-${last}`)))) return;
  throw new FolderInUseError(
    `${folder} is in use by another process; give each node a folder of its own, or end that process first`,
  );
}

async function isListening(computer: Computer, path: string): Promise<boolean> {
  try {
    await computer.call(path);
    return true;
  } catch (error) {
    // Only these error codes prove that nobody is listening. Any other error, such as a denied permission or
    // a full backlog, means that the socket is still in use.
    return !NO_LISTENER_CODES.has(errorCode(error));
  }
}
