/**
 * The systems under test that are available to commands and their workers. The service testing code is
 * imported on first use.
 */
import type { BatchRunner } from "../../campaign/search/run-batch.ts";
import type { SystemLoader } from "../../engine/registry/registry.ts";
import { machineFileLoader } from "./machine-file-loader.ts";

export { knownInvariants as invariants, systems } from "../../cache/index.ts";

export const loaders: readonly SystemLoader[] = [machineFileLoader];

export const runTrials: BatchRunner = async (...batch) =>
  (await import("../../services/search/run-pairs.ts")).runPairs(...batch);
