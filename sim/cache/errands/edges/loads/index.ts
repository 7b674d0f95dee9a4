import type { EdgeChecks } from "../edge-check.ts";
import { checkClearedVersions } from "./cleared-versions.ts";
import { checkHalfClearing, checkListedTags, checkTagAfterRead } from "./ended-generations.ts";
import { checkGoneNodes } from "./gone-nodes.ts";
import { checkGoneOwners } from "./gone-owners.ts";
import { checkLateAnswers, checkSlowExport, checkTwinClearings } from "./late-generations.ts";
import { checkLoadBatches } from "./load-batches.ts";
import { checkLoadCallers } from "./load-callers.ts";
import { checkLineCosts, checkLoadLines } from "./load-lines.ts";
import { checkLoadSequences } from "./load-sequences.ts";
import { checkLongLines } from "./long-lines.ts";
import { checkManyTags } from "./many-tags.ts";
import { checkMovedValues } from "./moved-values.ts";
import { checkNearClearings } from "./near-clearings.ts";
import {
  checkDeletedLeftovers,
  checkReplacedTags,
  checkRetaggedCounts,
  checkTakenLeftovers,
} from "./overtaken-tags.ts";
import { checkOvertakenQuestions } from "./overtaken-questions.ts";
import { checkOwnDeadlines } from "./own-deadlines.ts";
import { checkRivalClears } from "./rival-clears.ts";
import { checkRivalListings } from "./rival-listings.ts";
import { checkRivalLoads } from "./rival-loads.ts";
import { checkSecondCallers } from "./second-callers.ts";
import { checkSharedEnds } from "./shared-ends.ts";
import { checkSilentListings } from "./silent-listings.ts";
import { checkSlowLoads } from "./slow-loads.ts";
import { checkTroubledImports } from "./troubled-imports.ts";
import { checkBlindLoads, checkLoadEnds, checkOneCallForMany } from "./troubled-loads.ts";
import { checkUnheardGenerations, checkUnheardClearing } from "./unheard-generations.ts";
import { checkUnknownTags } from "./unknown-tags.ts";
import { checkWaitingLoaders } from "./waiting-loaders.ts";
import { checkWaitingReads } from "./waiting-reads.ts";
import { checkWrongLoaders } from "./wrong-loaders.ts";

/** The checks of loaders, tags and namespaces. */
export const LOAD_CHECKS = {
  "blind-loads": checkBlindLoads,
  "cleared-versions": checkClearedVersions,
  "deleted-leftovers": checkDeletedLeftovers,
  "gone-nodes": checkGoneNodes,
  "gone-owners": checkGoneOwners,
  "half-clearing": checkHalfClearing,
  "late-answers": checkLateAnswers,
  "line-costs": checkLineCosts,
  "listed-tags": checkListedTags,
  "load-batches": checkLoadBatches,
  "load-callers": checkLoadCallers,
  "load-ends": checkLoadEnds,
  "load-lines": checkLoadLines,
  "load-sequences": checkLoadSequences,
  "long-lines": checkLongLines,
  "many-tags": checkManyTags,
  "moved-values": checkMovedValues,
  "near-clearings": checkNearClearings,
  "one-call-for-many": checkOneCallForMany,
  "overtaken-questions": checkOvertakenQuestions,
  "own-deadlines": checkOwnDeadlines,
  "replaced-tags": checkReplacedTags,
  "retagged-counts": checkRetaggedCounts,
  "rival-clears": checkRivalClears,
  "rival-listings": checkRivalListings,
  "rival-loads": checkRivalLoads,
  "second-callers": checkSecondCallers,
  "shared-ends": checkSharedEnds,
  "silent-listings": checkSilentListings,
  "slow-export": checkSlowExport,
  "slow-loads": checkSlowLoads,
  "tag-after-read": checkTagAfterRead,
  "taken-leftovers": checkTakenLeftovers,
  "troubled-imports": checkTroubledImports,
  "twin-clearings": checkTwinClearings,
  "unheard-clearing": checkUnheardClearing,
  "unheard-generations": checkUnheardGenerations,
  "unknown-tags": checkUnknownTags,
  "waiting-loaders": checkWaitingLoaders,
  "waiting-reads": checkWaitingReads,
  "wrong-loaders": checkWrongLoaders,
} as const satisfies Partial<EdgeChecks>;
