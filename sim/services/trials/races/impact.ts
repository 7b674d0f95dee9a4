/** Classifies how harmful a race is. Reports rank findings by this impact. */
import type { Impact } from "../../../campaign/trials/trials.ts";
import { differByAmount } from "../amounts.ts";
import { placesOrder } from "../faults/provider-calls.ts";
import { type Difference, differencesOf } from "./differences.ts";
import type { Suspect } from "./verdict.ts";

export function impactOf({ verdict, race, controls }: Suspect): Impact | undefined {
  const { kind } = verdict;
  if (kind === "double-grant" || kind === "limit-exceeded") return "bypassed check";
  if (!("difference" in verdict) && kind !== "duplicate-value") return undefined;

  // A wrong amount must differ from the old value. If it does not, an edit was overwritten, which is not a
  // wrong sum.
  const isWrongAmount = ({ table, key, field, got, expected }: Difference): boolean =>
    field !== null &&
    got !== race.rows.find((row) => row.table === table && row.key === key)?.before?.get(field) &&
    expected.every((each) => differByAmount(got, each, race.observation));

  const differences = differencesOf(race, controls.orders);
  const isWrong = (table: string): boolean => differences.some((each) => each.table === table);
  if (race.rows.some((row) => isWrong(row.table) && placesOrder(row, race.observation)))
    return "wrong provider call";
  if (differences.some(isWrongAmount)) return "wrong amount";
  return kind === "both-accepted" ? "bypassed check" : undefined;
}
