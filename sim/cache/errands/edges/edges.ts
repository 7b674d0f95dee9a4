/** Promises that show only at an edge: at a limit, or at one exact moment. Each check opens what it needs, and draws its inputs. */
import { createControlledClock } from "@phyxius/clock";
import type { Pick } from "../drawn-messages.ts";
import { checkDroppedCopies, checkMissedInvalidation, checkSplitOwners } from "./backed-copies.ts";
import { checkBusyBarriers } from "./busy-barriers.ts";
import { checkCountedRepairs } from "./counted-repairs.ts";
import { checkCrampedComparison, checkCrampedHandover } from "./cramped-replicas.ts";
import { checkCutOffWriters, checkWritesBeyondRoom } from "./crowded-writes.ts";
import { checkDriftingEnds } from "./drifting-ends.ts";
import { checkAwaitedVote, checkRareWrite, checkSilentOfFive } from "./empty-voters.ts";
import { checkHalfClearing, checkListedTags, checkTagAfterRead } from "./ended-generations.ts";
import { checkSums } from "./exact-sums.ts";
import { checkLongLoads, checkPauses, checkWaitingWrites } from "./exact-times.ts";
import { checkFailingPrimaries } from "./failing-primaries.ts";
import { checkFarClocks } from "./far-clocks.ts";
import { checkFolderRace } from "./folder-races.ts";
import { checkFollowedOutages } from "./followed-outages.ts";
import { checkFollowedRestart } from "./followed-restarts.ts";
import { checkFollowedRivals } from "./followed-rivals.ts";
import { checkForgottenChange } from "./forgotten-changes.ts";
import { checkFollowedForgetting, checkForgottenBesideSilent } from "./forgotten-deletions.ts";
import { checkForgottenKeys } from "./forgotten-keys.ts";
import { checkGoneOwners } from "./gone-owners.ts";
import { checkIdleNodes } from "./idle-nodes.ts";
import { checkKeptPromises } from "./kept-promises.ts";
import { checkKeptVotes } from "./kept-votes.ts";
import { checkLargeValues, checkOvertakenValues } from "./large-values.ts";
import { checkLateAnswers, checkSlowExport, checkTwinClearings } from "./late-generations.ts";
import { checkLateGiver } from "./late-givers.ts";
import { checkLeftReaders } from "./left-readers.ts";
import { checkCutOffPages, checkMovedPages, checkTwinKeys } from "./listed-pages.ts";
import { checkLineCosts, checkLoadLines } from "./load-lines.ts";
import { checkLongKeys } from "./long-keys.ts";
import { checkLostConductor } from "./lost-conductors.ts";
import { checkRefusedRecords, checkSlowRounds } from "./made-room.ts";
import { checkManyKeys } from "./many-keys.ts";
import { checkMissedWrites } from "./missed-writes.ts";
import { checkMixedEnds } from "./mixed-ends.ts";
import { checkMovingKeys } from "./moving-keys.ts";
import { checkLoneMember, checkOvertakenChange, checkOvertakenRead } from "./overtaken-members.ts";
import {
  checkDeletedLeftovers,
  checkReplacedTags,
  checkRetaggedCounts,
  checkTakenLeftovers,
} from "./overtaken-tags.ts";
import { START_MS } from "./own-time.ts";
import { checkPageSizes } from "./page-sizes.ts";
import { checkChangedZones, checkPlannedMembers } from "./planned-members.ts";
import { checkRepeatedRequests } from "./repeated-requests.ts";
import { checkRetryWaits } from "./retry-waits.ts";
import { checkReturningOwners } from "./returning-owners.ts";
import { checkRivalClears } from "./rival-clears.ts";
import { checkRivalLoads } from "./rival-loads.ts";
import { checkCosts, checkHedgedReads, checkLastKeys } from "./round-trips.ts";
import { checkSettledOrder } from "./settled-order.ts";
import { checkLongSearches, checkShortSteps } from "./short-steps.ts";
import { checkSilentMembers } from "./silent-members.ts";
import { checkSilentNodes } from "./silent-nodes.ts";
import { checkSilentOwners } from "./silent-owners.ts";
import { checkSleptCopies } from "./slept-copies.ts";
import { checkLateHits, checkUsualDeadlines } from "./slow-answers.ts";
import { checkSlowLoads } from "./slow-loads.ts";
import { checkSteppedClocks } from "./stepped-clocks.ts";
import { oneOf } from "./timed-cluster.ts";
import { checkBlindLoads, checkLoadEnds, checkOneCallForMany } from "./troubled-loads.ts";
import { checkLostConfirmation, checkRenewedMeanwhile } from "./unheard-answers.ts";
import { checkUnheardDecision } from "./unheard-decisions.ts";
import { checkUnknownTags } from "./unknown-tags.ts";
import { checkUnluckyExport } from "./unlucky-exports.ts";
import { checkUnluckyJournal } from "./unlucky-journals.ts";
import { checkUnreadableValue } from "./unreadable-values.ts";
import { checkSharedTrips, checkTurns } from "./waiting-calls.ts";
import { checkWaysOfValues } from "./ways-of-values.ts";
import { checkWrongStamps } from "./wrong-stamps.ts";
import type { EdgeCheck } from "./edge-check.ts";
import { BACKGROUND_CHECKS } from "./background/index.ts";
import { DURABLE_CHECKS } from "./durable/index.ts";
import { NEAR_CHECKS } from "./near/index.ts";
import { MEMBER_CHECKS } from "./members/index.ts";
import { PRIMARY_CHECKS } from "./primary/index.ts";
import { CALL_CHECKS } from "./calls/index.ts";
import { LOAD_CHECKS } from "./loads/index.ts";
import { PAXOS_CHECKS } from "./paxos/index.ts";
import { REPLICATION_CHECKS } from "./replication/index.ts";

/** Those with several stories are there twice. */
export const EDGE_CHECKS: readonly EdgeCheck[] = [
  checkSums,
  checkLargeValues,
  checkLargeValues,
  checkOvertakenValues,
  checkSlowLoads,
  checkWaitingWrites,
  checkLongLoads,
  checkPauses,
  checkTagAfterRead,
  checkHalfClearing,
  checkListedTags,
  checkPlannedMembers,
  checkChangedZones,
  checkSilentNodes,
  checkSilentNodes,
  checkCrampedComparison,
  checkCrampedHandover,
  checkLateAnswers,
  checkSlowExport,
  checkTwinClearings,
  checkFollowedRestart,
  checkUnluckyJournal,
  checkUnluckyExport,
  checkFolderRace,
  checkForgottenKeys,
  checkCosts,
  checkHedgedReads,
  checkTurns,
  checkSharedTrips,
  checkLostConfirmation,
  checkRenewedMeanwhile,
  checkDroppedCopies,
  checkSplitOwners,
  checkSlowRounds,
  checkShortSteps,
  checkLongSearches,
  checkRefusedRecords,
  checkBusyBarriers,
  checkOvertakenRead,
  checkOvertakenChange,
  checkLoneMember,
  checkRareWrite,
  checkAwaitedVote,
  checkSilentOfFive,
  checkRepeatedRequests,
  checkFailingPrimaries,
  checkFollowedOutages,
  checkMovedPages,
  checkTwinKeys,
  checkLineCosts,
  checkLoadLines,
  checkDeletedLeftovers,
  checkReplacedTags,
  checkRetaggedCounts,
  checkTakenLeftovers,
  checkRetryWaits,
  checkSteppedClocks,
  checkBlindLoads,
  checkLoadEnds,
  checkOneCallForMany,
  checkWrongStamps,
  checkWrongStamps,
  checkKeptPromises,
  checkForgottenChange,
  checkUnreadableValue,
  checkLateHits,
  checkUsualDeadlines,
  checkUsualDeadlines,
  checkSettledOrder,
  checkGoneOwners,
  checkDriftingEnds,
  checkMissedWrites,
  checkSilentMembers,
  checkIdleNodes,
  checkMovingKeys,
  checkSilentOwners,
  checkRivalLoads,
  checkLeftReaders,
  checkFarClocks,
  checkManyKeys,
  checkMixedEnds,
  checkFollowedRivals,
  checkLostConductor,
  checkReturningOwners,
  checkSleptCopies,
  checkRivalClears,
  checkCutOffPages,
  checkLongKeys,
  checkLastKeys,
  checkCountedRepairs,
  checkUnknownTags,
  checkUnheardDecision,
  checkWaysOfValues,
  checkMissedInvalidation,
  checkCutOffWriters,
  checkWritesBeyondRoom,
  checkForgottenBesideSilent,
  checkFollowedForgetting,
  checkKeptVotes,
  checkPageSizes,
  checkLateGiver,
  ...BACKGROUND_CHECKS,
  ...DURABLE_CHECKS,
  ...NEAR_CHECKS,
  ...MEMBER_CHECKS,
  ...PRIMARY_CHECKS,
  ...CALL_CHECKS,
  ...LOAD_CHECKS,
  ...PAXOS_CHECKS,
  ...REPLICATION_CHECKS,
];

/** Tries one of them. Returns what is wrong, or null. */
export async function checkEdge(pick: Pick): Promise<string | null> {
  return oneOf(pick, EDGE_CHECKS)(pick, createControlledClock({ initialTime: START_MS }));
}
