import type { System } from "../engine/contract/system.ts";
import type { SystemLoader } from "../engine/registry/registry.ts";
import { machineFileLoader } from "../cli/library/machine-file-loader.ts";
import { cacheSystem } from "./cache.ts";

export { invariants } from "./invariants/index.ts";

/** The systems that come with the harness. */
export const systems: readonly System[] = [cacheSystem];

export const loaders: readonly SystemLoader[] = [machineFileLoader];
