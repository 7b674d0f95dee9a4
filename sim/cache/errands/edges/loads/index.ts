import type { EdgeCheck } from "../edge-check.ts";
import { checkClearedVersions } from "./cleared-versions.ts";
import { checkGoneNodes } from "./gone-nodes.ts";
import { checkLoadBatches } from "./load-batches.ts";
import { checkLoadCallers } from "./load-callers.ts";
import { checkLoadSequences } from "./load-sequences.ts";
import { checkLongLines } from "./long-lines.ts";
import { checkManyTags } from "./many-tags.ts";
import { checkMovedValues } from "./moved-values.ts";
import { checkNearClearings } from "./near-clearings.ts";
import { checkOwnDeadlines } from "./own-deadlines.ts";
import { checkRivalListings } from "./rival-listings.ts";
import { checkSharedEnds } from "./shared-ends.ts";
import { checkSilentListings } from "./silent-listings.ts";
import { checkTroubledImports } from "./troubled-imports.ts";
import { checkUnheardGenerations } from "./unheard-generations.ts";
import { checkWaitingLoaders } from "./waiting-loaders.ts";
import { checkWaitingReads } from "./waiting-reads.ts";

/** The checks of loaders, tags and namespaces. */
export const LOAD_CHECKS: readonly EdgeCheck[] = [
  checkClearedVersions,
  checkGoneNodes,
  checkLoadBatches,
  checkLoadCallers,
  checkLoadSequences,
  checkLongLines,
  checkManyTags,
  checkMovedValues,
  checkNearClearings,
  checkOwnDeadlines,
  checkRivalListings,
  checkSharedEnds,
  checkSilentListings,
  checkTroubledImports,
  checkUnheardGenerations,
  checkWaitingLoaders,
  checkWaitingReads,
];
