import type { System } from "../engine/contract/system.ts";
import { cacheSystem } from "./cache.ts";

export { invariants, knownInvariants } from "./invariants/index.ts";

export const systems: readonly System[] = [cacheSystem];
