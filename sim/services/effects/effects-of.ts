import type { RunRecord } from "../../engine/contract/invariant.ts";
import type { Effect } from "./effect.ts";

/** For invariants: the net effects between the first operation of a client and the end of the run. It needs `recordsEffects`. */
export function effectsOf(run: RunRecord): readonly Effect[] {
  const recorded = run.databases?.find(({ kind }) => kind === "effects");
  if (recorded === undefined)
    throw new Error("this run has no effects: add recordsEffects: true to the system, and leave out --real");
  return recorded.query(null) as readonly Effect[];
}
