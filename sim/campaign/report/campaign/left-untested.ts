/** Lists what a campaign left untested, as short phrases that follow "Not tested:". */
import { shortList } from "../../../engine/check/wording.ts";
import { type CaseAccount, countCases } from "../../../engine/contract/account.ts";
import type { CampaignResults } from "../../search/document/document.ts";
import type { CampaignRow, StoppedBy } from "../../search/ledger.ts";
import { trialCountsOf, trialNames } from "../../trials/trial-tally.ts";
import { shareText } from "../text/account-text.ts";
import { counted } from "../text/units.ts";
import { campaignAccount, serviceCoverage } from "./accounts.ts";
import { inPlainWords, WRITE_ROUTES } from "./request-accounts.ts";
import { gapPlaces } from "./source-gaps.ts";

const NAMES_MAX = 4;

const STOPPED: Readonly<Record<StoppedBy, string>> = {
  signal: "it did not finish",
  time: "the time budget ran out",
  failures: "stopped by --max-failures or --fail-fast",
};

export function leftUntested({ rows, stoppedBy, campaign }: CampaignResults): string[] {
  const reached = new Set(rows.flatMap(({ scenario, tally }) => (tally.seedCount > 0 ? scenario : [])));
  const all = new Set(campaign.jobs?.map(({ scenario }) => scenario));
  const unreachedCount = [...all].filter((scenario) => !reached.has(scenario)).length;
  const share = unreachedCount === 0 ? "" : `, with ${unreachedCount} of ${counted(all.size, "scenario")}`;
  return [
    ...(stoppedBy === null ? [] : [`the rest of the search${share} (${STOPPED[stoppedBy]})`]),
    ...blindSpots(rows),
    ...casesLeft(rows),
  ];
}

/** A phrase about some names. Empty if there are none. */
const about = (names: readonly string[], phraseOf: (list: string) => string): string[] =>
  names.length === 0 ? [] : [phraseOf(shortList([...new Set(names)], NAMES_MAX))];

/** Leaves out the cases that need no run. Counting them would make them look left out. */
export const owedPart = ({ noun, cases }: CaseAccount): CaseAccount => ({
  noun,
  cases: cases.filter(({ status }) => status !== "not applicable"),
});

/** A phrase such as "30 of 137 simple cases", unless nothing is left. */
export function shareLeft(account: CaseAccount): string[] {
  const left = account.cases.filter(({ status }) => status === "not tested");
  // The names of faults mean little to a user, unlike those of routes.
  const routes = account.noun === inPlainWords(WRITE_ROUTES) ? left.flatMap(({ name }) => name ?? []) : [];
  const names = about(routes, (list) => ` (${list})`).join("");
  return countCases(left) === 0 ? [] : [shareText(owedPart(account), countCases(left)) + names];
}

export const casesLeft = (rows: readonly CampaignRow[]): string[] =>
  [...serviceCoverage(rows), campaignAccount(rows)].flatMap(shareLeft);

/** The quoted names of the user's invariants that no run of some searched variant has checked. */
function uncheckedInvariants(rows: readonly CampaignRow[]): string[] {
  const isChecked = (name: string, subject: string): boolean =>
    rows.some(({ policy, tally }) => policy === subject && tally.tested?.invariants.includes(name) === true);
  return rows.flatMap(({ policy, tally }) =>
    (trialCountsOf(tally)?.ownInvariants ?? []).flatMap((name) =>
      isChecked(name, policy) ? [] : `"${name}"`,
    ),
  );
}

/** The bugs that a backend cannot reveal, and what the searches could not see or reach. */
export function blindSpots(rows: readonly CampaignRow[]): string[] {
  return [
    ...about(
      uncheckedInvariants(rows),
      (names) => `your invariants ${names} (the searches do not check them)`,
    ),
    ...new Set(rows.flatMap(({ tally }) => tally.tested?.hiddenKinds ?? [])),
    ...about(trialNames(rows, "uncaptured"), (data) => `changes to ${data}`),
    ...about(trialNames(rows, "untestedLimits"), (routes) => `the limits of ${routes}`),
    ...about(trialNames(rows, "unreached"), (lines) => `the writes at ${lines}`),
    ...about(gapPlaces(rows, "threshold"), (lines) => `the limit at ${lines}`),
  ];
}
