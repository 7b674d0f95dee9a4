/**
 * `recover` turns a stopped node's write-ahead log into a snapshot, and moves the log aside. The node then starts like a new one, founds a
 * cluster with other empty nodes, and imports the snapshot (`recovered-values.ts`). No vote, term or identity of the old cluster carries over.
 */
import { join } from "node:path";
import { type Clock, createSystemClock } from "@phyxius/clock";
import type { RecordMap } from "../../base/records/record-map.ts";
import { formatVersion } from "../../base/version.ts";
import { readJournal } from "../../node/open-cache.ts";
import { heldValues, type Lookup, NO_GROUP } from "../../operations/held-values.ts";
import { createAbsoluteTtlClock } from "../../storage/ttl/ttl-clock.ts";
import { readCopies } from "../../storage/wal/copies-file.ts";
import { UnopenedError } from "../../storage/wal/disk.ts";
import { createFileDisk } from "../../storage/wal/file-disk.ts";
import { COMPUTER } from "../../storage/wal/file-system.ts";
import { syncFolder } from "../../storage/wal/folders.ts";
import type { IncarnationState } from "../../storage/wal/log-format.ts";
import type { FoundLog } from "../../storage/wal/read-log.ts";
import { type SnapshotEntry, writeSnapshot } from "../../storage/wal/snapshot-format.ts";
import type { Settings } from "../settings.ts";
import { UsageError } from "../usage-error.ts";
import { recoveredSnapshotIn } from "./recovered-values.ts";
import { LOCAL_FILES } from "./restore-snapshot.ts";

interface RecoverOptions {
  readonly isConfirmed: boolean;
  readonly print: (text: string) => void;
}

const DEFAULT_REPLICATION = 3;
const NEXT_STEP =
  "Do not recover a second node. Start this node as before, and the other nodes with empty folders. This node is ready once it has imported the values.";

/** @throws UsageError, DiskError */
export async function runRecover(settings: Settings, { isConfirmed, print }: RecoverOptions): Promise<void> {
  const { journal: folder } = settings;
  if (folder === undefined)
    throw new UsageError("recover needs the folder of the surviving node: pass --journal FOLDER");
  const snapshot = recoveredSnapshotIn(folder);
  if ((await COMPUTER.stat(snapshot).catch(() => null)) !== null)
    throw new UsageError(
      `${snapshot} has values of an earlier recovery that are not imported yet: start the nodes to import them, or move that file away`,
    );
  const clock = createSystemClock();
  const replication = (await readCopies(folder)) ?? settings.replication ?? DEFAULT_REPLICATION;
  // The open disk locks the folder, so no node can start on it meanwhile.
  const disk = createFileDisk(folder);
  try {
    const found = await readJournal(disk, replication, { clock });
    const state = requireUsable(folder, found);
    let count = 0;
    for await (const _ of liveValues(found.records, clock)) count++;
    print(`The log of ${state.node} in ${folder} has ${count} values.`);
    print(
      [
        "A new cluster with these values gives up the following guarantees:",
        ...risksOf(state, replication),
      ].join("\n- "),
    );
    if (!isConfirmed)
      throw new UsageError(
        "nothing was changed. If the other disks are permanently lost, repeat the command with --yes",
      );
    await writeSnapshot(LOCAL_FILES, snapshot, ".new", liveValues(found.records, clock));
  } catch (error) {
    await disk.close();
    if (!(error instanceof UnopenedError)) throw error;
    throw new UsageError(`${error.message}. Stop the node first, and run this command as the node's user`);
  }
  const oldLog = join(folder, `log.before-recovery-${Math.trunc(clock.now().wallMs)}`);
  await COMPUTER.rename(join(folder, "log"), oldLog).finally(() => disk.close());
  await syncFolder(COMPUTER, folder);
  print(`The old log is now ${oldLog}. Delete it when the new cluster works.\n${NEXT_STEP}`);
}

function requireUsable(folder: string, { status, life, problem }: FoundLog): IncarnationState {
  if (status === "none")
    throw new UsageError(`${folder} has no write-ahead log: pass the node's folder as --journal`);
  if (status === "whole" && life !== null) return life;
  throw new UsageError(
    `the log in ${folder} is damaged (${problem}), so any of its values may be outdated: recover another node, or restore a backup`,
  );
}

function risksOf({ node, isWhole, membership }: IncarnationState, replication: number): string[] {
  const members = membership?.configuration.members.length ?? 1;
  return [
    `Acknowledged writes that had not reached ${node} are lost, so replaced and deleted values can return.`,
    "A write that was never acknowledged can take effect, and a transaction can be applied in part.",
    "All locks are released. Versions and fencing tokens cannot be compared with those of the old cluster.",
    ...(members > replication
      ? [`Each key was on ${replication} of ${members} nodes. The keys that ${node} did not store are lost.`]
      : []),
    ...(isWhole
      ? []
      : [
          `${node} was still catching up, so it may lack most values. Prefer another node's folder, or a backup.`,
        ]),
  ];
}

/** Without a quorum, the node's own records must say which namespaces and tags were cleared. */
function liveValues(records: RecordMap, clock: Clock): AsyncGenerator<SnapshotEntry> {
  const generationOf: Lookup = async (group) => {
    const record = records.get(group);
    if (record === undefined) return NO_GROUP;
    const version = formatVersion(record.version);
    return { version, name: `${version} ${record.value ?? ""}` };
  };
  return heldValues({ clock, ttl: createAbsoluteTtlClock(clock) }, () => records.values(), generationOf);
}
