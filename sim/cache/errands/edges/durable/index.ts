import type { EdgeChecks } from "../edge-check.ts";
import { checkCrampedStarts } from "./cramped-starts.ts";
import { checkDiskCalls } from "./disk-calls.ts";
import { checkFolderOwners } from "./folder-owners.ts";
import { checkFolderRace } from "./folder-races.ts";
import { checkJournalBytes } from "./journal-bytes.ts";
import { checkJournalSteps } from "./journal-steps.ts";
import { checkOtherReleases } from "./other-releases.ts";
import { checkPromisesAndVotes } from "./promises-and-votes.ts";
import { checkReadJournals } from "./read-journals.ts";
import { checkReserves } from "./reserves.ts";
import { checkSnapshotFiles } from "./snapshot-files.ts";
import { checkUnluckyExport } from "./unlucky-exports.ts";
import { checkUnluckyJournal } from "./unlucky-journals.ts";
import { checkWaitingRequests } from "./waiting-requests.ts";

/** The checks of journals, snapshots and restarts. */
export const DURABLE_CHECKS = {
  "cramped-starts": checkCrampedStarts,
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
  "unlucky-export": checkUnluckyExport,
  "unlucky-journal": checkUnluckyJournal,
  "waiting-requests": checkWaitingRequests,
} as const satisfies Partial<EdgeChecks>;
