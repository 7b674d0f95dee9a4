/**
 * The systems under test that are available to commands and their workers. The service testing code is
 * imported on first use.
 */
import type { SystemLoader } from "../../engine/registry/registry.ts";
import { plugin } from "../plugin/registered.ts";

export { knownInvariants as invariants, systems } from "../../cache/index.ts";

export const loaders: readonly SystemLoader[] = plugin.loader ? [plugin.loader] : [];

export const runTrials = plugin.runBatch;
