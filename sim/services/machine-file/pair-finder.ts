/**
 * Adds to a system the ability to list the request pairs that the race, partial-failure and scale-out
 * searches try.
 */
import {
  PARTIAL_FAILURES,
  RACES,
  SCALE_OUT,
  TRIAL_SCENARIOS,
  type TrialCheck,
} from "../../campaign/trials/trials.ts";
import type { SurveyOptions, TrialCatalog, TrialSearch } from "../trials/trial-catalog.ts";
import type { EntryKey } from "../../engine/files/disk-cache.ts";
import { createDraw } from "../../engine/kernel/draw.ts";
import { pairPlan } from "../trials/trial-plan.ts";
import { SystemFileError } from "../../engine/registry/custom/own-system.ts";
import { didYouMean } from "../../engine/text/suggest.ts";
import { type GeneratedWorkload, noteOf } from "../workloads/generated-workload.ts";
import { type RequestSource, type TrialRequest, USUAL_CHOICE } from "../workloads/request-source.ts";
import { cachedRuns, hasCachedRuns } from "./cached-runs.ts";
import { surveyed } from "./cached-survey.ts";
import { type Deployment, variantOf } from "./deployment.ts";
import { runSurvey, type SurveyRuns } from "./run-survey.ts";
import type { ServiceSystem } from "./service-system.ts";
import { type Catalogs, hasCatalogs, type Surveyor } from "./surveyor.ts";
import { searchShortfallOf, withInventory } from "./tested/searched-writes.ts";
import type { Inventory } from "./tested/writes.ts";
import type { ProgramSystem } from "./fit-plan.ts";
import { suspects, trialJobOf } from "../trials/trial-job.ts";

/** How many inputs are drawn for a hand-written operation, at most, to find one that the service accepts. */
const DRAWS = 4;

const NOTHING_TO_TRY = {
  [RACES]: "no accepted request was seen to change anything",
  [PARTIAL_FAILURES]: "no accepted request changes anything by a call to a backend or a provider",
  [SCALE_OUT]: "no operation consists of a single request that the service accepts",
};

interface GeneratedRequests extends Omit<NonNullable<GeneratedWorkload["trials"]>, "start"> {
  readonly key: EntryKey;
  readonly onlyTrials?: string;
  readonly inventories: ReadonlyMap<string, Inventory | undefined>;
}

/** @param services the system with only its hand-written operations @throws SystemFileError */
export function withPairFinder(
  services: ServiceSystem,
  deployment: Deployment,
  system: ProgramSystem,
  generated?: GeneratedRequests,
): ProgramSystem {
  const { operations, races: { setup = [] } = {}, checks } = services;
  const unknown = setup.find((f) => !Object.hasOwn(operations, f));
  if (unknown !== undefined) {
    throw new SystemFileError(
      `${system.name}: system.races.setup: no hand-written operation is called "${unknown}"${didYouMean(unknown, Object.keys(operations))}`,
    );
  }

  const ownInvariants = Object.keys(services.invariants ?? {});
  const known = new Map<string, { readonly listsRaces: boolean; readonly found: Catalogs }>();
  async function catalogsOf(
    subject: string,
    listsRaces: boolean,
    isAborted?: () => boolean,
    options?: SurveyOptions,
  ): Promise<Catalogs> {
    const name = JSON.stringify([subject, options?.tracksCode === true]);
    let latest = known.get(name);
    const inventory = generated?.inventories.get(variantOf(deployment, subject));
    const completed = (catalog: TrialCatalog): TrialCatalog => ({
      ...catalog,
      ...(ownInvariants.length > 0 && { ownInvariants }),
      ...(catalog.requests && { requests: withInventory(catalog.requests, generated?.labels, inventory) }),
    });
    async function onStage(partial: TrialCatalog): Promise<void> {
      const stage = completed(partial);
      // A shortfall ends the command, so do not search before it is reported.
      if (listsRaces && searchShortfallOf(stage, services.searchedWrites ?? 0) === undefined)
        await options?.onStage?.(stage);
    }
    if (latest === undefined || (listsRaces && !latest.listsRaces)) {
      const keyOf = (withRaces: boolean): EntryKey => ["survey", name, withRaces, generated?.key];
      // Reuse a saved list that includes races even if they are not needed, since it also has the fault
      // injection points.
      const withRaces = listsRaces || hasCachedRuns(deployment, keyOf(true));
      const found = await surveyed(
        {
          deployment,
          key: keyOf(withRaces),
          workloadKey: generated?.key,
          run: (surveyor) =>
            survey(services, generated, { system, subject, isAborted, onStage }, withRaces, surveyor),
          codeOfFirstStart: async () => (await system.firstStart?.(subject, isAborted, true))?.code ?? [],
        },
        options,
      );
      known.set(name, (latest = { listsRaces: withRaces, found }));
    }
    const { found } = latest;
    return hasCatalogs(found) ? found.map(completed) : found;
  }

  const trials: TrialSearch = {
    onlyBecause: generated?.onlyTrials,
    cached: (key, compute, options) => cachedRuns(deployment, [...key, generated?.key], compute, options),
    jobOf: trialJobOf,
    suspects,
    pairPlan,
    async searchShortfall(subject, options) {
      const { searchedWrites = 0 } = services;
      if (searchedWrites === 0) return undefined;
      const found = await catalogsOf(subject, false, undefined, options);
      const shortfall = hasCatalogs(found)
        ? searchShortfallOf(found[0] as TrialCatalog, searchedWrites)
        : `searchedWrites is ${searchedWrites}, but nothing can be searched: ${typeof found === "string" ? found : found.failure}`;
      return shortfall && `${subject}: ${shortfall}`;
    },
    async findPairs(subject, scenario, isAborted, options) {
      const own: readonly TrialCheck[] = TRIAL_SCENARIOS[scenario].checks;
      if (own.every((name) => checks?.[name] === "off"))
        return `${own.join(" and ")} ${own.length > 1 ? "are" : "is"} off`;
      const found = await catalogsOf(subject, scenario === RACES, isAborted, options);
      if (!hasCatalogs(found)) return found;
      const catalog = found.find((each) => each.scenario === scenario) as TrialCatalog;
      if (catalog.pairs.length > 0) return catalog;
      return [
        NOTHING_TO_TRY[scenario],
        ...catalog.notes,
        ...noteOf("writes that never ran", catalog.unreached ?? []),
      ].join("; ");
    },
  };
  return { ...system, trials };
}

/** Starts the system, and lets `surveyor` list its request pairs. */
async function survey(
  services: ServiceSystem,
  generated: GeneratedRequests | undefined,
  runs: SurveyRuns,
  listsRaces: boolean,
  surveyor: Surveyor,
): Promise<Catalogs> {
  const { model, isolation } = services;
  if ((model ?? isolation) !== undefined)
    return `its ${model === undefined ? "isolation level" : "model"} already checks operations that overlap or fail`;
  const sources = [...(generated ? [await generated.createSource()] : []), handWritten(services)];
  if (sources.every((source) => source.operations.length === 0))
    return "tests() runs whole tests, but this search needs single requests: add routes() in another machine file";
  const labelOf = (f: string): string => generated?.labels.get(f) ?? f;
  return runSurvey(runs, surveyor, { sources, labelOf, settings: services, listsRaces });
}

function handWritten({
  operations,
  audit,
  isKeyed,
  races: { setup = [], users = 1 } = {},
}: ServiceSystem): RequestSource {
  const request: RequestSource["request"] = (f, { user, resource, values, style, half, hasKey }) => {
    if (hasKey === true || half !== undefined || resource === 2 || (user === 2 && users === 1)) return null;
    const id = `${f}#${style * 100 + values}`;
    const input = operations[f]?.input?.(createDraw(id), id);
    return {
      f,
      key: isKeyed === true ? `k${resource + 1}` : "k1",
      ...(input !== undefined && { input }),
      ...(user === 2 && { user }),
    };
  };
  const isChosen = (f: string): boolean => f === audit || operations[f]?.weight !== 0;
  return {
    operations: Object.keys(operations)
      .filter(isChosen)
      .sort((a, b) => Number(b === audit) - Number(a === audit)),
    styleCount: DRAWS,
    needsSetup: true,
    request,
    async prepare(keep) {
      for (const user of users === 2 ? ([1, 2] as const) : ([1] as const))
        for (const [at, f] of setup.entries())
          await keep(request(f, { ...USUAL_CHOICE, user, values: 1000 * user + at }) as TrialRequest);
      return users;
    },
  };
}
