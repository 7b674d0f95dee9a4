import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkClearedVersions } from "./cleared-versions.ts";
import { checkHalfClearing, checkListedTags, checkTagAfterRead } from "./ended-generations.ts";
import { checkGoneNodes } from "./down-nodes.ts";
import { checkGoneReplicas } from "./down-replicas.ts";
import { checkLateAnswers, checkSlowExport, checkTwinClearings } from "./late-generations.ts";
import { checkLoadBatches } from "./load-batches.ts";
import { checkLoadCallers } from "./load-callers.ts";
import { checkLineCosts, checkLoadLines } from "./load-queues.ts";
import { checkLoadSequences } from "./load-sequences.ts";
import { checkLongLines } from "./long-queues.ts";
import { checkManyTags } from "./many-tags.ts";
import { checkMovedValues } from "./export-import.ts";
import { checkNearClearings } from "./near-clearings.ts";
import {
  checkDeletedLeftovers,
  checkReplacedTags,
  checkRetaggedCounts,
  checkTakenLeftovers,
} from "./overtaken-tags.ts";
import { checkOvertakenQuestions } from "./overtaken-reads.ts";
import { checkOwnDeadlines } from "./caller-deadlines.ts";
import { checkRivalClears } from "./concurrent-clears.ts";
import { checkRivalListings } from "./concurrent-listings.ts";
import { checkRivalLoads } from "./concurrent-loads.ts";
import { checkSecondCallers } from "./second-callers.ts";
import { checkSharedEnds } from "./shared-loads.ts";
import { checkSilentListings } from "./silent-listings.ts";
import { checkSlowLoads } from "./slow-loads.ts";
import { checkTroubledImports } from "./import-faults.ts";
import { checkBlindLoads, checkLoadEnds, checkOneCallForMany } from "./load-faults.ts";
import { checkUnheardGenerations, checkUnheardClearing } from "./unreadable-generations.ts";
import { checkUnknownTags } from "./unknown-tags.ts";
import { checkWaitingLoaders } from "./waiting-loaders.ts";
import { checkWaitingReads } from "./waiting-reads.ts";
import { checkWrongLoaders } from "./invalid-loaders.ts";

/** The fuzzers of loaders, tags and namespaces. */
export const LOADING_FUZZERS = {
  "blind-loads": checkBlindLoads,
  "cleared-versions": checkClearedVersions,
  "deleted-leftovers": checkDeletedLeftovers,
  "gone-nodes": checkGoneNodes,
  "gone-owners": checkGoneReplicas,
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
} as const satisfies Record<string, Fuzzer>;
