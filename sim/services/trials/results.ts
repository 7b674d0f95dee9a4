/** How the trial of a pair ends, and the words that the findings of all searches share. */
import type { SourceLine } from "../../engine/contract/call.ts";
import type { Violation } from "../../engine/contract/invariant.ts";
import { isCauseText, isCoveredBy } from "../../campaign/trials/trial-cause.ts";
import type {
  FaultCount,
  TrialFault,
  TrialPair,
  RaceCount,
  SuspectTrial,
} from "../../campaign/trials/trials.ts";
import type { Data } from "../../engine/contract/history.ts";
import { ruleNotes } from "./rule-reference.ts";

export interface PairResult {
  /** The overlapping orders, or the faults, that were judged. */
  readonly orderCount: number;
  /** The sequential orders were refused, or did not repeat. */
  readonly isUntested?: boolean;
  readonly isSuspect: boolean;
  /** It would be a suspect, but the machine file accepts it. */
  readonly isAccepted?: boolean;
  /** The call that its fault aims at, if the request no longer makes it. */
  readonly goneCall?: string;
  readonly warning?: string;
  /** Equal for warnings that are one. Default: the text. */
  readonly warningCause?: string;
  /** Of what a search suspects: the warning, in case that its own plan does not show it. */
  readonly suspicion?: string;
  /** What that plan tries first. */
  readonly suspectTrial?: SuspectTrial;
  /** Its warning is a suspect that the run from boot has not shown. */
  readonly isUnconfirmed?: boolean;
  /** A suspect was seen from boot too, and its damage was gone after a while. */
  readonly hasHealed?: boolean;
  /** Equal for suspects that would be one finding. */
  readonly cause?: string;
  readonly faults?: readonly FaultCount[];
  /** Of a race or a sequence: once for each different request of the pair. */
  readonly races?: readonly RaceCount[];
  /** How long jobs were waited for. */
  readonly watchedMs?: number;
  /** Of a pair that has a finding. */
  readonly evidence?: Evidence;
}

/** What the page of a run shows of the trial that has failed. It may hold secrets. */
export interface Evidence {
  /** By their `sentAt.order`. A mark is the fault that has hit the call, or `again` for a call of the retry. */
  readonly calls: readonly { readonly order: number; readonly mark: string }[];
  readonly rows: readonly ChangedRow[];
}

/** As the store has it before and after a whole trial. */
export interface ChangedRow {
  readonly table: string;
  readonly keyFields: readonly string[];
  /** Null for a new row, and for a deleted one. */
  readonly before: Readonly<Record<string, Data>> | null;
  readonly after: Readonly<Record<string, Data>> | null;
}

/** With the ids of its operations. */
export type TrialFinding = Omit<Violation, "operations" | "key"> & {
  readonly operations: readonly string[];
  readonly evidence?: Evidence;
};

export interface TriedPair extends Omit<
  PairResult,
  "isSuspect" | "isAccepted" | "warning" | "races" | "evidence"
> {
  /** The first failure, or else the first warning. Its `invariant` is the check that it belongs to. */
  readonly suspect: { readonly warning: string | undefined; describe(): TrialFinding } | null;
  /** Further failures of the pair, with other causes. */
  readonly others?: () => TrialFinding[];
}

/** @param confirms false in a search, which only nominates */
export type TryPair = (pair: TrialPair, confirms: boolean) => Promise<TriedPair>;

export const UNTESTED: TriedPair = { orderCount: 0, isUntested: true, suspect: null };

/**
 * Removes the findings whose causes the machine file accepts. Null if it accepts all of them.
 *
 * @param confirms false in a search. Its suspect is kept, since the confirmation may find further causes
 */
export function withoutAccepted(
  tried: TriedPair,
  accept: readonly string[],
  confirms: boolean,
): TriedPair | null {
  const { suspect, others } = tried;
  if (suspect === null || !accept.some(isCauseText) || (!confirms && suspect.warning === undefined))
    return tried;
  const [first, ...rest] = [suspect.describe(), ...(others?.() ?? [])].filter(
    ({ cause }) => cause === undefined || !isCoveredBy(accept, cause),
  );
  return first === undefined
    ? null
    : { ...tried, suspect: { ...suspect, describe: () => first }, others: () => rest };
}

interface FindingParts extends Omit<TrialFinding, "source"> {
  readonly source: Pick<SourceLine, "file" | "line"> | null | undefined;
  readonly repairs: string;
  /** The setting that accepts it. */
  readonly accept: string;
}

export function trialFinding({ source, notes, repairs, accept, ...rest }: FindingParts): TrialFinding {
  return {
    ...rest,
    ...(source && { source: { file: source.file, line: source.line } }),
    notes: [
      ...notes,
      `Usual repairs: ${repairs}.`,
      `To accept it, add to the machine file: ${accept}.`,
      ...ruleNotes(rest.invariant, rest.rule),
    ],
  };
}

/** Such as `races: { accept: ["lost-update: posts.likes"] }`. */
export const settingText = (field: string, name: string, list = "accept"): string =>
  `${field}: { ${list}: [${JSON.stringify(name)}] }`;

/** @param subject names it in case that a run of its own does not fail */
export function reported(finding: TrialFinding, isFailure: boolean, subject?: string): TriedPair {
  const { cause = "", rule, summary } = finding;
  const suspicion = `${subject} broke the rule ${rule} in a search, but not in a run of its own.`;
  return {
    orderCount: 1,
    cause,
    suspect: { warning: isFailure ? undefined : summary, describe: () => finding },
    ...(isFailure ? subject !== undefined && { suspicion } : { warningCause: cause }),
  };
}

export const unconfirmedText = (name: string, rule: string): string =>
  `A trial of ${name} broke the rule ${rule}, but the run from boot did not. So it is neither a finding nor clean.`;

/** Of one trial. @param verdict null if it has held */
export function faultCount(
  request: string,
  fault: TrialFault,
  verdict: { readonly isFailure: boolean } | null,
): FaultCount {
  const [warned, failed] = [Number(verdict?.isFailure === false), Number(verdict?.isFailure === true)];
  return { request, fault, held: Number(verdict === null), warned, failed };
}
