import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkClearedVersions } from "./cleared-versions.ts";
import { checkPartialClear, checkListedTags, checkTagAfterRead } from "./ended-generations.ts";
import { checkLoadsWithNodesDown } from "./down-nodes.ts";
import { checkLoadsWithReplicasDown } from "./down-replicas.ts";
import { checkLateWritesAfterClear, checkSlowExport, checkIdenticalClears } from "./late-generations.ts";
import { checkLoadBatches } from "./load-batches.ts";
import { checkLoadCallers } from "./load-callers.ts";
import { checkLoadQueueCosts, checkLoadQueues } from "./load-queues.ts";
import { checkLoadSequences } from "./load-sequences.ts";
import { checkLongLoadQueues } from "./long-queues.ts";
import { checkManyTags } from "./many-tags.ts";
import { checkExportAndImport } from "./export-import.ts";
import { checkClearsWithNearCopies } from "./near-clearings.ts";
import {
  checkDeleteAfterTagDeletion,
  checkReplacedTags,
  checkRetaggedCounts,
  checkSetAfterTagDeletion,
} from "./overtaken-tags.ts";
import { checkOvertakenGenerationReads } from "./overtaken-reads.ts";
import { checkPerCallerDeadlines } from "./caller-deadlines.ts";
import { checkConcurrentClears } from "./concurrent-clears.ts";
import { checkConcurrentListings } from "./concurrent-listings.ts";
import { checkConcurrentLoads } from "./concurrent-loads.ts";
import { checkSecondCallers } from "./second-callers.ts";
import { checkSharedLoadResults } from "./shared-loads.ts";
import { checkSilentListings } from "./silent-listings.ts";
import { checkSlowLoads } from "./slow-loads.ts";
import { checkImportFaults } from "./import-faults.ts";
import { checkLoadsWithoutLookup, checkLoaderTimeouts, checkBatchLoaderCall } from "./load-faults.ts";
import { checkUnreadableGenerations, checkMissedClear } from "./unreadable-generations.ts";
import { checkUnknownTags } from "./unknown-tags.ts";
import { checkWaitingLoaders } from "./waiting-loaders.ts";
import { checkWaitingReads } from "./waiting-reads.ts";
import { checkWrongLoaders } from "./invalid-loaders.ts";

export const LOADING_FUZZERS = {
  "blind-loads": checkLoadsWithoutLookup,
  "cleared-versions": checkClearedVersions,
  "deleted-leftovers": checkDeleteAfterTagDeletion,
  "gone-nodes": checkLoadsWithNodesDown,
  "gone-owners": checkLoadsWithReplicasDown,
  "half-clearing": checkPartialClear,
  "late-answers": checkLateWritesAfterClear,
  "line-costs": checkLoadQueueCosts,
  "listed-tags": checkListedTags,
  "load-batches": checkLoadBatches,
  "load-callers": checkLoadCallers,
  "load-ends": checkLoaderTimeouts,
  "load-lines": checkLoadQueues,
  "load-sequences": checkLoadSequences,
  "long-lines": checkLongLoadQueues,
  "many-tags": checkManyTags,
  "moved-values": checkExportAndImport,
  "near-clearings": checkClearsWithNearCopies,
  "one-call-for-many": checkBatchLoaderCall,
  "overtaken-questions": checkOvertakenGenerationReads,
  "own-deadlines": checkPerCallerDeadlines,
  "replaced-tags": checkReplacedTags,
  "retagged-counts": checkRetaggedCounts,
  "rival-clears": checkConcurrentClears,
  "rival-listings": checkConcurrentListings,
  "rival-loads": checkConcurrentLoads,
  "second-callers": checkSecondCallers,
  "shared-ends": checkSharedLoadResults,
  "silent-listings": checkSilentListings,
  "slow-export": checkSlowExport,
  "slow-loads": checkSlowLoads,
  "tag-after-read": checkTagAfterRead,
  "taken-leftovers": checkSetAfterTagDeletion,
  "troubled-imports": checkImportFaults,
  "twin-clearings": checkIdenticalClears,
  "unheard-clearing": checkMissedClear,
  "unheard-generations": checkUnreadableGenerations,
  "unknown-tags": checkUnknownTags,
  "waiting-loaders": checkWaitingLoaders,
  "waiting-reads": checkWaitingReads,
  "wrong-loaders": checkWrongLoaders,
} as const satisfies Record<string, Fuzzer>;
