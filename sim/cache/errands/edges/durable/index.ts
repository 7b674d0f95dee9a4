import type { EdgeCheck } from "../edge-check.ts";
import { checkCrampedStarts } from "./cramped-starts.ts";
import { checkDiskCalls } from "./disk-calls.ts";
import { checkFolderOwners } from "./folder-owners.ts";
import { checkJournalBytes } from "./journal-bytes.ts";
import { checkJournalSteps } from "./journal-steps.ts";
import { checkOtherReleases } from "./other-releases.ts";
import { checkPromisesAndVotes } from "./promises-and-votes.ts";
import { checkReadJournals } from "./read-journals.ts";
import { checkReserves } from "./reserves.ts";
import { checkSnapshotFiles } from "./snapshot-files.ts";
import { checkWaitingRequests } from "./waiting-requests.ts";

/** The checks of journals, snapshots and restarts. */
export const DURABLE_CHECKS: readonly EdgeCheck[] = [
  checkCrampedStarts,
  checkDiskCalls,
  checkFolderOwners,
  checkJournalBytes,
  checkJournalSteps,
  checkOtherReleases,
  checkPromisesAndVotes,
  checkReadJournals,
  checkReserves,
  checkSnapshotFiles,
  checkWaitingRequests,
];
