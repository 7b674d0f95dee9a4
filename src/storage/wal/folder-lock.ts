/**
 * Keeps a folder to one process at a time, in whatever container it runs on this machine.
 *
 * Node.js cannot lock files. So the owner listens on a socket in the folder: the system ends that together with the
 * process, however it ends, and whoever comes next can knock. `owner-N` is a link to the socket of the Nth owner. A link
 * is made in one step or not at all, and the one with the highest number counts. It stays when its owner has gone, and only
 * the next owner takes it away, so two processes that find it deserted at the same time cannot both come next.
 */
import { join } from "node:path";
import type { Computer } from "./file-system.ts";
import { errorCode } from "./error-code.ts";
import { makeDataPrivate } from "./folders.ts";

export interface FolderLock {
  release(): Promise<void>;
}

/** Another process has the folder. */
export class FolderInUseError extends Error {}

const OWNER = /^owner-(\d+)$/;
const SOCKET = /^socket-[\da-f]+$/;
/** Nobody listens there any more. */
const DESERTED: ReadonlySet<string> = new Set(["ECONNREFUSED", "ENOENT"]);

/**
 * Also makes the data files in the folder private to their owner.
 * @param folder must exist
 * @param giveUp releases the lock; called when somebody else in this process wants it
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
    const release = await keepOthersOut(computer, folder);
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

/** Where a folder takes no sockets or links, nothing does. */
async function keepOthersOut(computer: Computer, folder: string): Promise<() => Promise<void>> {
  const handle = await computer.open(folder, "r");
  // A socket's path has about a hundred bytes at most, which this form keeps to.
  const at = (name: string): string =>
    process.platform === "linux" ? `/proc/self/fd/${handle.fd}/${name}` : join(folder, name);
  const name = `socket-${computer.drawDigits()}`;
  let server: { close(): Promise<void> } | null = null;
  const close = async (): Promise<void> => {
    // Node removes the socket as well, by its path, for which the folder has to be open.
    await server?.close();
    await handle.close();
  };
  try {
    // Before anything is written: that may not be possible here.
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
    // What it was to follow may have been taken away since: then somebody has come after that one already.
    if ((await ownersOf(computer, folder))[0] === number) {
      // What stays does no harm, and this process has the folder all the same.
      for (const owner of before) await clearAway(computer, folder, at, owner).catch(() => {});
      return;
    }
    // The next owner may have cleared this link away.
    await computer.rm(link, { force: true });
  }
}

/** What a process that was killed has left. One that only came too late with its link still needs its socket. */
async function clearAway(
  computer: Computer,
  folder: string,
  at: (name: string) => string,
  owner: number,
): Promise<void> {
  const link = join(folder, `owner-${owner}`);
  const socket = await computer.readlink(link).catch(() => null);
  if (socket !== null && SOCKET.test(socket) && !(await answers(computer, at(socket))))
    await computer.rm(join(folder, socket), { force: true });
  await computer.rm(link, { force: true });
}

/** Their numbers, the highest first. */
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
  if (last === undefined || !(await answers(computer, at(`owner-${last}`)))) return;
  throw new FolderInUseError(
    `${folder} is in use by another process; give each node a folder of its own, or end that process first`,
  );
}

async function answers(computer: Computer, path: string): Promise<boolean> {
  try {
    await computer.call(path);
    return true;
  } catch (error) {
    // Another error comes from a socket that is there and may not be asked, or has too many who do.
    return !DESERTED.has(errorCode(error));
  }
}
