/** Summarizes what a service campaign did and did not test. Every report format shows this next to its verdict. */
import { subjectName } from "../../engine/contract/subject.ts";
import { mergeRoutes, mergeTested } from "../../engine/contract/tested.ts";
import { isTrialCheck, isTrialScenario, type RaceCount, UNSURVEYED } from "../../campaign/trials/trials.ts";
import { groupBy, pushTo } from "../../engine/kernel/collections.ts";
import { BUG_KINDS } from "../machine-file/tested/bug-kinds.ts";
import type { ListedTested } from "../../campaign/search/document/document.ts";
import type { CampaignRow } from "../../campaign/search/ledger.ts";
import { count, span } from "../../campaign/report/text/units.ts";
import { type TrialCounts, trialCountsOf, unracedIn } from "../../campaign/trials/trial-tally.ts";

const NAMES_MAX = 8;
/** Reported as untested if some runs skip the service's first startup by beginning from its saved state. */
const FIRST_START = "bugs in the first start";

/** Summarizes each variant of the system across all scenarios. Empty for systems that are not services. */
export function listedTested(rows: readonly CampaignRow[]): ListedTested[] {
  return [...groupBy(rows, ({ policy }) => policy)].flatMap(([subject, own]) => {
    const tested = own.map(({ tally }) => tally.tested).reduce(mergeTested);
    if (tested === undefined) return [];
    const { operations, writes, invariants, firstStarts = [], hiddenKinds = [] } = tested;
    const bugKinds = new Set([...tested.bugKinds, ...(firstStarts.includes("tried") ? [FIRST_START] : [])]);
    const worked = new Set(tested.worked);
    const workedOf = (names: readonly string[]): number => names.filter((name) => worked.has(name)).length;
    const others = mergeRoutes(own.flatMap(({ tally }) => tally.routes ?? [])).filter(
      (each) => !each.hasWorked,
    );
    const neverAccepted = new Set(
      own
        .flatMap(({ tally }) => trialCountsOf(tally)?.skipped ?? [])
        .flatMap(({ request, why }) => (why.startsWith("never accepted") ? request : [])),
    );
    const neverWorked = others.flatMap(({ request, refusals }) =>
      refusals.length > 0 || neverAccepted.has(request) ? request : [],
    );
    const neverSent = others.flatMap(({ request }) => (neverWorked.includes(request) ? [] : request));
    const kinds = [
      ...BUG_KINDS.map(({ name }) => name),
      ...(firstStarts.includes("skipped") ? [FIRST_START] : []),
    ];
    return {
      policy: subject,
      operationCount: operations.length,
      workedCount: workedOf(operations),
      ...(neverWorked.length > 0 && { neverWorked }),
      ...(neverSent.length > 0 && { neverSent }),
      writeCount: writes.length,
      workedWriteCount: workedOf(writes),
      lookedFor: kinds.filter((name) => bugKinds.has(name)),
      notLookedFor: [...kinds.filter((name) => !bugKinds.has(name)), ...hiddenKinds],
      invariants,
      ...searchedIn(own),
    };
  });
}

type Searched = Pick<ListedTested, "races" | "faults" | "scaleOut" | "searchedWriteCount" | "notSearched">;

/** Counts the searched write requests, once per variant, for the report's headline. Null if no search ran or no write is known. */
export function searchedWritesOf(
  rows: readonly CampaignRow[],
): { searchedWriteCount: number; notSearched: string[] } | null {
  const writes = [...groupBy(rows, ({ policy }) => policy).values()].flatMap((own) => {
    const counts = own.flatMap(({ tally }) => trialCountsOf(tally) ?? []);
    const searched = new Set(counts.flatMap((each) => each.searched ?? []));
    return [...new Set(counts.flatMap((each) => each.writes ?? []))].map((label) => ({
      label,
      isSearched: searched.has(label),
    }));
  });
  const notSearched = writes.flatMap(({ label, isSearched }) => (isSearched ? [] : label));
  return writes.length === 0 ? null : { searchedWriteCount: writes.length - notSearched.length, notSearched };
}

function searchedIn(rows: readonly CampaignRow[]): Searched {
  const [races] = rows.flatMap(({ tally }) => tally.races ?? []);
  const [faults] = rows.flatMap(({ tally }) => tally.faults ?? []);
  const [scaleOut] = rows.flatMap(({ tally }) => tally.scaleOut ?? []);
  return {
    ...searchedWritesOf(rows),
    ...(races !== undefined && { races: listedCounts(races) }),
    ...(faults !== undefined && { faults: listedCounts(faults) }),
    ...(scaleOut !== undefined && { scaleOut: listedCounts(scaleOut) }),
  };
}

function listedCounts<Counts extends TrialCounts>({
  ordersExpected,
  ...counts
}: Counts): Omit<Counts, "ordersExpected"> {
  return { ...counts, ordersInAll: counts.ordersInAll + Math.max(0, counts.orders - ordersExpected) };
}

/** Replaces the untested kinds of bugs that need random faults with one phrase. JSON reports keep the full list. */
function withRandomFaultKindsJoined(tested: ListedTested): ListedTested {
  const joined = tested.notLookedFor.filter((kind) =>
    BUG_KINDS.some(({ name, checks }) => name === kind && !checks.some(isTrialCheck)),
  );
  if (joined.length <= 2) return tested;
  const summary = `${joined.length} kinds of bugs that need scenarios with random faults (such as ${joined[0]})`;
  return {
    ...tested,
    notLookedFor: [...tested.notLookedFor.filter((kind) => !joined.includes(kind)), summary],
  };
}

/** Returns the summary as plain text. A line that applies to only some variants names them. */
export function testedLines(rows: readonly CampaignRow[]): string[] {
  const hasOnlySearches = rows.every(({ scenario }) => isTrialScenario(scenario));
  const tested = listedTested(rows).map((each) =>
    hasOnlySearches ? withRandomFaultKindsJoined(each) : each,
  );
  // If time ran out before any run finished, the searches may still have results, so report their progress instead.
  return tested.length === 0 ? trialLines(rows) : [...linesOf(PARTS, tested), ...unchangedLines(rows)];
}

/** Returns only the progress of the race, partial-failure and scale-out searches. */
export const trialLines = (rows: readonly CampaignRow[]): string[] => [
  ...linesOf(
    [...HEADLINE_PARTS, ...TRIAL_PARTS],
    [...groupBy(rows, ({ policy }) => policy)].map(([policy, own]) => ({ policy, ...searchedIn(own) })),
  ),
  ...unchangedLines(rows),
];

function unchangedLines(rows: readonly CampaignRow[]): string[] {
  return rows.flatMap(({ policy, tally: { races, faults, scaleOut } }) => {
    const { unchanged, pairsInAll = 0 } = races ?? faults ?? scaleOut ?? {};
    if (unchanged === undefined) return [];
    const what = races ? "pairs of requests" : faults ? "places for faults" : "sequences of requests";
    const subject = rows.every((row) => row.policy === policy) ? "" : ` (${subjectName(policy)})`;
    return `Not searched again: ${count(unchanged)} of ${count(pairsInAll)} ${what}, which passed earlier with the same code${subject}`;
  });
}

type Part<T = ListedTested> = (tested: T) => string | null;

function linesOf<T extends { readonly policy: string }>(
  parts: readonly Part<NoInfer<T>>[],
  all: readonly T[],
): string[] {
  return parts.flatMap((part) => {
    const subjects = new Map<string, string[]>();
    for (const each of all) {
      const line = part(each);
      if (line !== null) pushTo(subjects, line, subjectName(each.policy));
    }
    return [...subjects].map(([line, names]) =>
      names.length === all.length ? line : `${line} (${shortList(names)})`,
    );
  });
}

const HEADLINE_PARTS: readonly Part<Searched>[] = [
  ({ searchedWriteCount, notSearched = [] }) =>
    searchedWriteCount === undefined
      ? null
      : `Writes searched: ${count(searchedWriteCount)} of ${count(searchedWriteCount + notSearched.length)} (sign-ups, logins and account deletions are usually not counted)`,
  ({ notSearched = [] }) => (notSearched.length === 0 ? null : `Not searched: ${notSearched.join(", ")}`),
];

const TRIAL_PARTS: readonly Part<Searched>[] = [
  ({ races }) =>
    races === undefined
      ? null
      : `Races: tried ${count(races.pairs)} of ${count(races.pairsInAll)} pairs of requests, in ${count(races.orders)} of ${count(races.ordersInAll)} orders`,
  ({ races: { obligations } = {} }) => {
    if (obligations === undefined) return null;
    const raced = obligations.filter(
      ({ why, pairs, pairsInAll }) => why === undefined && pairs === pairsInAll,
    );
    return `Obligations: raced ${count(raced.length)} of ${count(obligations.length)} (each is a route that reads a table and then writes it)`;
  },
  ({ races }) => {
    const unraced = unracedIn(races).map(({ request, table, why }) => `${request} on ${table}: ${why}`);
    return unraced.length === 0 ? null : `Not raced: ${unraced.join("; ")}`;
  },
  ({ races: { skipped = [] } = {} }) => {
    const routes = new Set(skipped.flatMap(({ request, why }) => (why === UNSURVEYED ? request : [])));
    return routes.size === 0 ? null : `Not raced, ${UNSURVEYED}: ${[...routes].join(", ")}`;
  },
  ({ faults }) =>
    faults === undefined
      ? null
      : `Partial failures: tried ${count(faults.orders)} of ${count(faults.ordersInAll)} faults, at ${count(faults.pairs)} of ${count(faults.pairsInAll)} places`,
  ({ scaleOut }) =>
    scaleOut === undefined
      ? null
      : `Scale-out: compared ${count(scaleOut.pairs)} of ${count(scaleOut.pairsInAll)} sequences of requests on one instance and on two${scaleOut.watchedMs === undefined ? "" : `, and jobs for ${span(scaleOut.watchedMs)}`}`,
];

const PARTS: readonly Part[] = [
  ...HEADLINE_PARTS,
  ({ operationCount, workedCount, writeCount, workedWriteCount }) =>
    `Operations that worked: ${count(workedCount)} of ${count(operationCount)}; ` +
    (writeCount === 0 ? "no write was seen" : `writes: ${count(workedWriteCount)} of ${count(writeCount)}`),
  ({ neverWorked }) => (neverWorked === undefined ? null : `Never worked: ${shortList(neverWorked)}`),
  ({ neverSent }) => (neverSent === undefined ? null : `Never sent: ${withAllWrites(neverSent)}`),
  ...TRIAL_PARTS,
  ({ races }) => untestedPairsLine(races?.table ?? []),
  ({ scaleOut }) => {
    const requests = (scaleOut?.table ?? []).flatMap(({ request, untested }) =>
      untested > 0 ? request : [],
    );
    return requests.length === 0
      ? null
      : `Not compared on two instances: sequences with ${shortList(requests)}`;
  },
  ({ races, faults }) => {
    const { unreached } = races ?? faults ?? {};
    return unreached === undefined
      ? null
      : `Not reached without faults: the writes at ${shortList(unreached)}`;
  },
  ({ lookedFor, invariants }) =>
    `Looked for: ${[...lookedFor, ...(invariants.length === 0 ? [] : [`violations of ${shortList(invariants)}`])].join(", ") || "nothing"}`,
  ({ notLookedFor, invariants }) =>
    notLookedFor.length === 0
      ? null
      : `Not looked for${invariants.length === 0 ? "" : ", unless your invariants do"}: ${notLookedFor.join(", ")}`,
];

export function untestedPairsLine(table: readonly RaceCount[]): string | null {
  const requests = table.filter(({ untested }) => untested > 0).map(({ request }) => request);
  return requests.length === 0
    ? null
    : `Not tried: pairs with ${shortList(requests)} that never overlapped, or whose sequential orders fail or give different responses when repeated`;
}

/** Shortens a list of requests by dropping only reads, because any write might be the one that a pull request added. */
function withAllWrites(requests: readonly string[]): string {
  if (requests.length <= NAMES_MAX) return shortList(requests);
  const writes = requests.filter((request) => !/^(?:GET|HEAD) /.test(request));
  return shortList([...new Set([...writes, ...requests])], Math.max(NAMES_MAX, writes.length));
}

function shortList(names: readonly string[], countMax = NAMES_MAX): string {
  const rest = names.length - countMax;
  return names.slice(0, countMax).join(", ") + (rest > 0 ? ` and ${count(rest)} more` : "");
}
