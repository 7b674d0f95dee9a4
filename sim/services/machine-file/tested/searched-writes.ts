/** Counts how many of the known writes the searches can try, and enforces the `searchedWrites` minimum. */
import { UNSURVEYED } from "../../../campaign/trials/trials.ts";
import { counted } from "../../../engine/check/wording.ts";
import { sortedNames } from "../../../engine/contract/tested.ts";
import type { SurveyedRequests, TrialCatalog } from "../../trials/trial-catalog.ts";
import type { Inventory } from "./writes.ts";

/**
 * Merges in the writes seen in the fault-free run, so that writes which cannot be searched still count in the
 * total.
 *
 * @param labels the label of each generated operation, by name
 */
export function withInventory(
  surveyed: SurveyedRequests,
  labels: ReadonlyMap<string, string> = new Map(),
  inventory?: Inventory,
): SurveyedRequests {
  const { working = [], withoutEffect = [], accepted = [] } = inventory ?? {};
  const generated = new Set(inventory && labels.values());
  const writes = sortedNames([
    ...(inventory?.writes ?? []),
    ...surveyed.writes.filter((label) => !generated.has(label)),
    // A route that seemed only to read is a write after all if the survey saw it change data.
    ...(surveyed.effective ?? []).filter((label) => inventory?.postedReads?.includes(label)),
  ]);
  const names = [
    ...surveyed.worked,
    ...[...labels].flatMap(([f, label]) => (working.includes(label) ? f : [])),
  ];
  // Keep a route if the fault-free run or the probing saw it change data. Only probing rolls back, and so
  // sees one-time effects.
  const routes = names
    .map((f) => labels.get(f) ?? f)
    .filter((label) => !withoutEffect.includes(label) || surveyed.effective?.includes(label) === true);
  // An operation without an effect has succeeded, as the fault-free run says, even if a short survey left it
  // out. Its route does not count as a working write.
  const idle = accepted.filter((label) => !routes.includes(label));
  const idleNames = [...labels].flatMap(([f, label]) => (f !== label && idle.includes(label) ? f : []));
  return {
    worked: sortedNames([...names, ...routes, ...idleNames]),
    ...(idle.length > 0 && { withoutEffect: idle }),
    writes,
    searchable: writes.filter((label) => surveyed.searchable.includes(label)),
  };
}

/**
 * Returns an error message if fewer than `expected` writes can be tested, unless some have not been probed.
 */
export function searchShortfallOf(
  { requests, skipped = [], isCut }: Pick<TrialCatalog, "requests" | "skipped" | "isCut">,
  expected: number,
): string | undefined {
  const { writes = [], searchable = [], worked = [] } = requests ?? {};
  const isIncomplete = isCut === true || skipped.some(({ why }) => why === UNSURVEYED);
  if (isIncomplete || searchable.length >= expected) return undefined;
  const reasonOf = (label: string): string =>
    skipped.find(({ request }) => request === label)?.why ??
    (worked.includes(label) ? "no effect was seen" : "it has no working request");
  const others = writes
    .filter((label) => !searchable.includes(label))
    .map((label) => `${label}: ${reasonOf(label)}`);
  return [
    `searchedWrites expects ${counted(expected, "write")} to be searched, but ${searchable.length} can be.`,
    ...(others.length === 0 ? [] : [`${others.join("; ")}. Repair these requests, or record them again.`]),
    `If a write was removed on purpose, set searchedWrites: ${searchable.length}`,
  ].join(" ");
}
