/** How many of a service's writing operations work, and why the others do not. `init`, `record` and verdicts all count with it. Signing in is not counted. */
import { groupBy } from "../../../engine/kernel/collections.ts";
import type { Outcome } from "../../workloads/generated-workload.ts";
import { isSignUpKind, isWriteKind } from "../../workloads/request-names.ts";

/** The first that fits a status. */
const CAUSES = [
  ["login", "the login is missing or not enough", (status) => status === 401 || status === 419],
  ["rights", "forbidden to this account", (status) => status === 403],
  ["not-found", "no id is known, or the path is wrong", (status) => [404, 405, 410].includes(status)],
  ["rate-limit", "over a rate limit", (status) => status === 429],
  ["no-answer", "no answer", (status) => status === 0],
  ["server-error", "the service fails", (status) => status >= 500],
  ["redirect", "redirected, as to a login page", (status) => status >= 300 && status < 400],
  ["body", "the service rejects the request as sent", () => true],
  ["no-effect", "accepted, but no effect was seen", () => false],
  ["excluded", "left out by exclude", () => false],
  ["no-request", "not in the recording", () => false],
] as const satisfies readonly (readonly [string, string, (status: number) => boolean])[];

export type Cause = (typeof CAUSES)[number][0];
export const CAUSE_NAMES = CAUSES.map(([name]) => name);

export interface Writes {
  readonly count: number;
  readonly workedCount: number;
  /** The most frequent first. */
  readonly causes: {
    readonly cause: Cause;
    readonly summary: string;
    readonly operations: { readonly label: string; readonly answer: string | null }[];
  }[];
}

function causeOf({ refusal, isExcluded, isWithoutEffect, hasNoRequest }: Outcome): Cause | undefined {
  if (hasNoRequest === true) return "no-request";
  if (isExcluded === true) return "excluded";
  if (isWithoutEffect === true) return "no-effect";
  return refusal && CAUSES.find(([, , fits]) => fits(refusal.status))?.[0];
}

const isSent = ({ isExcluded, hasNoRequest }: Outcome): boolean =>
  isExcluded !== true && hasNoRequest !== true;

/** One for each route. Of several, the first: sources list what they send before what they leave out. */
function writesAmong(outcomes: readonly Outcome[]): Outcome[] {
  const isWrite = (each: Outcome): boolean => each.isWrite ?? isWriteKind(each.label);
  const usual = outcomes.filter(isWrite);
  // Where all others are left out, the sign-up hides no refusal, and is what a search can try.
  const isLeftOut = usual.length > 0 && usual.every(({ isExcluded }) => isExcluded === true);
  const writes = outcomes.filter((each) => isWrite(each) || (isLeftOut && isSignUpKind(each.label)));
  return [...groupBy(writes, ({ label }) => label).values()].map(([first]) => first);
}

/** What a run is measured against, by labels such as `POST /notes`. */
export interface Inventory {
  readonly writes: readonly string[];
  /** The reads and writes that succeeded in the run without faults. */
  readonly working?: readonly string[];
  /** The working writes that are no operations of runs with random faults, since the sign-in sends them. */
  readonly sentAtSignIn?: readonly string[];
  /** Reads too. */
  readonly unsent: readonly string[];
  /** The writes whose answers look like a success, though they have done nothing in the run without faults. */
  readonly withoutEffect: readonly string[];
}

export function inventoryOf(outcomes: readonly Outcome[]): Inventory {
  const labelsOf = (some: readonly Outcome[]): string[] => some.map(({ label }) => label);
  const writes = writesAmong(outcomes);
  const sent = new Set(labelsOf(outcomes.filter(isSent)));
  const sentAtSignIn = labelsOf(
    writes.filter((each) => each.isSentAtSignIn === true && causeOf(each) === undefined),
  );
  return {
    writes: labelsOf(writes),
    ...(sentAtSignIn.length > 0 && { sentAtSignIn }),
    working: labelsOf(outcomes.filter((each) => causeOf(each) === undefined)),
    unsent: labelsOf(outcomes).filter((label) => !sent.has(label)),
    withoutEffect: labelsOf(writes.filter((each) => ["no-effect", "redirect"].includes(causeOf(each) ?? ""))),
  };
}

export function writesOf(outcomes: readonly Outcome[]): Writes {
  const writes = writesAmong(outcomes);
  const causes = CAUSES.map(([cause, summary]) => ({
    cause,
    summary,
    operations: writes
      .filter((each) => causeOf(each) === cause)
      .map(({ label, refusal }) => ({ label, answer: refusal?.text.replace(/,?"stack":".*/, "}") ?? null })),
  }));
  return {
    count: writes.length,
    workedCount: writes.filter((each) => causeOf(each) === undefined).length,
    causes: causes
      .filter(({ operations }) => operations.length > 0)
      .toSorted((a, b) => b.operations.length - a.operations.length),
  };
}

/** Without the routes that have no request: these say nothing about whether the machine file works. */
export const triedWritesOf = (outcomes: readonly Outcome[]): Writes =>
  writesOf(outcomes.filter(({ hasNoRequest }) => hasNoRequest !== true));
