/** The files to which nodes export their values. All machines of a run have the same ones, as on a network drive. */
import { createSnapshotFiles } from "../../../src/storage/wal/snapshot-file.ts";
import { FileTree } from "../../engine/world/disks/file-tree.ts";
import { sharedInRun } from "./shared-in-run.ts";
import { computerOf } from "./simulated-computer.ts";

export const sharedFiles = sharedInRun(() => createSnapshotFiles(computerOf(new FileTree(() => 0))));
