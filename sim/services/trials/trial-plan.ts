/** The plans of trials. Nothing in them is drawn: a seed is the number of a pair. */
import { type Plan, PLAN_FORMAT, PLAN_VERSION } from "../../engine/contract/plan.ts";
import type { System, SystemMachines } from "../../engine/contract/system.ts";
import {
  isTrialCheck,
  SCALE_OUT,
  type SuspectTrial,
  TRIAL_SCENARIOS,
  checkedIn,
  type Trials,
  type TrialPair,
} from "../../campaign/trials/trials.ts";
import type { SuspectSearch, TrialCatalog } from "./trial-catalog.ts";
import { PAIRS_PER_RUN } from "../../campaign/search/batches.ts";

/** A request without an answer after this time hangs. */
const DEADLINE_MS = 30_000;
/** Trials end when they are done. This only tells checks that no audit follows. */
const END_MS = 86_400_000;

export const TRIAL_CLIENTS = ["setup", "A", "B", "reader"] as const;

interface TrialSubject extends Pick<Plan, "system" | "policy" | "invariants"> {
  readonly machines: SystemMachines;
  /** Whether its plans have the rule `recorded-time`. */
  readonly isRecorded?: boolean;
}

/** Other invariants cannot judge a history in which state is put back. */
export function trialSubjectOf(
  {
    name,
    machines,
    invariants = [],
    withoutRecordedTime,
  }: System & { readonly withoutRecordedTime?: unknown },
  policy: string,
): TrialSubject {
  const names = invariants.map((invariant) => invariant.name).filter(isTrialCheck);
  return {
    system: name,
    policy,
    machines: machines as SystemMachines,
    invariants: names,
    isRecorded: withoutRecordedTime !== undefined,
  };
}

/** The small plan of one pair, which is the finding if the pair fails. @throws RangeError */
export function pairPlan(
  subject: TrialSubject,
  catalog: TrialCatalog,
  seed: number,
  suspect?: SuspectTrial,
): Plan {
  const found = catalog.pairs[seed - 1];
  if (found === undefined) {
    throw new RangeError(
      `${catalog.scenario}: a seed is the number of ${TRIAL_SCENARIOS[catalog.scenario].seed}: expected 1 to ${catalog.pairs.length}, got ${seed}`,
    );
  }
  const pair = { ...found.pair, ...(suspect && { suspect }) };
  return trialPlan(subject, catalog, seed, { setup: [...found.setup], pairs: [pair] });
}

/** Tries the pairs of several seeds in one run. */
export function searchPlan(subject: TrialSubject, catalog: TrialCatalog, first: number, last: number): Plan {
  const listed = catalog.pairs.slice(first - 1, last).filter(({ isUnchanged }) => isUnchanged !== true);
  const all = listed.map(({ pair }) => pair);
  // The others do not need the first start.
  const pairs = catalog.firstReadyMs !== undefined && triesFirstStart(all) ? all.slice(0, 1) : all;
  const setup = catalog.setup.filter((id) => listed.some((each) => each.setup.includes(id)));
  const { storedReads } = catalog;
  return trialPlan(subject, catalog, first, {
    setup,
    pairs,
    ...(storedReads && { storedReads }),
    isSearch: true,
  });
}

/** Each pair in its own run would start the system again, so one run searches a block of pairs. */
export async function* suspects(subject: TrialSubject, ...search: SuspectSearch): AsyncIterable<number> {
  const [catalog, run, onSearched] = search;
  for (let from = 1; from <= catalog.pairs.length; from += PAIRS_PER_RUN) {
    const { pairs = [] } = (await run(searchPlan(subject, catalog, from, from + PAIRS_PER_RUN - 1))).record;
    const isTried = pairs.some(({ orderCount }) => orderCount > 0);
    onSearched(isTried ? null : { reason: "no-success", summary: "No request was accepted twice" });
    yield* pairs.flatMap(({ isSuspect, warning }, at) =>
      isSuspect || warning !== undefined ? from + at : [],
    );
  }
}

export const triesFirstStart = ([first]: Trials["pairs"]): boolean => first?.fault?.kind === "start";

export function trialPlan(
  {
    machines: { services, outside = [], clients, addedInstance },
    system,
    policy,
    invariants,
    isRecorded,
  }: TrialSubject,
  {
    scenario,
    operations,
    readyMs,
    firstReadyMs,
    ignoredTables,
    bookkeeping = [],
    refusals,
    keepsSetup,
    recording,
  }: Omit<TrialCatalog, "setup" | "pairs" | "notes">,
  seed: number,
  trials: Pick<Trials, "setup" | "pairs" | "storedReads" | "isSearch">,
): Plan {
  const used = new Set([...trials.setup, ...trials.pairs.flatMap(requestsOfPair)]);
  const added = scenario === SCALE_OUT && addedInstance !== undefined ? [addedInstance] : [];
  const isAfter = firstReadyMs !== undefined && !triesFirstStart(trials.pairs);
  return {
    format: PLAN_FORMAT,
    version: PLAN_VERSION,
    scenario,
    seed,
    system,
    policy,
    cluster: {
      machines: [...services, ...added, ...outside, clients],
      replication: 1,
      durability: "journal",
      transport: "connections",
    },
    network: { latency: { kind: "constant", ms: 0.5 }, loss: 0, duplicate: 0, reorder: 0 },
    clients: TRIAL_CLIENTS.map((id) => ({ id, machine: services[0] as string })),
    deadlineMs: DEADLINE_MS,
    operations: operations.filter(({ id }) => used.has(id)),
    trials: {
      readyMs: isAfter ? readyMs : (firstReadyMs ?? readyMs),
      ignoredTables,
      bookkeeping,
      ...(refusals && { refusals }),
      ...(keepsSetup === true && { keepsSetup }),
      ...(recording && { recording }),
      ...trials,
    },
    faults: [],
    phases: { healMs: 0, settleMs: END_MS, endMs: END_MS },
    invariants: checkedIn(scenario, invariants),
    rules: [
      ...(isAfter ? ["after-first-start" as const] : []),
      "antithesis-output",
      "idle-sleep",
      "other-addresses",
      ...(isRecorded === true ? ["recorded-time" as const] : []),
      "seeded-randomness",
      "strict-syncs",
    ],
  };
}

/** The ids of all that a pair sends after the setup. */
export const requestsOfPair = ({ before, requests, reads, sequence }: TrialPair): string[] => [
  ...before,
  ...requests,
  ...reads,
  ...(sequence ? [...sequence.earlier, ...sequence.later, ...sequence.listeners] : []),
];
