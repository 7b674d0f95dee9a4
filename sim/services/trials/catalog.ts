/** Starts a system, finds the requests that it accepts, and lists the test cases of each search. */
import { isCauseText } from "../../campaign/trials/trial-cause.ts";
import type { PlanOperation } from "../../engine/contract/plan.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import { PARTIAL_FAILURES, RACES, SCALE_OUT, type TrialScenario } from "../../campaign/trials/trials.ts";
import type { CatalogObligation, TrialCatalog } from "./trial-catalog.ts";
import { noteOf } from "../workloads/generated-workload.ts";
import { LOG_IN, type RequestSource } from "../workloads/request-source.ts";
import { listPlaces } from "./faults/places.ts";
import { listAway } from "./faults/away.ts";
import { listColdStarts } from "./faults/cold-start.ts";
import { listJobs } from "./jobs/list-jobs.ts";
import { findSchedule } from "./jobs/schedule.ts";
import { findLeftOut, leftOutOf } from "./left-out.ts";
import { type ListingLimits, listRaces } from "./list-races.ts";
import { idsOf, type ListedPair } from "./listed-pair.ts";
import {
  type Candidate,
  hasEffect,
  isPlainWrite,
  referencesOf,
  storesMoreThan,
  type Surveyed,
} from "./surveyed.ts";
import { TrialRunner, NotReadyError } from "./trial-runner.ts";
import type { TrialResponse } from "./observation.ts";
import type { Obligation } from "./races/obligations.ts";
import { listSimultaneous } from "./races/simultaneous.ts";
import { chooseRepeats, REPEATED_MAX } from "./repeated-requests.ts";
import { listDependents } from "./scale-out/dependents.ts";
import { listSequences } from "./scale-out/sequences.ts";
import {
  isSamePair,
  SETTINGS_FIELD,
  stateFilter,
  trialName,
  type TrialSettings,
  ownNameOf,
} from "./settings.ts";
import type { Site } from "./site.ts";
import { Survey } from "./survey.ts";
import { isMessage } from "../workloads/sockets/methods.ts";

/** The maximum number of operations to probe. Each takes about 30 requests, and the number of pairs grows quadratically. */
const OPERATIONS_MAX = 100;
/** The setup's work is assumed to end within `SETTLE_MS`. Writes during the following `IDLE_MS` count as background work. */
const [SETTLE_MS, IDLE_MS] = [6000, 12_000];

export interface CatalogOptions extends ListingLimits {
  readonly sources: readonly RequestSource[];
  readonly readyMs: number;
  readonly labelOf: (f: string) => string;
  readonly settings: TrialSettings;
  /** Whether to list race candidates. This step is slow and runs last, so skipping it does not affect the other scenarios. */
  readonly listsRaces: boolean;
  /** Called with the runner before it sends its first request. */
  readonly watch?: (runner: TrialRunner) => void;
  /** Selects the operations to probe. The iterable is consumed lazily, one operation at a time. Default: all. */
  readonly choose?: (all: readonly Operation[], survey: Survey) => Iterable<Operation>;
}

type Operation = readonly [source: RequestSource, f: string];

/** @throws NotReadyError */
export async function findPairs(
  site: Site,
  { sources, readyMs, labelOf, settings, listsRaces, watch, choose, ...limits }: CatalogOptions,
): Promise<TrialCatalog[]> {
  const { races = {}, partialFailures = {} } = settings;
  const { setup = [] } = races;
  const runner = await TrialRunner.open(site, readyMs);
  watch?.(runner);
  const background: string[] = [];
  const compared = new Set(
    [races, partialFailures].flatMap(({ compare = [] }) => compare.map((name) => name.toLowerCase())),
  );
  const survey = new Survey(runner, (table) =>
    stateFilter(background.filter((each) => !compared.has(each.toLowerCase()))).isIgnored(table),
  );
  const tablesOfSetup = new Map<PlanOperation, string[]>();
  let userCount = 1;
  for (const source of sources) {
    const count = await source.prepare(async (made) => {
      const request = survey.planned(made, true);
      const { answer, effects } = await runner.keep(request);
      if (!answer.isAccepted && source.needsSetup === true)
        throw new NotReadyError(`races.setup: ${request.f} was refused: ${refusalText(answer)}`);
      tablesOfSetup.set(
        request,
        effects.map(({ table }) => table.toLowerCase()),
      );
      return answer.isAccepted ? { id: request.id, output: answer.output } : null;
    });
    userCount = Math.max(userCount, count);
  }
  for (const source of sources) await survey.replay(source);
  await runner.settle(SETTLE_MS);
  background.push(
    ...new Set(
      (await runner.settle(IDLE_MS)).filter(({ isTemporary }) => !isTemporary).map(({ table }) => table),
    ),
  );

  const all = sources.flatMap((source) => source.operations.map((f) => [source, f] as const));
  // Recorded tests need no limit, because only requests of the same test are paired.
  const taken = sources.some(({ ofTests }) => ofTests) ? all : all.slice(0, OPERATIONS_MAX);
  const { operations, overLimit } = withRepeats(taken);
  const refused = await survey.survey(choose?.(operations, survey) ?? operations, userCount);
  const isRepeat = (f: string): boolean => sources.some(({ repeats }) => repeats?.has(f));
  const rejectedRepeats = new Map([...refused].filter(([f]) => isRepeat(f)));
  for (const f of rejectedRepeats.keys()) refused.delete(f);
  if (survey.operations.every(({ isOnlyForRaces }) => isOnlyForRaces) && refused.size > 0) {
    const [why] = noteOf("no request was accepted", refusalsOf(refused, labelOf));
    throw new NotReadyError(`${why}${site.troubles()}`);
  }
  // Reusing the setup pays off only for a service that must restart for each trial.
  runner.keepsSetup =
    runner.setup.length > 0 &&
    survey.operations.some(({ isRemembered }) => isRemembered) &&
    (await survey.afterEffects.keepsSetup());
  const found = await findLeftOut(survey, site, background);
  const leftOut = {
    [RACES]: leftOutOf(found, "races", races),
    [PARTIAL_FAILURES]: leftOutOf(found, "partialFailures", partialFailures),
    // Ignore no tables for scale-out: scheduled jobs write to exactly the tables that the other scenarios ignore.
    [SCALE_OUT]: { ignoredTables: [], bookkeeping: [...found.bookkeeping], notes: [] },
  };
  const { isIgnored } = stateFilter(leftOut[PARTIAL_FAILURES].ignoredTables);
  const { webhooks, critical = [] } = partialFailures;
  const schedule = await findSchedule(
    runner,
    (table) => !isIgnored(table) && survey.operations.some(({ writes }) => writes.has(table)),
  );
  survey.isStopped = limits.isOutOfTime ?? survey.isStopped;
  const coldStarts = listColdStarts(site, survey);
  const { places, notes: undecided } = await listPlaces(runner, survey, {
    labelOf,
    isIgnored,
    webhooks,
    critical,
  });
  const jobs = await listJobs(runner, survey, schedule, isIgnored);
  const unplaced = [...survey.unfinished].map((f) => ({ f, why: "cut short by --time-budget" }));
  const { ignoredTables, bookkeeping } = leftOut[RACES];
  const ofRaces = { isIgnored: stateFilter(ignoredTables).isIgnored, userCount, labelOf, bookkeeping };
  const { pairs, firstCount, isFirstStage, obligations, unfinished } = listsRaces
    ? await listRaces(survey, ofRaces, limits)
    : { pairs: [], firstCount: 0, isFirstStage: false, obligations: [], unfinished: [] };
  const uncaptured = await runner.effects.uncaptured();

  /** The ids of the setup requests that `requests` need: logins, referenced requests, and requests that filled the tables they use. */
  function setupOf(
    requests: readonly PlanOperation[],
    candidates: readonly Candidate[],
    isWhole: boolean,
  ): string[] {
    const used = new Set(candidates.flatMap(({ reads, writes }) => [...reads, ...writes]));
    const needed = new Set(requests.flatMap(referencesOf));
    const users = new Set(requests.map(({ user }) => user ?? 1));
    for (const request of runner.setup.toReversed()) {
      const isOfUser = users.has(request.user ?? 1);
      const hasFilled =
        tablesOfSetup.get(request)?.some((table) => used.has(table) && !isIgnored(table)) === true;
      if (isWhole || (isOfUser && (hasFilled || request.f === LOG_IN))) needed.add(request.id);
      if (!needed.has(request.id)) continue;
      for (const id of referencesOf(request)) needed.add(id);
      users.add(request.user ?? 1);
    }
    return idsOf(runner.setup).filter((id) => needed.has(id));
  }

  const labelsOf = ({ requests, pair }: Pick<ListedPair, "requests" | "pair">): string[] =>
    requests.filter(({ id }) => pair.requests.includes(id)).map(({ f }) => labelOf(f));

  const testsRepeat = ({ requests, pair }: ListedPair): boolean =>
    requests.some(({ id, f }) => pair.requests.includes(id) && isRepeat(f));
  const ofReads = survey.operations.flatMap(({ isRead, seen }) => (isRead ? seen : []));
  /** Redirects do not count, because a redirect may hide a failure that stores only an error message. */
  const changesState = ({ isRemembered, answer, seen }: Surveyed): boolean =>
    answer.status < 300 && (isRemembered || storesMoreThan(ofReads, seen, isIgnored));

  function catalogOf(scenario: TrialScenario, trials: readonly ListedPair[]): TrialCatalog {
    // Repeats of a recorded request go last, so that each kind of request is searched once first.
    const listed = [...trials.filter((each) => !testsRepeat(each)), ...trials.filter(testsRepeat)];
    const field = SETTINGS_FIELD[scenario];
    const { accept = [], ignore = [] } = settings[field] ?? {};
    const hasFaults = scenario === PARTIAL_FAILURES;
    const { notes: uncompared, ...ignored } = leftOut[scenario];
    const names = listed.map((each) => trialName(each.pair, labelsOf(each)));
    const isKnown = (entry: string): boolean => names.some((name) => isSamePair(entry, name));
    const isStart = (entry: string): boolean =>
      ["start", "away", "cold"].includes(listed[names.indexOf(entry)]?.pair.fault?.kind ?? "");
    const used = new Set([...runner.setup, ...listed.flatMap(({ requests }) => requests)]);
    const labelsWhere = (test: (each: Surveyed) => boolean): string[] => [
      ...new Set(survey.operations.filter(test).map(({ request }) => labelOf(request.f))),
    ];
    const writes = labelsWhere(isPlainWrite);
    const { refusals } = runner.requester;
    const tried = new Set(listed.flatMap(({ requests }) => requests.map(({ f }) => f)));
    const untried = new Map([...refused].filter(([f]) => !tried.has(f)));
    const untestedLimits = scenario === RACES ? survey.untestedLimits(labelOf) : [];
    const cut = scenario === RACES ? unfinished : hasFaults ? unplaced : [];
    const isCut = cut.length > 0;
    // If the listing was cut short, keep only its first stage: a complete listing would number the later pairs differently.
    const searched = isCut && isFirstStage ? listed.slice(0, firstCount) : listed;
    return {
      scenario,
      readyMs,
      ...(isCut && (isFirstStage ? { isFirstStage } : { isCut })),
      ...(scenario === RACES && { firstCount }),
      ...ignored,
      ...(uncaptured.length > 0 && { uncaptured }),
      ...(untestedLimits.length > 0 && { untestedLimits }),
      ...(scenario === RACES &&
        obligations.length > 0 && { obligations: forCatalog(obligations, listed, labelOf, ignore) }),
      ...(refusals.size > 0 && { refusals: Object.fromEntries(refusals) }),
      storedReads: survey.afterEffects.storedReads,
      ...(runner.keepsSetup && { keepsSetup: true }),
      ...(runner.recording && { recording: runner.recording }),
      setup: idsOf(runner.setup),
      // Request sequences add requests that the initial probing (`survey`) never sent.
      operations: [
        ...new Map(
          [...survey.allRequests.filter((request) => used.has(request)), ...used].map((each) => [
            each.id,
            each,
          ]),
        ).values(),
      ],
      pairs: searched.map(({ pair, candidates, requests, orderCount }) => ({
        pair,
        orderCount,
        routes: ownNameOf(pair) === undefined ? labelsOf({ pair, requests }) : [],
        // Hand-written operations may depend on any setup request without referencing it, so they get the whole setup.
        setup: setupOf(
          requests,
          candidates,
          pair.restarts === true || setup.length > 0 || scenario === SCALE_OUT,
        ),
      })),
      requests: {
        worked: [...survey.operations.map(({ request }) => request.f), ...survey.composite].filter(
          (f) => !refusals.has(f),
        ),
        writes,
        searchable: labelsWhere((each) => isPlainWrite(each) && hasEffect(each)),
        effective: labelsWhere((each) => isPlainWrite(each) && changesState(each)),
      },
      skipped: [
        ...cut.map(({ f, why }) => ({ request: labelOf(f), why })),
        ...[...untried].map(([f, answer]) => ({
          request: labelOf(f),
          why: `never accepted${answer ? ` (${refusalText(answer)})` : ""}`,
        })),
        ...survey.composite.map((f) => ({ request: labelOf(f), why: "not a single request" })),
        ...all
          .slice(taken.length)
          .map(([, f]) => ({ request: labelOf(f), why: `beyond the limit of ${OPERATIONS_MAX} operations` })),
        ...[...groupBy(overLimit, labelOf)].map(([request, { length }]) => ({
          request,
          why: `${length} beyond the limit of ${REPEATED_MAX} repeated requests`,
        })),
      ],
      notes: [
        ...noteOf(
          "the time budget ended before all pairs of these requests were listed",
          isFirstStage ? [] : [...new Set(cut.map(({ f }) => labelOf(f)))],
        ),
        ...noteOf("never accepted, so not tried", refusalsOf(untried, labelOf)),
        ...noteOf(
          "never accepted, but tried, since the service stores something when it rejects them",
          refusalsOf(new Map([...refused].filter(([f]) => tried.has(f))), labelOf),
        ),
        ...noteOf(
          scenario === RACES
            ? "these requests are not tested for races, since they store nothing that is compared"
            : "tried only for races",
          labelsWhere(
            ({ isOnlyForRaces, request: { f } }) => isOnlyForRaces && !tried.has(f) && !refused.has(f),
          ),
        ),
        ...noteOf(
          "these operations are not searched, since they do not send exactly one request",
          survey.composite.map(labelOf),
        ),
        ...noteOf(
          `beyond the limit of ${OPERATIONS_MAX} operations (see exclude)`,
          all.slice(taken.length).map(([, f]) => labelOf(f)),
        ),
        ...noteOf(
          `not searched, beyond the limit of ${REPEATED_MAX} repeated requests (${overLimit.length} in all)`,
          [...new Set(overLimit.map(labelOf))],
        ),
        ...noteOf(
          "these repeated requests were rejected in their recorded state",
          refusalsOf(rejectedRepeats, labelOf),
        ),
        ...noteOf(
          "no faults are injected into these requests, since they have no effect or make no backend call",
          !hasFaults || isCut ? [] : writes.filter((label) => !isKnown(label) && !isMessage(label)),
        ),
        ...noteOf(
          "no fault is tried, since a message on a socket has no status",
          hasFaults ? writes.filter(isMessage) : [],
        ),
        ...(hasFaults ? undecided : []),
        ...(scenario === SCALE_OUT ? [] : jobs.notes),
        ...uncompared,
        ...noteOf("not compared, since the simulator cannot see changes to this data", uncaptured),
        ...noteOf(
          "these requests move a stored amount and were never rejected, so any limit on it is untested (start closer to the limit)",
          untestedLimits,
        ),
        ...noteOf("ignored by the machine file", ignore),
        ...noteOf(
          "accepted by the machine file, so never reported",
          accept.filter((entry) => isKnown(entry) || isCauseText(entry)),
        ),
        ...noteOf(
          `too broad in ${field}.accept, since new bugs are hidden too (remove the entry, and accept the causes that its findings print)`,
          scenario === SCALE_OUT ? [] : accept.filter((entry) => isKnown(entry) && !isStart(entry)),
        ),
        ...noteOf(
          `in ${field}.accept, but nothing that the search tests has this name`,
          accept.filter((entry) => !isCut && !isKnown(entry) && !isCauseText(entry)),
        ),
        ...noteOf(
          "in partialFailures.webhooks, but no accepted operation has this name",
          (hasFaults ? (partialFailures.webhooks ?? []) : []).filter((entry) => !isKnown(entry)),
        ),
      ],
    };
  }
  return [
    catalogOf(PARTIAL_FAILURES, [
      ...places.filter((place) => !labelsOf(place).some(isMessage)),
      ...listAway(site, survey),
      ...jobs.kills,
      ...(places.length > 0 ? coldStarts : []),
    ]),
    ...(listsRaces
      ? [catalogOf(RACES, [...pairs, ...jobs.overlaps, ...listSimultaneous(survey, pairs)])]
      : []),
    catalogOf(SCALE_OUT, [
      ...listSequences(survey, sources, runner.setup),
      ...listDependents(survey.operations, runner.setup),
    ]),
  ];
}

/** Merges the entries that have the same route and table, and omits the tables that the machine file ignores. */
function forCatalog(
  obligations: readonly Obligation[],
  listed: readonly ListedPair[],
  labelOf: (f: string) => string,
  ignore: readonly string[],
): CatalogObligation[] {
  const { isIgnored } = stateFilter(ignore);
  const compared = obligations.filter(({ table }) => !isIgnored(table));
  return [...groupBy(compared, ({ f, table }) => `${labelOf(f)}\n${table}`).values()].map((same) => ({
    request: labelOf(same[0].f),
    table: same[0].table,
    seeds: [...new Set(same.flatMap(({ pairs }) => pairs))].map((pair) => listed.indexOf(pair) + 1),
    why: same.find(({ why }) => why !== undefined)?.why,
  }));
}

/** Adds the repeated requests of a recording. Reads come before the writes whose effects they show, and repeated writes come last. */
function withRepeats(firsts: readonly Operation[]): { operations: Operation[]; overLimit: string[] } {
  const [source] = firsts.find(([{ repeats }]) => repeats !== undefined) ?? [];
  if (source?.repeats === undefined) return { operations: [...firsts], overLimit: [] };
  const names = new Set(firsts.map(([, f]) => f));
  const { reads, writes, leftOut } = chooseRepeats(
    new Map([...source.repeats].filter(([, { first }]) => names.has(first))),
  );
  const withReads = firsts.flatMap((first) => [
    first,
    ...reads.filter((f) => source.repeats?.get(f)?.first === first[1]).map((f): Operation => [source, f]),
  ]);
  return { operations: [...withReads, ...writes.map((f): Operation => [source, f])], overLimit: leftOut };
}

/** Describes why a request was rejected. Omits the response body, which may contain secrets. */
const refusalText = ({ status }: TrialResponse): string =>
  status === 0 ? "it threw an error" : status < 400 ? "an error in the body" : `HTTP ${status}`;

const refusalsOf = (
  refused: ReadonlyMap<string, TrialResponse | null | undefined>,
  labelOf: (f: string) => string,
): string[] => [...refused].map(([f, answer]) => `${labelOf(f)}${answer ? ` (${refusalText(answer)})` : ""}`);
