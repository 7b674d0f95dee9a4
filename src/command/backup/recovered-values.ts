/** The second half of `recover`: a starting node imports the snapshot that the command left in its folder. */
import { ms } from "@phyxius/clock";
import { join } from "node:path";
import { messageOf, UnavailableError } from "../../base/errors.ts";
import type { Problem } from "../../cluster/problems.ts";
import type { Cache } from "../../node/cache.ts";
import { replicaOf } from "../../node/replica.ts";
import type { Backups, ImportResult } from "../../operations/backup/backups.ts";
import { syncFolder } from "../../storage/wal/folders.ts";
import { recoveredSnapshotIn } from "../../storage/wal/recovery-files.ts";
import type { SnapshotEntry } from "../../storage/wal/snapshot-format.ts";
import type { Log } from "../log.ts";
import type { Platform } from "../platform.ts";
import { type Counts, MissingValuesError, restoreWithoutEvictions, summaryOf } from "./restore-snapshot.ts";

interface ImportContext {
  readonly log: Log;
  readonly onProblem: (problem: Problem) => void;
  readonly signal: AbortSignal | undefined;
}

/**
 * A missing value that would expire within this time counts as expired, because the clocks of the nodes may
 * differ.
 */
const EXPIRY_MARGIN_MS = 5000;
/** Repair gets this many pauses to reduce the number of missing copies. */
const IDLE_PAUSES_MAX = 15;
const PAUSE_MS = ms(1000);
const CONFLICT =
  'If "recover" ran on several nodes, those keys may now have outdated values: see docs/cache/runbooks.md#lost-majority';

/**
 * Imports the snapshot that the `recover` command left in the folder. The file is deleted only when all
 * values are stored, so the next start resumes an interrupted import.
 * @throws Error if some values were not imported. The node must not become ready then, because the operator
 * takes readiness to mean that the recovery is complete.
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
  const replica = replicaOf(cache);
  if (replica === null) return;
  const message = "importing the values that were recovered from the previous cluster";
  log("info", message, { file });
  // Report the import as the current problem, or /readyz would keep showing earlier advice, such as to empty
  // the other nodes' folders.
  onProblem({ code: "waiting", address: null, message: `this node is ${message}` });
  const importBatch = async (entries: readonly SnapshotEntry[]): Promise<readonly ImportResult[]> => {
    signal?.throwIfAborted();
    const results = await replica.backups.importBatch(entries, "keep-newer");
    const soonMs = platform.clock.now().wallMs + EXPIRY_MARGIN_MS;
    return results.map((result, index) => {
      if (result !== "removed" && result !== "undecidable") return result;
      return (entries[index]?.untilMs ?? Infinity) <= soonMs ? "expired" : "removed";
    });
  };
  const importAll = async (): Promise<Counts> => {
    const countEvictions = async (): Promise<number> => cache.getStats().evictions;
    const counts = await restoreWithoutEvictions(platform, file, importBatch, countEvictions);
    if (counts.removed === 0) return counts;
    throw new MissingValuesError(
      `${counts.removed} of the ${counts.total} values in ${file} were evicted or deleted in the new cluster`,
    );
  };
  try {
    const counts = await importAll();
    // Peers may have less memory and evict imported values, which this node would not notice. So run a second
    // pass, which reads every value back, and then compare the replicas.
    if (replica.hasPeers()) {
      await importAll();
      await awaitAllCopies(platform, replica.backups, { log, onProblem, signal });
    }
    await computer.rm(file);
    await syncFolder(computer, folder);
    if (counts.superseded === 0) log("info", summaryOf(file, counts));
    else log("warn", `${summaryOf(file, counts)} ${CONFLICT}`);
  } catch (error) {
    const advice =
      error instanceof MissingValuesError
        ? `To import all values, stop all nodes, raise --max-memory on each, delete ${join(folder, "log")}, empty the folders of the other nodes, and start all nodes again`
        : "The next start resumes it";
    throw new Error(
      `the recovery is incomplete: ${messageOf(error)}. ${advice}. To start without the remaining values, move ${file} away; "phyxius-cache restore" can import it later`,
      { cause: error },
    );
  }
}

/** Waits until each reachable replica has all of its values, for as long as repair makes progress. */
async function awaitAllCopies(
  { clock }: Platform,
  backups: Backups,
  { log, onProblem, signal }: ImportContext,
): Promise<void> {
  let fewest = Infinity;
  for (let idlePauses = 0; ; idlePauses++, await clock.sleep(PAUSE_MS)) {
    signal?.throwIfAborted();
    const isLastAttempt = idlePauses >= IDLE_PAUSES_MAX;
    const found = await backups.findMissingCopies(EXPIRY_MARGIN_MS).catch((error: unknown) => {
      if (isLastAttempt || !(error instanceof UnavailableError)) throw error;
      return null;
    });
    if (found === null) continue;
    const total = [...found.counts.values()].reduce((sum, count) => sum + count, 0);
    if (total === 0) {
      for (const name of found.unchecked)
        log("warn", `could not check that "${name}" has the recovered values: it is down or catching up`);
      return;
    }
    const lacks = [...found.counts].map(([name, count]) => `"${name}" lacks ${count} values`).join(", ");
    if (total < fewest) {
      [fewest, idlePauses] = [total, 0];
      const message = `${lacks}. If the nodes do not catch up, raise --max-memory on each`;
      onProblem({
        code: "waiting",
        address: null,
        message: `this node is importing the values, and ${message}`,
      });
    } else if (isLastAttempt) throw new MissingValuesError(lacks);
  }
}
