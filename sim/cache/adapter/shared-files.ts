/** The file system for exports, which all machines of a run share like a network drive. */
import { createSnapshotFiles } from "../../../src/storage/wal/snapshot-file.ts";
import { sharedInRun } from "./shared-in-run.ts";
import { computerOf } from "./simulated-computer.ts";

export const sharedFiles = sharedInRun(() => createSnapshotFiles(computerOf()));
