/**
 * Locks a folder for one process at a time, even across containers on the same machine.
 *
 * Node.js has no file locks. So the owner listens on a Unix socket in the folder. The operating system closes
 * it however the process ends, and another process can connect to see whether the owner is alive. `owner-N`
 * is a symbolic link to the socket of the Nth owner. Links are created atomically, and the highest number
 * holds the lock. A link stays until the next owner removes it, so two processes that both find the owner
 * dead cannot both take over.
 *
 * The owner also listens on a name that needs no file: an abstract socket on Linux, or a named pipe on
 * Windows. Other containers do not see that name, so it suffices only as `mayRelyOnName` says.
 */
import { join } from "node:path";
import type { Computer, FileStatus } from "./file-system.ts";
import { errorCode } from "./error-code.ts";
import { messageOf } from "../../base/errors.ts";
import { isOutOfSpace, makeDataPrivate } from "./folders.ts";

export interface FolderLock {
  release(): Promise<void>;
}

export class FolderLockError extends Error {}

export class FolderInUseError extends FolderLockError {
  constructor(folder: string) {
    super(
      `${folder} is in use by another process; give each node a folder of its own, or end that process first. Each cluster worker and worker thread counts as a process`,
    );
  }
}

type Listening = Awaited<ReturnType<Computer["listen"]>>;

const OWNER = /^owner-(\d+)$/;
const SOCKET = /^socket-[\da-f]+$/;
const NO_LISTENER_CODES: ReadonlySet<string> = new Set(["ECONNREFUSED", "ENOENT"]);

/**
 * Locks the folder, and makes the data files in it private to their owner.
 * @param folder must exist
 * @param giveUp releases the lock; called when another disk in this process wants the folder
 * @throws FolderLockError
 */
export async function lockFolder(
  computer: Computer,
  folder: string,
  giveUp: () => Promise<void>,
): Promise<FolderLock> {
  const { holders } = computer;
  const id = idOf(await computer.stat(folder));
  const before = holders.get(id);
  holders.set(id, giveUp);
  const forget = (): void => {
    if (holders.get(id) === giveUp) holders.delete(id);
  };
  try {
    await before?.();
    const release = await lockAgainstProcesses(computer, folder, id);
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

async function lockAgainstProcesses(
  computer: Computer,
  folder: string,
  id: string,
): Promise<() => Promise<void>> {
  const handle = await computer.open(folder, "r");
  // A socket's path is limited to about 100 bytes, so on Linux use a short path through the folder's
  // descriptor.
  const at = (name: string): string =>
    process.platform === "linux" ? `/proc/self/fd/${handle.fd}/${name}` : join(folder, name);
  const name = `socket-${computer.drawDigits()}`;
  let server: Listening | null = null;
  let named: Listening | null = null;
  const close = async (): Promise<void> => {
    // Close the server first: Node removes the socket by its path, which needs the folder's descriptor.
    await server?.close();
    if (named !== null) await named.close();
    await handle.close();
  };
  try {
    if (computer.lockNameOf !== undefined) named = await listenOnName(computer, folder, id);
    // Check for an owner before writing anything, because this process may lack write access.
    await refuseIfOwned(computer, folder, at, await ownersOf(computer, folder));
    server = await computer.listen(at(name));
    await claim(computer, folder, at, name);
  } catch (error) {
    const isInUse = error instanceof FolderInUseError;
    if (!isInUse && named !== null && (await mayRelyOnName(computer, error, at("."), id))) return close;
    await close();
    if (isInUse) throw error;
    throw new FolderLockError(
      `${folder} cannot be locked (${messageOf(error)}); use a writable folder on a file system with Unix sockets and symbolic links. Outside Linux, keep its path below 85 bytes`,
      { cause: error },
    );
  }
  return close;
}

async function listenOnName(computer: Computer, folder: string, id: string): Promise<Listening | null> {
  try {
    const name = (await computer.lockNameOf?.(folder, id)) ?? null;
    return name === null ? null : await computer.listen(name);
  } catch (error) {
    if (errorCode(error) === "EADDRINUSE") throw new FolderInUseError(folder);
    return null;
  }
}

/**
 * Whether the name alone may lock the folder. It may on a full disk, where a node must start to free space,
 * and where no other folder would work either: on Windows, or if /proc does not lead to the folder.
 */
async function mayRelyOnName(
  computer: Computer,
  error: unknown,
  shortPath: string,
  id: string,
): Promise<boolean> {
  if (isOutOfSpace(error) || process.platform === "win32") return true;
  return (await computer.stat(shortPath).then(idOf, () => null)) !== id;
}

function idOf({ dev, ino }: FileStatus): string {
  return `${dev}:${ino}`;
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
  throw new FolderInUseError(folder);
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
