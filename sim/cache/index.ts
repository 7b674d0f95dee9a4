import type { System } from "../contract/system.ts";
import type { SystemLoader } from "../registry/registry.ts";
import { machineFileLoader } from "../registry/services/service-file.ts";
import { cacheSystem } from "./cache.ts";

export { invariants } from "./invariants/index.ts";

/** The systems that come with the harness. */
export const systems: readonly System[] = [cacheSystem];

export const loaders: readonly SystemLoader[] = [machineFileLoader];
