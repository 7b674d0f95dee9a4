/** Derives the account of each search from the rows of a campaign, so that merged reports have it too. */
import { shortList } from "../../../engine/check/wording.ts";
import {
  type CaseAccount,
  bestOf,
  type Case,
  type CaseResult,
  countCases,
  notApplicable,
  notTested,
  TESTED,
} from "../../../engine/contract/account.ts";
import { HIT_FEATURE } from "../../../engine/contract/program-steps.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import type { ListedCases } from "../../search/document/document.ts";
import type { CampaignRow } from "../../search/ledger.ts";
import { ordersInAllOf, skippedIn, trialCountsOf, trialNames } from "../../trials/trial-tally.ts";
import { UNFOLLOWED, UNLISTED, UNSEEN, UNSURVEYED } from "../../trials/trials.ts";
import { count, span } from "../text/units.ts";
import { namesOf } from "./warnings.ts";

type Rows = readonly (CampaignRow & { readonly reachable?: readonly string[] })[];

interface SearchAccount extends CaseAccount {
  /** Puts a phrase such as "3 of 137 simple cases" into a sentence. */
  readonly headline: (share: string) => string;
}

export const READ = /^(?:GET|HEAD) /;
const NOT_RUN = notTested("the campaign did not reach them");

/** @param rows the rows of one policy or variant */
export const accountsOf = (rows: Rows): SearchAccount[] =>
  [
    simpleCases(rows),
    stepPairs(rows),
    aimedSteps(rows),
    writeRoutes(rows),
    ...rows.flatMap(trials),
    obligations(rows),
  ].filter(({ cases }) => countCases(cases) > 0);

export const listedAccounts = (rows: Rows): (CaseAccount & { policy: string })[] =>
  [...groupBy(rows, ({ policy }) => policy)].flatMap(([policy, own]) =>
    accountsOf(own).map(({ noun, cases }) => ({ policy, noun, cases })),
  );

function reachableNames(kind: string, rows: Rows): string[] {
  const features = [...new Set(rows.flatMap(({ reachable = [] }) => reachable))];
  return features.flatMap((each) => (each.startsWith(`${kind}/`) ? each.slice(kind.length + 1) : []));
}

/** The results of a list whose runs report their cases as features of this kind. */
function resultsOf(list: "case" | "pair", rows: Rows): Case[] {
  const [begun, met] = [namesOf(`${list}-begun`, rows), namesOf(list, rows)];
  const left = groupBy(
    [...namesOf(`${list}-left`, rows)].map((text) => JSON.parse(text) as Case),
    ({ name }) => name,
  );
  const resultOf = (name: string): CaseResult =>
    met.has(name)
      ? TESTED
      : bestOf(left.get(name) ?? [begun.has(name) ? notTested("their runs ended early") : NOT_RUN]);
  return reachableNames(list, rows).map((name) => ({ name, ...resultOf(name) }));
}

const simpleCases = (rows: Rows): SearchAccount => ({
  noun: "simple cases",
  cases: resultsOf("case", rows),
  headline: (share) => `Tested ${share} (each is one fault at one moment)`,
});

const stepPairs = (rows: Rows): SearchAccount => ({
  noun: "pairs of faults",
  cases: resultsOf("pair", rows),
  headline: (share) => `Tested ${share} (one after the other)`,
});

/** The field `simpleCases` of the JSON report. */
export function listedCases(rows: Rows): ListedCases[] {
  return [...groupBy(rows, ({ policy }) => policy)].flatMap(([policy, own]) => {
    const { cases } = simpleCases(own);
    if (cases.length === 0) return [];
    const begun = namesOf("case-begun", own);
    const left = (hasRun: boolean): string[] =>
      cases.flatMap(({ name = "", reason }) => (reason && hasRun === begun.has(name) ? name : []));
    const counts = { caseCount: cases.length, ranCount: countCases(cases, "tested") };
    return {
      policy,
      ...counts,
      notRun: left(false),
      notSetUp: left(true),
      lostMessages: [...namesOf("case-lost", own)],
    };
  });
}

function aimedSteps(rows: Rows): SearchAccount {
  const sent = namesOf(HIT_FEATURE, rows);
  const hit = new Set([...namesOf("with-fault", rows)].map((each) => each.replace(/^[^/]+\//, "")));
  const isAimed = reachableNames("fault", rows).includes("aimed");
  const names = new Set(isAimed ? [...sent, ...reachableNames(HIT_FEATURE, rows)] : []);
  return {
    noun: "kinds of messages and calls",
    cases: Array.from(names, (name) => ({
      name,
      ...(hit.has(name)
        ? TESTED
        : notTested(sent.has(name) ? "no aimed fault hit them" : "no run sent them")),
    })),
    headline: (share) => `Faults hit ${share}`,
  };
}

export function writeRoutes(rows: Rows): SearchAccount {
  const searched = trialNames(rows, "searched");
  const gaps = skippedIn(rows).filter(
    ({ request, why }) =>
      [UNSURVEYED, UNFOLLOWED, UNSEEN].includes(why) || !(searched.includes(request) || READ.test(request)),
  );
  const results = new Map<string, CaseResult>();
  const routes = rows.flatMap(({ tally }) => tally.routes ?? []);
  function reasonOf(name: string): string {
    const own = routes.filter(({ request }) => request === name);
    const isUnsent =
      own.length > 0 && own.every(({ hasWorked, refusals }) => !hasWorked && refusals.length === 0);
    return isUnsent ? "they were never sent" : "no trial of them reached a verdict";
  }
  for (const name of trialNames(rows, "writes"))
    results.set(name, searched.includes(name) ? TESTED : notTested(reasonOf(name)));
  for (const { request, why } of gaps) results.set(request, notTested(`they were ${why}`));
  return {
    noun: "routes that change data",
    cases: Array.from(results, ([name, result]) => ({ name, ...result })),
    headline: (share) => `Writes searched: ${share}`,
  };
}

function trials({ tally }: CampaignRow): SearchAccount | [] {
  const { races, faults, scaleOut, seedCount } = tally;
  const counts = trialCountsOf(tally);
  if (counts === undefined) return [];
  const { pairs, pairsInAll, unchanged = 0, watchedMs } = counts;
  const routes = (races ?? scaleOut)?.table?.flatMap(({ request, untested }) =>
    untested > 0 ? request : [],
  );
  const why = races ? "never overlapped, or gave no stable result in sequence" : "reached no verdict";
  const cases = [
    { ...TESTED, count: pairs },
    { ...notApplicable("they passed earlier with the same code"), count: unchanged },
    {
      ...notTested(`they ${why}`),
      count: seedCount - pairs - unchanged,
      ...(routes?.[0] && { name: `some with ${shortList(routes)}` }),
    },
    { ...NOT_RUN, count: pairsInAll - seedCount },
  ].filter((each) => each.count > 0);
  const orders = `${count(counts.orders)} of ${count(ordersInAllOf(counts))}`;
  const unlisted = races?.skipped?.some((gap) => gap.why === UNLISTED)
    ? "; the search ended before all competing requests were found"
    : "";
  if (races)
    return {
      noun: "pairs of requests",
      cases,
      headline: (share) => `Races: tried ${share}, in ${orders} interleavings${unlisted}`,
    };
  if (faults)
    return {
      noun: "fault injection points",
      cases,
      headline: (share) => `Partial failures: tried ${orders} faults, at ${share}`,
    };
  const jobs = watchedMs === undefined ? "" : `, and jobs for ${span(watchedMs)}`;
  return {
    noun: "sequences of requests",
    cases,
    headline: (share) => `Scale-out: compared ${share} on one instance and on two${jobs}`,
  };
}

function obligations(rows: Rows): SearchAccount {
  const cases = rows
    .flatMap(({ tally }) => tally.races?.obligations ?? [])
    .map(({ request, table, pairs, pairsInAll, why }) => {
      const raced =
        pairs < pairsInAll
          ? NOT_RUN
          : pairs > 0
            ? TESTED
            : notApplicable("no request can interleave with them");
      return { name: `${request} on ${table}`, ...(why === undefined ? raced : notTested(why)) };
    });
  return { noun: "read-then-write steps", cases, headline: (share) => `Raced ${share}` };
}
