import type { EdgeCheck } from "../edge-check.ts";
import { checkAskedMembers } from "./asked-members.ts";
import { checkBatches, checkChangingSilence } from "./batches.ts";
import { checkBrokenCalls } from "./broken-calls.ts";
import { checkCallArguments } from "./call-arguments.ts";
import { checkCallsAlone, checkCallsTogether } from "./every-call.ts";
import { checkJitter, checkPeeks, checkTurnsOfOthers } from "./lone-calls.ts";
import { checkLostNetworks } from "./lost-networks.ts";
import { checkNodePromises } from "./node-promises.ts";
import { checkProgramQuestions } from "./program-questions.ts";
import { checkRetryPhases } from "./retry-phases.ts";
import { checkThrownPolicies } from "./thrown-policies.ts";

/** The checks of single calls, batches and listings. */
export const CALL_CHECKS: readonly EdgeCheck[] = [
  checkCallsAlone,
  checkCallsTogether,
  checkLostNetworks,
  checkBrokenCalls,
  checkThrownPolicies,
  checkBatches,
  checkChangingSilence,
  checkProgramQuestions,
  checkRetryPhases,
  checkJitter,
  checkPeeks,
  checkTurnsOfOthers,
  checkCallArguments,
  checkNodePromises,
  checkAskedMembers,
];
