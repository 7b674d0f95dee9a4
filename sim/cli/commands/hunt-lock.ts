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
import { UsageError } from "../usage-error.ts";
import { writeProblem } from "../write-problem.ts";

/** Keeps two hunts from writing the same report. A hunt that was killed leaves its lock, which then no longer counts. */
export interface HuntLock {
  /** Call this at least once a minute. */
  refresh(): void;
  release(): void;
}

/** A lock that was not refreshed for this long belongs to a hunt that is gone. */
const STALE_MS = 300_000;

/** Throws a UsageError if another hunt holds the lock. */
export function lockHunt(file: string): HuntLock {
  refuseHeld(file);
  const draft = `${file}.${process.pid}`;
  try {
    rmSync(file, { force: true });
    // Nobody must find the lock before it says whose it is.
    writeFileSync(draft, `${process.pid} ${hostname()}\n`);
    claim(draft, file);
  } catch (error) {
    refuseHeld(file);
    throw new UsageError(writeProblem(file, error));
  } finally {
    rmSync(draft, { force: true });
  }
  return {
    refresh() {
      try {
        utimesSync(file, new Date(), new Date());
      } catch {
        // Whoever deleted the file wants to start another hunt.
      }
    },
    release: () => rmSync(file, { force: true }),
  };
}

/** What file systems without hard links answer, such as that of a memory stick. */
const NO_LINKS: ReadonlySet<string | undefined> = new Set(["EPERM", "ENOTSUP", "EOPNOTSUPP", "ENOSYS"]);

/** Gives the draft its name, unless there is a file of that name. */
function claim(draft: string, file: string): void {
  try {
    linkSync(draft, file);
  } catch (error) {
    if (!NO_LINKS.has((error as NodeJS.ErrnoException).code)) throw error;
    copyFileSync(draft, file, constants.COPYFILE_EXCL);
  }
}

function refuseHeld(file: string): void {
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
  // In a container that was started again, this process may have the number of the one before.
  if (!(pid > 0) || pid === process.pid) return false;
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}
