import type { System } from "../engine/contract/system.ts";
import { cacheSystem } from "./cache.ts";

export { invariants, knownInvariants } from "./invariants/index.ts";

/** The built-in systems under test. */
export const systems: readonly System[] = [cacheSystem];
