/**
 * The systems under test that are available to commands and their workers. The service testing code is
 * imported on first use.
 */
import { cacheSystem } from "../../cache/cache.ts";
import type { System } from "../../engine/contract/system.ts";
import type { SystemLoader } from "../../engine/registry/registry.ts";
import { plugin } from "../plugin/registered.ts";
import { withCheckoutOperations } from "./checkout.ts";

export { knownInvariants as invariants } from "../../cache/index.ts";

export const systems: readonly System[] = [withCheckoutOperations(cacheSystem)];

export const loaders: readonly SystemLoader[] = plugin.loader ? [plugin.loader] : [];
