/** Promises that show only at an edge: at a limit, or at one exact moment. Each check opens what it needs, and draws its inputs. */
import { type Clock, createControlledClock } from "@phyxius/clock";
import type { Pick } from "../drawn-messages.ts";
import { checkCrampedComparison, checkCrampedHandover } from "./cramped-replicas.ts";
import { checkHalfClearing, checkListedTags, checkTagAfterRead } from "./ended-generations.ts";
import { checkSums } from "./exact-sums.ts";
import { checkLongLoads, checkPauses, checkWaitingWrites } from "./exact-times.ts";
import { checkFollowedRestart } from "./followed-restarts.ts";
import { checkLargeValues, checkOvertakenValues } from "./large-values.ts";
import { checkLateAnswers, checkSlowExport } from "./late-generations.ts";
import { checkChangedZones, checkPlannedMembers } from "./planned-members.ts";
import { checkSilentNodes } from "./silent-nodes.ts";
import { checkSlowLoads } from "./slow-loads.ts";
import { oneOf, START_MS } from "./timed-cluster.ts";

/** Those with several stories are there twice. */
const CHECKS: readonly ((pick: Pick, clock: Clock) => string | null | Promise<string | null>)[] = [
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
  checkFollowedRestart,
];

/** Tries one of them. Returns what is wrong, or null. */
export async function checkEdge(pick: Pick): Promise<string | null> {
  return oneOf(pick, CHECKS)(pick, createControlledClock({ initialTime: START_MS }));
}
