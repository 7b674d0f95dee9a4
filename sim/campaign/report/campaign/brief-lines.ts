/** The lines of the default output that say what a campaign tested, and what it did not. */
import { shortList } from "../../../engine/check/wording.ts";
import { countCases } from "../../../engine/contract/account.ts";
import { subjectName } from "../../../engine/contract/subject.ts";
import { sumOf } from "../../../engine/kernel/collections.ts";
import { evidenceBySubject, idleReasons } from "../../search/findings.ts";
import type { CampaignRow } from "../../search/ledger.ts";
import { isTrialScenario } from "../../trials/trials.ts";
import { accountLines, shareText } from "../text/account-text.ts";
import type { Page } from "../text/page.ts";
import { counted } from "../text/units.ts";
import { visible } from "../text/visible.ts";
import { wrap } from "../text/wrap.ts";
import { campaignAccount, serviceCoverage } from "./accounts.ts";
import { owedPart, shareLeft } from "./left-untested.ts";
import type { ReportDetails } from "./report-details.ts";
import { sourcePhrases } from "./source-report.ts";
import type { Verdict } from "./verdict.ts";
import { campaignGaps } from "./warnings.ts";
import { workloadGaps } from "./workload-gaps.ts";

/** A line may wrap once on a narrow screen. */
const WRAPPED_MAX = 2;

export function briefLines(
  rows: readonly CampaignRow[],
  { left }: Pick<Verdict, "left">,
  page: Page,
  details?: ReportDetails,
): string[] {
  const own = details?.briefPhrases(rows) ?? { tested: [], notTested: [] };
  const tested = [
    ...scenarioPhrases(rows),
    ...coveragePhrases(rows),
    ...guaranteePhrases(rows),
    ...own.tested,
  ];
  const account = campaignAccount(rows);
  const [casesLeft] = shareLeft(account);
  const notTested = [
    ...left.filter((phrase) => phrase !== casesLeft),
    ...campaignGaps(rows).flatMap(({ phrase }) => phrase ?? []),
    ...sourcePhrases(rows),
    ...workloadGaps(rows),
    ...own.notTested,
  ];
  return [
    ...fitting("Tested", tested, page),
    ...fitting("Not tested", notTested, page),
    ...accountLines(account).flatMap((line) => wrap(line, page.width)),
  ];
}

/** Lists the first phrases that fit, and counts the others. */
function fitting(title: string, all: readonly string[], { width }: Page): string[] {
  const phrases = [...new Set(all)];
  for (let shown = Math.min(phrases.length, width); shown > 0; shown--) {
    const rest = shown === phrases.length ? "" : `; and ${phrases.length - shown} more (see --full)`;
    const lines = wrap(visible(`${title}: ${phrases.slice(0, shown).join("; ")}${rest}.`), width);
    if (lines.length <= WRAPPED_MAX || shown === 1) return lines;
  }
  return [];
}

/** A phrase such as "3 scenarios under abd, paxos". The searches of a service are counted by their cases. */
function scenarioPhrases(all: readonly CampaignRow[]): string[] {
  const rows = all.filter(
    ({ scenario, tally }) =>
      !isTrialScenario(scenario) &&
      tally.seedCount > sumOf(tally.errors, ({ seedCount }) => seedCount) &&
      idleReasons(tally).length === 0,
  );
  const scenarios = [...new Set(rows.map(({ scenario }) => scenario))];
  if (scenarios.length === 0) return [];
  const subjects = shortList([...new Set(rows.map(({ policy }) => subjectName(policy)))], 4);
  return [
    `${scenarios.length > 2 ? counted(scenarios.length, "scenario") : scenarios.join(", ")} under ${subjects}`,
  ];
}

const coveragePhrases = (rows: readonly CampaignRow[]): string[] =>
  serviceCoverage(rows).flatMap((each) =>
    countCases(each.cases, "tested") === 0 ? [] : shareText(owedPart(each)),
  );

function guaranteePhrases(rows: readonly CampaignRow[]): string[] {
  const ofPolicies = rows.filter(({ tally }) => tally.tested === undefined);
  const guarantees = [...evidenceBySubject(ofPolicies).values()].flatMap((each) => each.guarantees);
  const names = new Set(guarantees.flatMap(({ name, checked }) => (checked > 0 ? name : [])));
  return names.size === 0 ? [] : [counted(names.size, "guarantee")];
}
