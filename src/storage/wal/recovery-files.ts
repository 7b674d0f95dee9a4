/** The files in a node's folder that belong to a recovery from a lost majority: see `docs/decisions/0081-cluster-identity.md`. */
import { join } from "node:path";
import { SIZES } from "../../base/sizes.ts";
import { errorCode } from "./error-code.ts";
import type { Computer } from "./file-system.ts";
import { makeFolder, syncFolder } from "./folders.ts";
import { createSnapshotFiles } from "./snapshot-file.ts";
import { readSnapshotHeader, type SnapshotPlace } from "./snapshot-format.ts";

/** One run of `phyxius-cache recover`. */
export interface Recovery {
  readonly id: string;
  /** The node on whose folder the command ran. It imports the values into the new cluster. */
  readonly survivor: string;
  /** The identity of the cluster that the survivor has left, or null if that cluster had none. */
  readonly leftClusterId: string | null;
}

/** Exists on the survivor until all of its values are imported. Its header has the `Recovery`. */
export const recoveredSnapshotIn = (folder: string): string => join(folder, "recovered.snapshot");

/** Exists on each other node of the new cluster until that node has learned that the import is complete. */
export const recoveryMarkerIn = (folder: string): string => join(folder, "recovering");

export function snapshotsOn(computer: Computer): SnapshotPlace {
  return { files: createSnapshotFiles(computer), bytesPerPart: SIZES.snapshotBytesPerPart };
}

/** Null also for the snapshot of an earlier release, and for a damaged one, which the import reports. */
export async function readOwnRecovery(computer: Computer, folder: string): Promise<Recovery | null> {
  const header = await readSnapshotHeader(snapshotsOn(computer), recoveredSnapshotIn(folder));
  return (header?.["recovery"] as Recovery | undefined) ?? null;
}

export async function readRecoveryMarker(computer: Computer, folder: string): Promise<Recovery | null> {
  try {
    return JSON.parse(await computer.readFile(recoveryMarkerIn(folder), "utf8")) as Recovery;
  } catch (error) {
    // A crash can tear the marker only before the node has a log. Opening the log reports a folder that cannot be read.
    if (error instanceof SyntaxError || errorCode(error) !== "") return null;
    throw error;
  }
}

/** Resolves when the change would survive a power loss. Null removes the marker. */
export async function writeRecoveryMarker(
  computer: Computer,
  folder: string,
  recovery: Recovery | null,
): Promise<void> {
  if (recovery === null) await computer.rm(recoveryMarkerIn(folder), { force: true });
  else {
    await makeFolder(computer, folder);
    const file = await computer.open(recoveryMarkerIn(folder), "w+");
    try {
      await file.writeFile(`${JSON.stringify(recovery)}\n`);
      await file.sync();
    } finally {
      await file.close();
    }
  }
  await syncFolder(computer, folder);
}
