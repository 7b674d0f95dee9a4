import { checkSummary } from "../../trials/built-in-checks.ts";
import { subjectIdentity } from "../../../engine/contract/subject-text.ts";
import { isTrialCheck } from "../../trials/trials.ts";
import { OWED_BY_ALL, trialCauseOf } from "../finding-causes.ts";
import {
  damageIdentities,
  type FindingGroup,
  groupFindings,
  identitiesOf,
  isKnownIn,
} from "../finding-groups.ts";
import type { Finding } from "../findings.ts";
import { type CampaignDocument, documentFindings } from "./document.ts";
import { type Shift, shiftsIn } from "./shifted.ts";
import { type Silenced, silencedIn } from "./silenced.ts";

/**
 * Findings compared with those of an earlier report, by their fingerprints. A known finding is not new in
 * another scenario.
 */
export interface BaselineComparison {
  /** Unexpected findings that the earlier report does not have. They fail a build. */
  readonly news: readonly Finding[];
  /** Unexpected findings that the earlier report has too. */
  readonly known: readonly Finding[];
  /** Findings of the earlier report that are gone, although their scenario and subject ran again. */
  readonly vanished: readonly Finding[];
  /** What happened in the runs of the earlier report, and no longer does. */
  readonly silenced: readonly Silenced[];
  /** What there is clearly more or less of than in these runs, the clearest first. */
  readonly shifts: readonly Shift[];
  /** Whether the earlier report knows a finding only by its routes, so that it may hide a new cause. */
  readonly isKnownByRoute?: boolean;
  /** The earlier report. */
  readonly baseline?: CampaignDocument;
  /** Whether anything was there to compare with. */
  readonly isCompared?: boolean;
}

/**
 * @param baseline null if there is none; all findings are then new
 * @param inherited the identities of other failures that the earlier code is known to have
 */
export function compareWith(
  document: CampaignDocument,
  baseline: CampaignDocument | null,
  inherited?: ReadonlySet<string>,
): BaselineComparison {
  const found = unexpected(document);
  const earlier = baseline === null ? [] : unexpected(baseline);
  const identities = new Set(found.flatMap(identitiesOf).flat());
  const knownIdentities = new Set([...knownIn(baseline), ...(inherited ?? [])]);
  const isKnown = (finding: Finding): boolean => isKnownIn(knownIdentities, finding);
  const isKnownByRoute = found.some(
    (finding) =>
      trialCauseOf(finding) !== undefined &&
      isKnown(finding) &&
      !damageIdentities(finding).every((each) => knownIdentities.has(each)),
  );
  // A cause has one example, so nothing shows whether the other routes of such a report still fail.
  const comparable = earlier.filter(({ name }) => !isKnownByRoute || !isTrialCheck(name));
  const wasRun = new Set(
    document.rows
      .filter(({ isComplete }) => isComplete)
      .map(({ scenario, policy }) => jobName({ scenario, policy })),
  );
  return {
    news: found.filter((finding) => !isKnown(finding)),
    known: found.filter(isKnown),
    vanished: comparable.filter(
      (finding) =>
        !lastingIdentities(finding, document).some((each) => identities.has(each)) &&
        wasRun.has(jobName(finding)),
    ),
    silenced: baseline === null ? [] : silencedIn(document, baseline),
    shifts: baseline === null ? [] : shiftsIn(document, baseline),
    ...(baseline !== null && { baseline }),
    ...(isKnownByRoute && { isKnownByRoute }),
    isCompared: baseline !== null || inherited !== undefined,
  };
}

function unexpected(document: CampaignDocument): Finding[] {
  return documentFindings(document).filter(({ isExpected }) => !isExpected);
}

/** The identities of the failures that a report has. */
export function knownIn(baseline: CampaignDocument | null): ReadonlySet<string> {
  return new Set(
    baseline === null ? [] : unexpected(baseline).flatMap((each) => lastingIdentities(each, baseline)),
  );
}

/**
 * The requests in the certificate of a service change with the seed, so they do not tell its bugs apart. The message of an error
 * does, and so does the cause that a built-in check names.
 */
function lastingIdentities(finding: Finding, { rows }: CampaignDocument): string[] {
  const { name, policy, violation } = finding;
  const isOfServices = rows.some((row) => row.policy === policy && row.tally.tested !== undefined);
  const isIncidental =
    isOfServices && violation !== null && checkSummary(name) === undefined && !OWED_BY_ALL.has(name);
  return damageIdentities(isIncidental ? { ...finding, shape: null } : finding);
}

function jobName({ scenario, policy }: Pick<Finding, "scenario" | "policy">): string {
  return JSON.stringify([scenario, subjectIdentity(policy)]);
}

/** The result of a comparison, with one entry for each defect. */
export interface ComparedGroups {
  /** Groups with something new. They contain only the new findings. */
  readonly news: readonly FindingGroup[];
  /** Groups in which everything was known. */
  readonly known: readonly FindingGroup[];
  /** Groups of which nothing is left. */
  readonly vanished: readonly FindingGroup[];
}

export function groupCompared({
  news,
  known,
  vanished,
}: Pick<BaselineComparison, keyof ComparedGroups>): ComparedGroups {
  const present = [...news, ...known];
  const fresh = groupFindings(news, present);
  const old = groupFindings(known, present);
  const without = (groups: readonly FindingGroup[], others: readonly FindingGroup[]): FindingGroup[] => {
    const ids = new Set(others.map(({ id }) => id));
    return groups.filter(({ id }) => !ids.has(id));
  };
  return {
    news: fresh,
    known: without(old, fresh),
    vanished: without(groupFindings(vanished, [...present, ...vanished]), [...fresh, ...old]),
  };
}
