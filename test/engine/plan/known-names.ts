import { cacheWorkload } from "../../../sim/cache/workload/index.ts";
import type { KnownNames } from "../../../sim/engine/plan/load/load-names.ts";
import { alternatives } from "../../../sim/engine/text/suggest.ts";
import { faultKinds } from "../../../sim/engine/world/faults/index.ts";

/** The names that the tests' files may use, whatever systems and checkers there are. */
export const known: KnownNames = {
  systems: ["cache"],
  policies: ["naive", "abd"],
  invariants: ["linearizable", "no-expired-hit"],
  protocols: ["redis", "many", "groups", "flushes"],
  workloads: new Map([["cache", cacheWorkload]]),
};

/** Every kind of fault, as a problem lists them: "partition, crash, ... or reorder". */
export const anyKind = alternatives(faultKinds.map(({ kind }) => kind));
