/**
 * Builds the table of race and fault results for each of a service's requests, including requests that never
 * succeeded.
 */
import type { FaultCount, RaceCount } from "../../campaign/trials/count-schemas.ts";
import { mergeRoutes, type Route } from "../../engine/contract/tested.ts";
import type { TrialFault } from "../../campaign/trials/trials.ts";
import type { CampaignRow } from "../../campaign/search/ledger.ts";
import { skippedIn } from "../../campaign/trials/trial-tally.ts";
import { faultTablesOf, severityOf } from "./fault-table.ts";

export interface RouteRow {
  readonly request: string;
  /** Why the request never succeeded, or null if it did. */
  readonly problem: string | null;
  /** Why the search skipped this request, if it gave a reason. */
  readonly skipped: string | null;
  readonly races: RaceCount | undefined;
  readonly scaleOut: RaceCount | undefined;
  /** One cell for each entry of `RouteTable.faults`. */
  readonly cells: readonly (FaultCount | undefined)[];
}

export interface RouteTable {
  readonly hasRaces: boolean;
  readonly faults: readonly TrialFault[];
  /** Sorted with failures first, then warnings, and requests that never succeeded last. */
  readonly rows: readonly RouteRow[];
}

/** @param rows the results for one variant of the system */
export function routeTableOf(rows: readonly CampaignRow[]): RouteTable {
  const tallies = rows.map(({ tally }) => tally);
  const routes = mergeRoutes(tallies.flatMap((tally) => tally.routes ?? []));
  const races = tallies.flatMap((tally) => tally.races?.table ?? []);
  const sequences = tallies.flatMap((tally) => tally.scaleOut?.table ?? []);
  const skips = skippedIn(rows);
  const { faults, rows: ofFaults } = faultTablesOf(rows)[0] ?? { faults: [], rows: [] };
  const requests = new Set(
    [...routes, ...races, ...ofFaults, ...sequences, ...skips].map(({ request }) => request),
  );
  const listed = [...requests].map((request): RouteRow => {
    const isOwn = (each: { readonly request: string }): boolean => each.request === request;
    const [route, skipped] = [routes.find(isOwn), skips.find(isOwn)?.why ?? null];
    const isTried = races.some(isOwn) || ofFaults.some(isOwn) || sequences.some(isOwn);
    return {
      request,
      problem: isTried || route?.hasWorked === true ? null : problemOf(route, skipped),
      skipped,
      races: races.find(isOwn),
      scaleOut: sequences.find(isOwn),
      cells: ofFaults.find(isOwn)?.cells ?? faults.map(() => undefined),
    };
  });
  return { hasRaces: races.length > 0, faults, rows: listed.sort((a, b) => rankOf(a) - rankOf(b)) };
}

function problemOf(route: Route | undefined, skipped: string | null): string {
  const [usual] = route?.refusals.toSorted((a, b) => b.count - a.count) ?? [];
  return usual === undefined ? (skipped ?? "no run sent it") : `got ${usual.example}`;
}

function rankOf({ problem, races, scaleOut, cells }: RouteRow): number {
  const counts = [races, scaleOut, ...cells].flatMap((each) => each ?? []);
  if (counts.length > 0) return 2 - severityOf(counts);
  return problem === null ? 3 : 4;
}
