/** The second half of `recover`: a starting node imports the snapshot that the command left in its folder. */
import { messageOf } from "../../base/errors.ts";
import type { Problem } from "../../cluster/problems.ts";
import type { Cache } from "../../node/cache.ts";
import { replicaOf } from "../../node/replica.ts";
import { syncFolder } from "../../storage/wal/folders.ts";
import { recoveredSnapshotIn } from "../../storage/wal/recovery-files.ts";
import type { Log } from "../log.ts";
import type { Platform } from "../platform.ts";
import { restoreSnapshot, summaryOf } from "./restore-snapshot.ts";

interface ImportContext {
  readonly log: Log;
  readonly onProblem: (problem: Problem) => void;
  readonly signal: AbortSignal | undefined;
}

const CONFLICT =
  'If "recover" ran on several nodes, those keys may now have outdated values: see docs/cache/runbooks.md#lost-majority';

/**
 * The file is deleted only when all values are stored, so the next start resumes an interrupted import.
 * @throws Error if values are left, because readiness tells the operator that the recovery is complete
 */
export async function importRecovered(
  platform: Platform,
  cache: Cache,
  folder: string,
  { log, onProblem, signal }: ImportContext,
): Promise<void> {
  const { computer } = platform;
  const file = recoveredSnapshotIn(folder);
  if ((await computer.stat(file).catch(() => null)) === null) return;
  const backups = replicaOf(cache)?.backups;
  if (backups === undefined) return;
  const message = "importing the values that were recovered from the previous cluster";
  log("info", message, { file });
  // Report the import as the current problem, or /readyz would keep showing earlier advice, such as to empty the other nodes'
  // folders.
  onProblem({ code: "waiting", address: null, message: `this node is ${message}` });
  try {
    const counts = await restoreSnapshot(platform, file, (entries) => {
      signal?.throwIfAborted();
      return backups.importBatch(entries, "keep-newer");
    });
    await computer.rm(file);
    await syncFolder(computer, folder);
    if (counts.superseded === 0) log("info", summaryOf(file, counts));
    else log("warn", `${summaryOf(file, counts)} ${CONFLICT}`);
  } catch (error) {
    throw new Error(
      `the recovery is incomplete: ${messageOf(error)}. The next start resumes it. To start without the remaining values, move ${file} away; "phyxius-cache restore" can import it later`,
      { cause: error },
    );
  }
}
