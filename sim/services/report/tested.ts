/**
 * Summarizes what a service campaign did and did not test. Every report format shows this next to its
 * verdict.
 */
import { shortList } from "../../engine/check/wording.ts";
import { subjectName } from "../../engine/contract/subject.ts";
import { mergeRoutes, mergeTested } from "../../engine/contract/tested.ts";
import { isTrialCheck, isTrialScenario, type RaceCount, UNSURVEYED } from "../../campaign/trials/trials.ts";
import { groupBy, pushTo } from "../../engine/kernel/collections.ts";
import { BUG_KINDS } from "../machine-file/tested/bug-kinds.ts";
import type { ListedTested } from "../../campaign/search/document/document.ts";
import type { CampaignRow } from "../../campaign/search/ledger.ts";
import { type Page, plainPage } from "../../campaign/report/text/page.ts";
import { wrap, wrapPhrases } from "../../campaign/report/text/wrap.ts";
import { count, span } from "../../campaign/report/text/units.ts";
import { type TrialCounts, trialCountsOf, unracedIn } from "../../campaign/trials/trial-tally.ts";

const NAMES_MAX = 8;
const LIST_LINES_MAX = 2;
const UNTESTED_PAIRS =
  "Not tried, since they never overlapped or gave no stable result in sequence: some pairs with ";
/** Reported as untested if some runs skip the service's first startup by beginning from its saved state. */
const FIRST_START = "bugs in the first start";
const SCALE_OUT_BUGS = "scale-out bugs";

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

/**
 * Counts the searched write requests, once per variant, for the report's headline. Null if no search ran or
 * no write is known.
 */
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

/**
 * A brief list is cut at its end, so it begins with what is particular to this system, such as the limits of
 * its backends.
 */
function withParticularKindsFirst(tested: ListedTested): ListedTested {
  const particular = tested.notLookedFor.filter((kind) => !BUG_KINDS.some(({ name }) => name === kind));
  return { ...tested, notLookedFor: [...new Set([...particular, ...tested.notLookedFor])] };
}

/**
 * Replaces the untested kinds of bugs that need random faults with one phrase. JSON reports keep the full
 * list.
 */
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

/**
 * Returns the summary as plain text. A line that applies to only some variants names them.
 * @param page if it is brief, the figures share their lines, and each list is cut to two lines
 */
export function testedLines(rows: readonly CampaignRow[], page: Page = plainPage): string[] {
  const hasOnlySearches = rows.every(({ scenario }) => isTrialScenario(scenario));
  const tested = listedTested(rows)
    .map((each) => (page.isBrief === true ? withParticularKindsFirst(each) : each))
    .map((each) => ({
      ...(hasOnlySearches ? withRandomFaultKindsJoined(each) : each),
      ...neverWorkedIn(each, rows),
    }));
  // If time ran out before any run finished, the searches may still have results, so report their progress
  // instead.
  return tested.length === 0
    ? trialLines(rows, page)
    : [...linesOf(PARTS, tested, page), ...unchangedLines(rows)];
}

/** Separates the requests that the service rejected from those that it accepted without a visible effect. */
function neverWorkedIn({ policy, neverWorked = [] }: ListedTested, rows: readonly CampaignRow[]) {
  const routes = mergeRoutes(rows.flatMap((row) => (row.policy === policy ? (row.tally.routes ?? []) : [])));
  const withoutEffect = routes.flatMap(({ request, refusals }) =>
    refusals.some(({ status }) => status === "no-effect") ? request : [],
  );
  return { withoutEffect, rejected: neverWorked.filter((request) => !withoutEffect.includes(request)) };
}

/** Returns only the progress of the race, partial-failure and scale-out searches. */
export const trialLines = (rows: readonly CampaignRow[], page: Page = plainPage): string[] => [
  ...linesOf(
    [...HEADLINE_PARTS, ...TRIAL_PARTS],
    [...groupBy(rows, ({ policy }) => policy)].map(([policy, own]) => ({ policy, ...searchedIn(own) })),
    page,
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

/** A line that lists names. It is left out if there are none. */
interface NameList {
  readonly title: string;
  readonly names?: readonly string[] | undefined;
  /** The whole list as text. Default: all names. */
  readonly text?: string;
}

/** Returns a figure as a string, or a list. */
type Part<T> = (tested: T, isBrief: boolean) => string | NameList | null;

function linesOf<T extends { readonly policy: string }>(
  parts: readonly Part<NoInfer<T>>[],
  all: readonly T[],
  page: Page,
): string[] {
  const { isBrief = false, width } = page;
  const figures: string[] = [];
  const lines = parts.flatMap((part) => {
    const subjects = new Map<string, string[]>();
    let isFigure = false;
    for (const each of all) {
      const own = part(each, isBrief);
      if (typeof own === "string") isFigure = true;
      const line = typeof own === "string" || own === null ? own : listText(own, page);
      if (line !== null) pushTo(subjects, line, subjectName(each.policy));
    }
    const texts = [...subjects].map(([line, names]) =>
      names.length === all.length ? line : `${line} (${shortList(names)})`,
    );
    if (!isBrief || !isFigure) return texts;
    figures.push(...texts.map((text) => `${text}.`));
    return [];
  });
  return [...wrapPhrases(figures, width), ...lines];
}

function listText({ title, names = [], text = names.join(", ") }: NameList, page: Page): string | null {
  if (names.length === 0) return null;
  let [line, shownCount] = [title + text, Math.min(names.length, page.width)];
  const isTooLong = (): boolean => page.isBrief === true && wrap(line, page.width).length > LIST_LINES_MAX;
  while (shownCount > 0 && isTooLong()) line = title + shortList(names, shownCount--);
  return line;
}

const shortNames = (title: string, names: readonly string[] = []): NameList => ({
  title,
  names,
  text: shortList(names),
});

/**
 * JSON reports keep the name "lost writes", which a reader could mistake for the lost updates that the search
 * for races finds.
 */
const kindText = (kind: string): string => kind.replace("lost writes", "created records that vanish");

const HEADLINE_PARTS: readonly Part<Searched>[] = [
  ({ searchedWriteCount, notSearched = [] }, isBrief) =>
    searchedWriteCount === undefined
      ? null
      : `Writes searched: ${count(searchedWriteCount)} of ${count(searchedWriteCount + notSearched.length)} ${isBrief ? "routes that change data" : "(sign-ups, logins and account deletions are usually not counted)"}`,
  ({ notSearched }) => ({ title: "Not searched: ", names: notSearched }),
];

const TRIAL_PARTS: readonly Part<Searched>[] = [
  ({ races }) =>
    races === undefined
      ? null
      : `Races: tried ${count(races.pairs)} of ${count(races.pairsInAll)} pairs of requests, in ${count(races.orders)} of ${count(races.ordersInAll)} interleavings${unracedIn(races).length === 0 ? "" : " (incomplete, see below)"}`,
  ({ races: { obligations } = {} }, isBrief) => {
    if (obligations === undefined || isBrief) return null;
    const raced = obligations.filter(
      ({ why, pairs, pairsInAll }) => why === undefined && pairs === pairsInAll,
    );
    return `Routes that read a table and then write it: raced ${count(raced.length)} of ${count(obligations.length)} (counted once for each table)`;
  },
  ({ races }, isBrief) => ({
    title: isBrief ? "Not fully searched for races: " : "Not raced: ",
    names: [...new Set(unracedIn(races).map(({ request }) => request))],
    text: unracedIn(races)
      .map(({ request, table, why }) => `${request} on ${table}${isBrief ? ` (${why})` : `: ${why}`}`)
      .join("; "),
  }),
  ({ races: { skipped = [] } = {} }, isBrief) => ({
    title: `${isBrief ? "Not searched for races" : "Not raced"}, ${UNSURVEYED}: `,
    names: [...new Set(skipped.flatMap(({ request, why }) => (why === UNSURVEYED ? request : [])))],
  }),
  ({ faults }, isBrief) =>
    faults === undefined
      ? null
      : `Partial failures: tried ${count(faults.orders)} of ${count(faults.ordersInAll)} faults, at ${count(faults.pairs)} of ${count(faults.pairsInAll)} ${isBrief ? "calls that the service makes" : "places"}`,
  ({ scaleOut }) =>
    scaleOut === undefined
      ? null
      : `Scale-out: compared ${count(scaleOut.pairs)} of ${count(scaleOut.pairsInAll)} sequences of requests on one instance and on two${scaleOut.watchedMs === undefined ? "" : `, and jobs for ${span(scaleOut.watchedMs)}`}`,
];

const PARTS: readonly Part<ListedTested & ReturnType<typeof neverWorkedIn>>[] = [
  ...HEADLINE_PARTS,
  ({ operationCount, workedCount, writeCount, workedWriteCount, rejected }, isBrief) => {
    // A request that never worked is not always among the operations that clients choose from.
    const total = Math.max(operationCount, workedCount + rejected.length);
    const writes =
      writeCount === 0 ? "no write was seen" : `writes: ${count(workedWriteCount)} of ${count(writeCount)}`;
    const isAll = isBrief && workedCount === total && writeCount > 0 && workedWriteCount === writeCount;
    return `Operations that worked: ${count(workedCount)} of ${count(total)}${isAll ? ", including every write" : `; ${writes}`}`;
  },
  ({ rejected }) => shortNames("Never worked: ", rejected),
  ({ withoutEffect }) => shortNames("Accepted by the service, but no effect was seen: ", withoutEffect),
  ({ neverSent = [] }) => ({ title: "Never sent: ", names: neverSent, text: withAllWrites(neverSent) }),
  ...TRIAL_PARTS,
  ({ races }) => shortNames(UNTESTED_PAIRS, untestedIn(races?.table)),
  ({ scaleOut }) => shortNames("Not compared on two instances: sequences with ", untestedIn(scaleOut?.table)),
  ({ races, faults }) =>
    shortNames(
      "Not tested, since no request reached them without a fault: the writes at ",
      (races ?? faults)?.unreached,
    ),
  ({ lookedFor, invariants }) => {
    const names = [
      ...lookedFor.map(kindText),
      ...(invariants.length === 0 ? [] : [`violations of ${shortList(invariants)}`]),
    ];
    return { title: "Looked for: ", names: names.length === 0 ? ["nothing"] : names };
  },
  ({ notLookedFor, invariants, scaleOut }, isBrief) => ({
    title: `Not looked for${invariants.length === 0 ? "" : ", unless your invariants do"}: `,
    names: notLookedFor
      .filter((kind) => !isBrief || scaleOut !== undefined || kind !== SCALE_OUT_BUGS)
      .map(kindText),
  }),
  ({ notLookedFor, scaleOut }, isBrief) => ({
    title: "Not looked for: ",
    names: isBrief && scaleOut === undefined ? notLookedFor.filter((kind) => kind === SCALE_OUT_BUGS) : [],
    text: "bugs that need two instances of the service, as the scenario scale-out did not run",
  }),
];

const untestedIn = (table: readonly RaceCount[] = []): string[] =>
  table.flatMap(({ request, untested }) => (untested > 0 ? request : []));

export const untestedPairsLine = (table: readonly RaceCount[]): string | null =>
  listText(shortNames(UNTESTED_PAIRS, untestedIn(table)), plainPage);

/**
 * Shortens a list of requests by dropping only reads, because any write might be the one that a pull request
 * added.
 */
function withAllWrites(requests: readonly string[]): string {
  if (requests.length <= NAMES_MAX) return shortList(requests);
  const writes = requests.filter((request) => !/^(?:GET|HEAD) /.test(request));
  return shortList([...new Set([...writes, ...requests])], Math.max(NAMES_MAX, writes.length));
}
