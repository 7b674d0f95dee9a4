import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkAskedMembers } from "./ask-during-reconfiguration.ts";
import { checkBatches, checkChangingSilence } from "./batches.ts";
import { checkBrokenCalls } from "./interrupted-calls.ts";
import { checkCallArguments } from "./call-arguments.ts";
import { checkCutOffWriters, checkWritesBeyondRoom } from "./concurrent-writes.ts";
import { checkCallsAlone, checkCallsTogether } from "./every-call.ts";
import { checkSums } from "./increment.ts";
import { checkLargeValues, checkOvertakenValues } from "./large-values.ts";
import { checkCutOffPages, checkMovedPages, checkTwinKeys } from "./listings.ts";
import { checkJitter, checkPeeks, checkTurnsOfOthers } from "./single-node-calls.ts";
import { checkLongKeys } from "./long-keys.ts";
import { checkLostNetworks } from "./network-loss.ts";
import { checkManyKeys } from "./many-keys.ts";
import { checkMovedCount } from "./count-during-reconfiguration.ts";
import { checkNodePromises } from "./guarantees.ts";
import { checkPageSizes } from "./page-sizes.ts";
import { checkProgramQuestions } from "./ask.ts";
import { checkRetryPhases } from "./retry-phases.ts";
import { checkRetryWaits } from "./retry-backoff.ts";
import { checkSilentReplicas } from "./silent-replicas.ts";
import { checkLateHits, checkUsualDeadlines } from "./slow-replies.ts";
import { checkThrownPolicies } from "./policy-errors.ts";
import { checkUnreadableValue } from "./unreadable-values.ts";
import { checkWaysOfValues } from "./value-types.ts";

/** The fuzzers of single calls, batches and listings. */
export const API_FUZZERS = {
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
  "silent-owners": checkSilentReplicas,
  sums: checkSums,
  "thrown-policies": checkThrownPolicies,
  "turns-of-others": checkTurnsOfOthers,
  "twin-keys": checkTwinKeys,
  "unreadable-value": checkUnreadableValue,
  "usual-deadlines": checkUsualDeadlines,
  "ways-of-values": checkWaysOfValues,
  "writes-beyond-room": checkWritesBeyondRoom,
} as const satisfies Record<string, Fuzzer>;
