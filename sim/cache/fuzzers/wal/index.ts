import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkStartsOnFullDisk } from "./full-disk-starts.ts";
import { checkDiskCalls } from "./file-disk.ts";
import { checkFolderOwners } from "./folder-lock.ts";
import { checkFolderRace } from "./folder-races.ts";
import { checkJournalBytes } from "./log-format.ts";
import { checkJournalSteps } from "./record-log.ts";
import { checkOtherReleases } from "./other-releases.ts";
import { checkPromisesAndVotes } from "./promises-and-votes.ts";
import { checkReadJournals } from "./read-log.ts";
import { checkReserves } from "./disk-reserve.ts";
import { checkSnapshotFiles } from "./snapshot-files.ts";
import { checkExportFaults } from "./export-faults.ts";
import { checkJournalFaults } from "./file-faults.ts";
import { checkWaitingRequests } from "./waiting-requests.ts";

export const WAL_FUZZERS = {
  "cramped-starts": checkStartsOnFullDisk,
  "disk-calls": checkDiskCalls,
  "folder-owners": checkFolderOwners,
  "folder-race": checkFolderRace,
  "journal-bytes": checkJournalBytes,
  "journal-steps": checkJournalSteps,
  "other-releases": checkOtherReleases,
  "promises-and-votes": checkPromisesAndVotes,
  "read-journals": checkReadJournals,
  reserves: checkReserves,
  "snapshot-files": checkSnapshotFiles,
  "unlucky-export": checkExportFaults,
  "unlucky-journal": checkJournalFaults,
  "waiting-requests": checkWaitingRequests,
} as const satisfies Record<string, Fuzzer>;
