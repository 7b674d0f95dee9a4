/**
 * Identifies a race by its rule and the columns that it damages, or by its routes if it damages no column.
 */
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import { causeText } from "../../../campaign/trials/trial-cause.ts";
import { patternOf } from "../../stores/store.ts";
import { answersOf, tablesIn } from "../observation.ts";
import { lastNameOf } from "../outcome.ts";
import { pairName } from "../settings.ts";
import type { Wording } from "../trial-context.ts";
import { columnName, type Difference, differencesOf } from "./differences.ts";
import type { Suspect } from "./verdict.ts";

type Place = Pick<Difference, "table" | "field">;

export const pairNameOf = ({ race }: Suspect, { labelOf }: Wording): string =>
  pairName(answersOf(race.observation).map(({ request }) => labelOf(request.f)));

export function causeOf(suspect: Suspect, wording: Wording): string {
  const { verdict, race, controls } = suspect;
  const tables = tablesIn([race, ...controls.orders].map((each) => each.observation));
  // Whether `table` really names a read request. In-memory state has no table, so it is named after the read
  // that shows it.
  const isRead = (table: string): boolean =>
    ("read" in verdict || !tables.has(table)) &&
    race.observation.reads.some(({ request }) => request.f === table);
  const nameOf = ({ table, field }: Place): string =>
    isRead(table) ? `${wording.labelOf(table)} ${field ?? ""}`.trim() : columnName({ table, field });
  const blamed = blamedPlaces(suspect).map(nameOf);
  // Compare with the sequential orders only if all requests succeeded. A failed request naturally stores
  // less.
  const isComparable =
    race.observation.order.kind === "overlap" &&
    verdict.kind !== "crash" &&
    answersOf(race.observation).every(({ isAccepted }) => isAccepted);
  return causeText(verdict.kind, [
    ...(blamed.length > 0 ? blamed : [pairNameOf(suspect, wording)]),
    ...(isComparable ? differencesOf(race, controls.orders).map(nameOf) : []),
  ]);
}

function blamedPlaces({ verdict, race }: Suspect): Place[] {
  if ("difference" in verdict) return [verdict.difference];
  if (verdict.kind === "duplicate-value") {
    if (verdict.table !== undefined) return [{ table: verdict.table, field: verdict.field }];
    // The duplicate was seen in the responses, so find its column, whose name may be spelled differently.
    return race.rows.flatMap(({ table, before, after }) =>
      [...(after?.keys() ?? [])]
        .filter((field) => before === null && lastNameOf(field) === lastNameOf(verdict.field))
        .map((field) => ({ table, field })),
    );
  }
  if (verdict.kind !== "deadlock" && verdict.kind !== "server-error") return [];
  return race.observation.calls
    .filter(({ from, answer }) => from !== CLIENTS && answer?.isError === true)
    .flatMap(({ request: { access } }) => [...(access?.writes ?? []), ...(access?.reads ?? [])].slice(0, 1))
    .map((name) => ({ table: patternOf(name), field: null }));
}
