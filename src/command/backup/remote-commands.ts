/** `backup` and `restore`, which work through a running node. Each returns a summary for the operator. */
import { type Clock, ms } from "@phyxius/clock";
import { messageOf } from "../../base/errors.ts";
import type { ImportResult } from "../../operations/backup/backups.ts";
import type { ValuePage } from "../../operations/backup/cluster-values.ts";
import type { ImportMode } from "../../operations/backup/import-entry.ts";
import { snapshotsOn } from "../../storage/wal/recovery-files.ts";
import { readSnapshot, type SnapshotEntry, writeSnapshot } from "../../storage/wal/snapshot-format.ts";
import { type Platform, systemPlatform } from "../platform.ts";
import type { Settings } from "../settings.ts";
import { connectToNode, type NodeConnection, ReplyError } from "./node-connection.ts";
import {
  MissingValuesError,
  restoreWithoutEvictions,
  RETRY_PAUSES_MS,
  summaryOf,
} from "./restore-snapshot.ts";

/**
 * A backup never replaces a file with this many times more values, which after a data loss may be the only
 * copy.
 */
const SHRINK_FACTOR_MAX = 10;

export async function runBackup(
  settings: Settings,
  file: string,
  platform = systemPlatform(settings.journal),
): Promise<string> {
  const node = await connectToNode(settings, platform);
  try {
    // Use a unique temporary name. Otherwise one of two concurrent backups could install the other's
    // unfinished file.
    const suffix = `.${platform.computer.drawDigits()}.partial`;
    const values = clusterValues(platform, node, file);
    return `Saved ${await writeSnapshot(snapshotsOn(platform.computer), file, suffix, values)} values to ${file}.`;
  } finally {
    node.close();
  }
}

async function* clusterValues(
  platform: Platform,
  node: NodeConnection,
  file: string,
): AsyncGenerator<SnapshotEntry> {
  let count = 0;
  for (let cursor: number | null = 0; cursor !== null;) {
    const page: ValuePage = await readPage(platform.clock, node, cursor, RETRY_PAUSES_MS);
    yield* page.entries;
    count += page.entries.length;
    cursor = page.next;
  }
  // A missing or damaged file needs no protection.
  const previous = await countUnexpired(platform, file).catch(() => 0);
  if (previous > count * SHRINK_FACTOR_MAX)
    throw new Error(
      `${file} was not replaced: it has ${previous} unexpired values, but the cluster has only ${count}. If the cluster has lost data, restore that file. Otherwise delete it, or choose another name`,
    );
}

async function countUnexpired({ computer, clock }: Platform, file: string): Promise<number> {
  const { wallMs } = clock.now();
  let count = 0;
  for await (const entries of readSnapshot(snapshotsOn(computer), file))
    count += entries.filter(({ untilMs }) => untilMs > wallMs).length;
  return count;
}

async function readPage(
  clock: Clock,
  node: NodeConnection,
  cursor: number,
  [pauseMs, ...laterPausesMs]: readonly number[],
): Promise<ValuePage> {
  try {
    return JSON.parse(await node.send("SNAPSHOT.READ", String(cursor))) as ValuePage;
  } catch (error) {
    const problem = `the backup failed, and any previous file is unchanged: ${messageOf(error)}`;
    if (!(error instanceof ReplyError)) throw new Error(problem, { cause: error });
    if (pauseMs === undefined)
      throw new Error(`${problem}. Fix that, and repeat the backup`, { cause: error });
    await clock.sleep(ms(pauseMs));
    return readPage(clock, node, cursor, laterPausesMs);
  }
}

export async function runRestore(
  settings: Settings,
  file: string,
  mode: ImportMode,
  platform = systemPlatform(),
): Promise<string> {
  const node = await connectToNode(settings, platform);
  try {
    const counts = await restoreWithoutEvictions(
      platform,
      file,
      async (entries) =>
        JSON.parse(await node.send("SNAPSHOT.IMPORT", mode, JSON.stringify(entries))) as ImportResult[],
      () => evictionsOf(node),
    ).catch((error: unknown) => {
      if (!(error instanceof MissingValuesError)) throw error;
      const advice = "raise --max-memory, and repeat the restore with --overwrite";
      throw new Error(`${error.message}: ${advice}`, { cause: error });
    });
    const hint =
      counts.superseded > 0
        ? ` So up to ${counts.superseded} of the backup's ${counts.total} keys now have no value. Pass --overwrite to restore the written or deleted keys too.`
        : "";
    const summary = summaryOf(file, counts) + hint;
    if (counts.total === counts.expired)
      throw new Error(`${summary} The file has no live values: use another backup`);
    if (counts.stored === 0 && counts.superseded > 0) throw new Error(summary);
    return summary;
  } finally {
    node.close();
  }
}

async function evictionsOf(node: NodeConnection): Promise<number> {
  return Number(/^evicted_keys:(\d+)/m.exec(await node.send("INFO", "stats"))?.[1] ?? 0);
}
