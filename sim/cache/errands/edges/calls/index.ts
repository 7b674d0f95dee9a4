import type { EdgeChecks } from "../edge-check.ts";
import { checkAskedMembers } from "./asked-members.ts";
import { checkBatches, checkChangingSilence } from "./batches.ts";
import { checkBrokenCalls } from "./broken-calls.ts";
import { checkCallArguments } from "./call-arguments.ts";
import { checkCutOffWriters, checkWritesBeyondRoom } from "./crowded-writes.ts";
import { checkCallsAlone, checkCallsTogether } from "./every-call.ts";
import { checkSums } from "./exact-sums.ts";
import { checkLargeValues, checkOvertakenValues } from "./large-values.ts";
import { checkCutOffPages, checkMovedPages, checkTwinKeys } from "./listed-pages.ts";
import { checkJitter, checkPeeks, checkTurnsOfOthers } from "./lone-calls.ts";
import { checkLongKeys } from "./long-keys.ts";
import { checkLostNetworks } from "./lost-networks.ts";
import { checkManyKeys } from "./many-keys.ts";
import { checkMovedCount } from "./moved-counts.ts";
import { checkNodePromises } from "./node-promises.ts";
import { checkPageSizes } from "./page-sizes.ts";
import { checkProgramQuestions } from "./program-questions.ts";
import { checkRetryPhases } from "./retry-phases.ts";
import { checkRetryWaits } from "./retry-waits.ts";
import { checkSilentOwners } from "./silent-owners.ts";
import { checkLateHits, checkUsualDeadlines } from "./slow-answers.ts";
import { checkThrownPolicies } from "./thrown-policies.ts";
import { checkUnreadableValue } from "./unreadable-values.ts";
import { checkWaysOfValues } from "./ways-of-values.ts";

/** The checks of single calls, batches and listings. */
export const CALL_CHECKS = {
  "asked-members": checkAskedMembers,
  batches: checkBatches,
  "broken-calls": checkBrokenCalls,
  "call-arguments": checkCallArguments,
  "calls-alone": checkCallsAlone,
  "calls-together": checkCallsTogether,
  "changing-silence": checkChangingSilence,
  "cut-off-pages": checkCutOffPages,
  "cut-off-writers": checkCutOffWriters,
  jitter: checkJitter,
  "large-values": checkLargeValues,
  "late-hits": checkLateHits,
  "long-keys": checkLongKeys,
  "lost-networks": checkLostNetworks,
  "many-keys": checkManyKeys,
  "moved-count": checkMovedCount,
  "moved-pages": checkMovedPages,
  "node-promises": checkNodePromises,
  "overtaken-values": checkOvertakenValues,
  "page-sizes": checkPageSizes,
  peeks: checkPeeks,
  "program-questions": checkProgramQuestions,
  "retry-phases": checkRetryPhases,
  "retry-waits": checkRetryWaits,
  "silent-owners": checkSilentOwners,
  sums: checkSums,
  "thrown-policies": checkThrownPolicies,
  "turns-of-others": checkTurnsOfOthers,
  "twin-keys": checkTwinKeys,
  "unreadable-value": checkUnreadableValue,
  "usual-deadlines": checkUsualDeadlines,
  "ways-of-values": checkWaysOfValues,
  "writes-beyond-room": checkWritesBeyondRoom,
} as const satisfies Partial<EdgeChecks>;
