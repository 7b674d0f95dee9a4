import {
  constants,
  copyFileSync,
  linkSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { hostname } from "node:os";
import { UsageError } from "../../usage-error.ts";
import { writeProblem } from "../../write-problem.ts";
import { ignoringErrors } from "../../../engine/kernel/try-or.ts";

/**
 * Prevents two `hunt` commands from writing the same report. A lock left behind by a killed process is
 * ignored.
 */
export interface HuntLock {
  /** Marks the lock as still in use. Call this at least once a minute. */
  refresh(): void;
  release(): void;
}

/** A lock that has not been refreshed for this long is considered abandoned. */
const STALE_MS = 300_000;

/**
 * Locks the output folder of a `hunt` command. Throws a UsageError if another such command holds the lock.
 */
export function lockHunt(file: string): HuntLock {
  throwIfLocked(file);
  const draft = `${file}.${process.pid}`;
  try {
    rmSync(file, { force: true });
    // Write to a temporary file first, so that no other process can see a lock file without its owner.
    writeFileSync(draft, `${process.pid} ${hostname()}\n`);
    claim(draft, file);
  } catch (error) {
    throwIfLocked(file);
    throw new UsageError(writeProblem(file, error));
  } finally {
    rmSync(draft, { force: true });
  }
  return {
    refresh() {
      // If the lock file was deleted, presumably to start another `hunt` command, do not recreate it.
      ignoringErrors(() => utimesSync(file, new Date(), new Date()));
    },
    release: () => rmSync(file, { force: true }),
  };
}

/** The error codes of file systems that do not support hard links, as on many USB drives. */
const NO_LINKS: ReadonlySet<string | undefined> = new Set(["EPERM", "ENOTSUP", "EOPNOTSUPP", "ENOSYS"]);

/** Creates `file` with the contents of `draft`, and fails if `file` already exists. */
function claim(draft: string, file: string): void {
  try {
    linkSync(draft, file);
  } catch (error) {
    if (!NO_LINKS.has((error as NodeJS.ErrnoException).code)) throw error;
    copyFileSync(draft, file, constants.COPYFILE_EXCL);
  }
}

function throwIfLocked(file: string): void {
  if (!isHeld(file)) return;
  const [pid, host] = readFileSync(file, "utf8").trim().split(" ");
  throw new UsageError(
    `${file}: process ${pid} on ${host} is already running a hunt in this folder; stop it first, or use another --folder`,
  );
}

function isHeld(file: string): boolean {
  const found = statSync(file, { throwIfNoEntry: false });
  if (found === undefined || Date.now() - found.mtimeMs > STALE_MS) return false;
  const [pid, host] = readFileSync(file, "utf8").trim().split(" ");
  return host !== undefined && (host !== hostname() || isRunning(Number(pid)));
}

function isRunning(pid: number): boolean {
  // After a container restart, this process may have the same pid as the lock's previous owner.
  if (!(pid > 0) || pid === process.pid) return false;
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}
