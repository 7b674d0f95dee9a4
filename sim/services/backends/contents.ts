/** Lets invariants read a backend's data at the end of a run. */
import type { RunRecord } from "../../engine/contract/invariant.ts";

/** @throws TypeError if the run has no machine with this name and kind */
export function contentsOf(run: RunRecord, kind: string, machine: string): readonly unknown[] {
  const all = (run.contents ?? []).filter((each) => each.kind === kind);
  const found = all.find((each) => each.machine === machine);
  if (found !== undefined) return found.items;
  const names = all.map((each) => each.machine).join(", ") || "the system has none";
  throw new TypeError(`expected the name of an ${kind}() machine (${names}), got ${JSON.stringify(machine)}`);
}
