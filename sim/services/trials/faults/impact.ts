/** Classifies how harmful a partial failure is. Reports rank findings by this impact. */
import type { Impact } from "../../../campaign/trials/trials.ts";
import { differByAmount } from "../amounts.ts";
import type { Left } from "./effect-diff.ts";
import type { FaultVerdict } from "./verdict.ts";

export function impactOf({ kind, stage: { diff, seen } }: FaultVerdict): Impact | undefined {
  if (kind === "repaired") return "temporary damage";
  const wrongRows: Partial<Record<FaultVerdict["kind"], readonly Left[]>> = {
    twice: diff.doubled,
    lost: diff.missing,
    incomplete: diff.missing,
    unfinished: diff.missing,
    "half-done": [...diff.rows, ...diff.missing],
  };
  const rows = wrongRows[kind] ?? [];
  if (rows.some(({ isCritical }) => isCritical)) return "wrong provider call";
  // Whether a row's amount changed. If the request took effect twice, a change of 2 is just a counter.
  const changesAmount = ({ before, after }: Left): boolean =>
    [...(after ?? [])].some(([field, value]) =>
      differByAmount(before?.get(field), value, seen, kind === "twice" ? 2 : 1),
    );
  return rows.some(changesAmount) ? "wrong amount" : undefined;
}
