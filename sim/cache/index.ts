import type { System } from "../engine/contract/system.ts";
import { cacheSystem } from "./cache.ts";

export { invariants, knownInvariants } from "./invariants/index.ts";

/** The systems that come with the harness. */
export const systems: readonly System[] = [cacheSystem];
