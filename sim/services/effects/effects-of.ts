import type { RunRecord } from "../../engine/contract/invariant.ts";
import type { Effect } from "../stores/effect.ts";

/**
 * Returns the net data changes from the first client operation to the end of the run, for invariants. Needs
 * `recordsEffects`.
 */
export function effectsOf(run: RunRecord): readonly Effect[] {
  const recorded = run.databases?.find(({ kind }) => kind === "effects");
  if (recorded === undefined)
    throw new Error("this run has no effects: add recordsEffects: true to the system, and leave out --real");
  return recorded.query(null) as readonly Effect[];
}
