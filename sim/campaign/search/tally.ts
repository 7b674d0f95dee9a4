import { bugName } from "../../engine/contract/bug-identity.ts";
import type { FaultCounts, RaceCounts } from "../trials/count-schemas.ts";
import {
  mergeEvidence,
  type Requested,
  type RunEvidence,
  withRequested,
} from "../../engine/contract/run-evidence.ts";
import type { Expectation } from "../../engine/check/measures/expectations.ts";
import { untestedIn } from "../../engine/check/untested.ts";
import { type InvariantTraits, type Violation, warningsOf } from "../../engine/contract/invariant.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import { hasOnlyFinalReads } from "../../engine/contract/plan.ts";
import {
  type BehaviourTally,
  mergeBehaviours,
  noBehaviour,
  tallyBehaviour,
  withAnswers,
} from "./behaviour-tally.ts";
import {
  type ExpectationTally,
  mergeExpectations,
  tallyExpectations,
} from "./expectations/expectation-tally.ts";
import { mergeRecoveries, type RecoveryTally, tallyRecovery } from "./recovery-tally.ts";
import { errorFailure, type Failure, isUnexpected } from "../../engine/failure/failure.ts";
import { namelessText } from "../../engine/failure/fingerprint.ts";
import type { Mismatch } from "../../engine/trace/determinism.ts";
import { type AmountTally, mergeAmounts, tallyAmounts } from "./amounts.ts";
import { mergeRoutes, mergeTested, type Route, type Tested } from "../../engine/contract/tested.ts";
import { type FileCoverage, mergeCoverage } from "../../engine/contract/code-coverage.ts";
import { mergeSourceTallies, type SourceTally } from "../../engine/contract/source-tally.ts";
import { extentOf, type FailureExtent, mergeExtents } from "./failure-extent.ts";
import type { ReportedStory } from "./diagnosis.ts";
import { mergeCounts } from "../trials/trial-tally.ts";
import { compareTexts, mergeByKey, sumOf } from "../../engine/kernel/collections.ts";
import { hasStandingFaults } from "../../engine/world/network/network-settings.ts";
import { mergeCases } from "./case-tally.ts";
import type { TriedCase } from "../../engine/contract/account.ts";
import { addOperations, type OperationCounts } from "./operation-counts.ts";

/**
 * A bounded summary of the results of one job's seeds. Merging is associative and commutative, and all
 * numbers are integers, so the result is byte-identical however the seeds were split among batches, workers
 * and machines.
 */
export interface JobTally {
  /** The number of seeds that ran, including those with errors. */
  readonly seedCount: number;
  /** The number of seeds that broke at least one invariant. */
  readonly violatingSeedCount: number;
  readonly operations: OperationCounts;
  readonly eventCount: number;
  readonly virtualUs: number;
  /**
   * The sorted names of the probes (markers in the system's code that report being reached) that fired in any
   * run.
   */
  readonly probes: readonly string[];
  /** The features and state transitions that the runs covered. */
  readonly behaviour: BehaviourTally;
  /** The listed cases that the runs have tried, each with its best result. Absent if there are none. */
  readonly cases?: readonly TriedCase[] | undefined;
  /** Per-run quantities, such as message counts and bytes written. */
  readonly amounts: readonly AmountTally[];
  /** Recovery times, by kind of fault. */
  readonly recoveries: readonly RecoveryTally[];
  /**
   * The results for the scenario's expected bounds, in order. The field's name is kept for compatibility with
   * saved reports.
   */
  readonly gates: readonly ExpectationTally[];
  /**
   * Violations grouped by invariant. Those that break a guarantee are further grouped by a fingerprint of the
   * failure. Each run counts once per invariant, and the example comes from the lowest seed.
   */
  readonly violations: readonly ProblemKind<Violation>[];
  /**
   * Like `violations`, but for violations that are excused because an event in the run had voided the
   * policy's guarantee: see `endedPromises`.
   */
  readonly excused: readonly ProblemKind<Violation>[];
  /** Runs that could not be finished, by the kind of the error and its message without names and numbers. */
  readonly errors: readonly ProblemKind<string>[];
  /** The number of seeds that ran twice. */
  readonly rerunCount: number;
  /** Runs that differed when they were repeated. At most one entry. */
  readonly mismatches: readonly ProblemKind<Mismatch>[];
  /**
   * The runs that tested nothing, grouped by the reason for that (see `untestedIn`). Omitted if there are
   * none.
   */
  readonly untested?: readonly ProblemKind<string>[] | undefined;
  /**
   * How often each guarantee was checked or waived. Absent for services, and in reports from earlier
   * versions.
   */
  readonly evidence?: RunEvidence | undefined;
  /**
   * Runs whose plan left out a requested fault, grouped by reason, with the fault's kind as the example.
   * Absent if there are none.
   */
  readonly droppedFaults?: readonly ProblemKind<string>[] | undefined;
  /** Warnings from the built-in checks on programs. Absent if there are none. */
  readonly warnings?:
    readonly (ProblemKind<string> & { readonly story?: ReportedStory | undefined })[] | undefined;
  /**
   * For services: the operations and kinds of bug that were tested, in the runs that had the built-in checks.
   */
  readonly tested?: Tested | undefined;
  readonly routes?: readonly Route[] | undefined;
  /** The number of runs that checked each of the `bugKinds` and `invariants` in `tested`. Sorted by name. */
  readonly judged?: readonly Judged[] | undefined;
  /** Statistics of the search for race conditions, in which each seed tests one pair of requests. */
  readonly races?: RaceCounts | undefined;
  /**
   * Statistics of the scale-out search. It reuses the type of the race search, but each "pair" here is a
   * sequence of requests with a single order.
   */
  readonly scaleOut?: RaceCounts | undefined;
  /** Statistics of the search for bugs that appear when a request fails partway through. */
  readonly faults?: FaultCounts | undefined;
  /** The code coverage of the programs, if the job requested it. */
  readonly code?: readonly FileCoverage[] | undefined;
  /** For a user's policy: what the runs exercised in each of its files. */
  readonly sources?: readonly SourceTally[] | undefined;
}

type Judged = readonly [name: string, runCount: number];

/** A kind of problem: how many seeds have it, and an example from the lowest of them. */
export interface ProblemKind<Example> extends FailureExtent {
  readonly name: string;
  /**
   * The details that identify a failure, in addition to its name. Shrinking does not change them, so failures
   * can be compared before they are shrunk.
   */
  readonly shape?: readonly string[];
  /** For a violation: what its invariant declares. */
  readonly traits?: InvariantTraits | undefined;
  readonly seedCount: number;
  readonly seed: number;
  readonly example: Example;
}

/**
 * The maximum number of entries in each list of problems. A system may throw any number of different errors.
 */
const PROBLEMS_MAX = 100;

/** Error messages are truncated to this length, because CI services reject reports with very long texts. */
const MESSAGE_MAX = 10_000;

export const emptyTally: JobTally = {
  seedCount: 0,
  violatingSeedCount: 0,
  operations: { total: 0, ok: 0, fail: 0, indeterminate: 0 },
  eventCount: 0,
  virtualUs: 0,
  probes: [],
  behaviour: noBehaviour,
  amounts: [],
  recoveries: [],
  gates: [],
  violations: [],
  excused: [],
  errors: [],
  rerunCount: 0,
  mismatches: [],
};

/**
 * Tallies the outcome of one run.
 *
 * @param failures the result of `violationsOf`. Only the unexpected violations get a fingerprint.
 * @param expectations the scenario's bounds for this policy
 * @param requested the invariants that the scenario and the command line explicitly ask to test
 */
export function tallyOutcome(
  seed: number,
  outcome: Outcome,
  failures: readonly Failure[] = [],
  expectations: readonly Expectation[] = [],
  requested: Requested = {},
): JobTally {
  const { statistics, violations, plan, record } = outcome;
  const owed = violations.filter(({ endedBy }) => endedBy === undefined);
  const untested = untestedIn(record);
  const isDemanded = (record.progress?.demanded.size ?? 0) > 0 && plan.invariants.includes("operations-end");
  const warnings = warningsOf(record).map(({ invariant: name, summary }) => ({
    name,
    shape: [summary],
    seedCount: 1,
    seed,
    example: summary,
  }));
  return {
    ...emptyTally,
    seedCount: 1,
    violatingSeedCount: violations.length > 0 ? 1 : 0,
    operations: {
      ...statistics.operations,
      ...(hasOnlyFinalReads(plan) && { quietRuns: 1 }),
      ...(hasStandingFaults(plan.network) && { faultyNetworkRuns: 1 }),
      ...(plan.sampling !== undefined && { samplingFactors: plan.sampling.factor }),
      ...(plan.keySample !== undefined && {
        sampledKeys: plan.keySample.keys.length,
        uncheckedKeys: plan.keySample.of - plan.keySample.keys.length,
      }),
      ...(isDemanded && { progressRuns: 1, ...(record.progress?.kept && { keptFaultRuns: 1 }) }),
    },
    eventCount: statistics.eventCount,
    virtualUs: Math.round(statistics.virtualMs * 1000),
    probes: statistics.probes,
    behaviour: tallyBehaviour(seed, withAnswers(outcome)),
    amounts: tallyAmounts(outcome),
    recoveries: tallyRecovery(outcome),
    gates: tallyExpectations(seed, outcome, expectations),
    violations: problemsOf(seed, owed, failures).map((problem) =>
      problem.example === owed[0] || record.endings === undefined
        ? problem
        : { ...problem, example: { ...problem.example, isLater: true } },
    ),
    excused: problemsOf(
      seed,
      violations.filter(({ endedBy }) => endedBy !== undefined),
      failures,
    ),
    ...(untested !== null && {
      untested: [{ name: untested.reason, seedCount: 1, seed, example: untested.summary }],
    }),
    ...(outcome.evidence !== undefined && { evidence: withRequested(outcome.evidence, requested) }),
    ...(outcome.cases && { cases: mergeCases(outcome.cases) }),
    ...(warnings.length > 0 && { warnings: warnings.sort(byIdentity) }),
    ...(record.tested !== undefined && { tested: record.tested }),
    ...(record.routes !== undefined && { routes: record.routes }),
    ...(record.tested !== undefined && { judged: untested === null ? judgedIn(record.tested) : [] }),
  };
}

const judgedIn = ({ bugKinds, invariants }: Tested): Judged[] =>
  [...new Set([...bugKinds, ...invariants])].sort().map((name) => [name, 1]);

function problemsOf(
  seed: number,
  violations: readonly Violation[],
  failures: readonly Failure[],
): ProblemKind<Violation>[] {
  const firsts = new Map<string, Violation>();
  for (const violation of violations) {
    // Violations from a trial (a targeted test of requests) have a `rule`. Distinguish those by cause as well
    // as by invariant, because one run can reveal several bugs.
    const identity = `${violation.invariant} ${violation.rule === undefined ? "" : violation.cause}`;
    if (!firsts.has(identity)) firsts.set(identity, violation);
  }
  return [...firsts.values()]
    .map((example): ProblemKind<Violation> => {
      const failure = failures.find(({ violation }) => violation === example);
      const name = example.invariant;
      const counted = { ...(failure?.traits && { traits: failure.traits }), seedCount: 1, seed, example };
      if (failure === undefined || !isUnexpected(failure)) return { name, ...counted };
      return { name, shape: failure.fingerprint.shape, ...counted, ...extentOf(seed, example, violations) };
    })
    .sort(byIdentity);
}

/**
 * @param summary the part of the message that is the same for all errors of this kind; by default, the whole
 * message
 */
export function tallyError(seed: number, name: string, message: string, summary = message): JobTally {
  const shape = [namelessText(summary)];
  const example = message.length > MESSAGE_MAX ? `${message.slice(0, MESSAGE_MAX)}…` : message;
  return { ...emptyTally, seedCount: 1, errors: [{ name, shape, seedCount: 1, seed, example }] };
}

/** @param kinds maps each reason for dropping a fault from the seed's plan to the kind of one such fault */
export function withDroppedFaults(
  tally: JobTally,
  seed: number,
  kinds: ReadonlyMap<string, string>,
): JobTally {
  if (kinds.size === 0) return tally;
  const droppedFaults = [...kinds].map(([name, example]) => ({ name, seedCount: 1, seed, example }));
  return { ...tally, droppedFaults: droppedFaults.sort(byIdentity) };
}

/** How many runs ended in an error. They have no verdict, so they tested nothing. */
export function countErrors({ errors }: Pick<JobTally, "errors">): number {
  return sumOf(errors, ({ seedCount }) => seedCount);
}

/**
 * The name of the warning for runs that differ because of an installed database server, which the user cannot
 * fix.
 */
export const SERVER_NONDETERMINISM = "server-nondeterminism";

/**
 * Tallies the determinism rerun of a seed that has already been counted. `mismatch` is null if both runs were
 * identical.
 */
export function tallyRerun(seed: number, mismatch: Mismatch | null): JobTally {
  if (mismatch?.isOutside === true) {
    const { summary } = mismatch;
    const warning = { name: SERVER_NONDETERMINISM, shape: [summary], seedCount: 1, seed, example: summary };
    return { ...emptyTally, rerunCount: 1, warnings: [warning] };
  }
  const mismatches =
    mismatch === null ? [] : [{ name: "nondeterminism", seedCount: 1, seed, example: mismatch }];
  return { ...emptyTally, rerunCount: 1, mismatches };
}

export function mergeTallies(a: JobTally, b: JobTally): JobTally {
  const untested = mergeProblems(a.untested ?? [], b.untested ?? []);
  const warnings = mergeProblems(a.warnings ?? [], b.warnings ?? []);
  const droppedFaults = mergeProblems(a.droppedFaults ?? [], b.droppedFaults ?? []);
  const evidence = mergeEvidence(a.evidence, b.evidence);
  const tested = mergeTested(a.tested, b.tested);
  return {
    seedCount: a.seedCount + b.seedCount,
    violatingSeedCount: a.violatingSeedCount + b.violatingSeedCount,
    operations: addOperations(a.operations, b.operations),
    eventCount: a.eventCount + b.eventCount,
    virtualUs: a.virtualUs + b.virtualUs,
    probes: mergeNames(a.probes, b.probes),
    behaviour: mergeBehaviours(a.behaviour, b.behaviour),
    amounts: mergeAmounts(a.amounts, b.amounts),
    recoveries: mergeRecoveries(a.recoveries, b.recoveries),
    gates: mergeExpectations(a.gates, b.gates),
    violations: mergeProblems(a.violations, b.violations),
    excused: mergeProblems(a.excused, b.excused),
    errors: mergeProblems(a.errors, b.errors),
    rerunCount: a.rerunCount + b.rerunCount,
    mismatches: mergeProblems(a.mismatches, b.mismatches),
    ...(untested.length > 0 && { untested }),
    ...(evidence !== undefined && { evidence }),
    ...(droppedFaults.length > 0 && { droppedFaults }),
    ...(warnings.length > 0 && { warnings }),
    ...((a.cases ?? b.cases) !== undefined && { cases: mergeCases(a.cases, b.cases) }),
    ...(tested !== undefined && { tested }),
    ...((a.routes ?? b.routes) !== undefined && {
      routes: mergeRoutes([...(a.routes ?? []), ...(b.routes ?? [])]),
    }),
    ...((a.judged ?? b.judged) !== undefined && {
      judged: mergeByKey(
        a.judged ?? [],
        b.judged ?? [],
        ([name]) => name,
        ([name, x], [, y]): Judged => [name, x + y],
      ),
    }),
    ...((a.races ?? b.races) !== undefined && { races: mergeCounts(a.races, b.races) }),
    ...((a.scaleOut ?? b.scaleOut) !== undefined && { scaleOut: mergeCounts(a.scaleOut, b.scaleOut) }),
    ...((a.faults ?? b.faults) !== undefined && { faults: mergeCounts(a.faults, b.faults) }),
    ...((a.code ?? b.code) !== undefined && { code: mergeCoverage([...(a.code ?? []), ...(b.code ?? [])]) }),
    ...((a.sources ?? b.sources) !== undefined && {
      sources: mergeSourceTallies([...(a.sources ?? []), ...(b.sources ?? [])]),
    }),
  };
}

/**
 * Merges two sorted lists of names, without allocating a new result in the usual case that nothing is new.
 */
function mergeNames(a: readonly string[], b: readonly string[]): readonly string[] {
  const news = b.filter((name) => !a.includes(name));
  return news.length === 0 ? a : [...a, ...news].sort();
}

function mergeProblems<Example>(
  a: readonly ProblemKind<Example>[],
  b: readonly ProblemKind<Example>[],
): readonly ProblemKind<Example>[] {
  if (a.length === 0) return b;
  if (b.length === 0) return a;
  return withinLimit(mergeByKey(a, b, identityOf, mergeSame));
}

/**
 * Truncates a list of problems. It keeps the first fingerprint of each invariant, then the second, and so on,
 * so that an invariant with many fingerprints cannot push out another.
 *
 * The result does not depend on the merge order, because an entry never ranks worse in a partial tally than
 * in the whole.
 */
function withinLimit<Example>(sorted: readonly ProblemKind<Example>[]): readonly ProblemKind<Example>[] {
  if (sorted.length <= PROBLEMS_MAX) return sorted;
  const counts = new Map<string, number>();
  const ranked = sorted.map((problem) => {
    const rank = counts.get(problem.name) ?? 0;
    counts.set(problem.name, rank + 1);
    return { problem, rank };
  });
  // Sorting is stable, so kinds of the same rank stay in their order.
  return ranked
    .sort((a, b) => a.rank - b.rank)
    .slice(0, PROBLEMS_MAX)
    .map(({ problem }) => problem)
    .sort(byIdentity);
}

function mergeSame<Example>(a: ProblemKind<Example>, b: ProblemKind<Example>): ProblemKind<Example> {
  const lowest = b.seed < a.seed ? b : a;
  return { ...lowest, seedCount: a.seedCount + b.seedCount, ...mergeExtents(a, b) };
}

/** Equal damage stays apart if it has different causes, or if different operations take the faulty step. */
export function identityOf({ name, shape = [], routes, example }: ProblemKind<unknown>): string {
  const cause = routes && (example as Violation).identity;
  return JSON.stringify([name, ...shape, ...(cause ? [bugName(cause), cause.request] : [])]);
}

function byIdentity(a: ProblemKind<unknown>, b: ProblemKind<unknown>): number {
  return compareTexts(identityOf(a), identityOf(b));
}

export function tallyFailure(seed: number, error: unknown): JobTally {
  const thrown = error instanceof Error ? error : new Error(String(error));
  const { summary, cause } = errorFailure("", thrown).violation;
  return tallyError(seed, thrown.name, summary, cause);
}
