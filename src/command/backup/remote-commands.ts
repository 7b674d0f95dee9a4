/** `backup` and `restore`, which work through a running node. Each returns a summary for the operator. */
import { messageOf } from "../../base/errors.ts";
import type { ImportResult } from "../../operations/backup/backups.ts";
import type { ValuePage } from "../../operations/backup/cluster-values.ts";
import type { ImportMode } from "../../operations/backup/import-entry.ts";
import { COMPUTER } from "../../storage/wal/file-system.ts";
import { type SnapshotEntry, writeSnapshot } from "../../storage/wal/snapshot-format.ts";
import type { Settings } from "../settings.ts";
import { connectToNode, type NodeConnection, ReplyError } from "./node-connection.ts";
import { LOCAL_FILES, restoreSnapshot, RETRY_PAUSES_MS, sleep } from "./restore-snapshot.ts";

export async function runBackup(settings: Settings, file: string): Promise<string> {
  const node = await connectToNode(settings);
  try {
    // With a shared name, one of two overlapping backups could install the unfinished file of the other.
    const suffix = `.${COMPUTER.drawDigits()}.partial`;
    return `Saved ${await writeSnapshot(LOCAL_FILES, file, suffix, clusterValues(node))} values to ${file}.`;
  } finally {
    node.close();
  }
}

async function* clusterValues(node: NodeConnection): AsyncGenerator<SnapshotEntry> {
  for (let cursor: number | null = 0; cursor !== null;) {
    const page: ValuePage = await readPage(node, cursor, RETRY_PAUSES_MS);
    yield* page.entries;
    cursor = page.next;
  }
}

async function readPage(
  node: NodeConnection,
  cursor: number,
  [pauseMs, ...laterPausesMs]: readonly number[],
): Promise<ValuePage> {
  try {
    return JSON.parse(await node.send("SNAPSHOT.READ", String(cursor))) as ValuePage;
  } catch (error) {
    if (pauseMs === undefined || !(error instanceof ReplyError))
      throw new Error(`the backup failed, and any previous file is unchanged: ${messageOf(error)}`, {
        cause: error,
      });
    await sleep(pauseMs);
    return readPage(node, cursor, laterPausesMs);
  }
}

export async function runRestore(settings: Settings, file: string, mode: ImportMode): Promise<string> {
  const node = await connectToNode(settings);
  try {
    return await restoreSnapshot(
      file,
      async (entries) =>
        JSON.parse(await node.send("SNAPSHOT.IMPORT", mode, JSON.stringify(entries))) as ImportResult[],
    );
  } finally {
    node.close();
  }
}
