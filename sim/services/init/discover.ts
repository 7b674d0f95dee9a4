/** Repeatedly boots the draft configuration and corrects it, until a boot reveals nothing new. */
import { isDeepStrictEqual } from "node:util";
import { sortedBy } from "../workloads/ranking.ts";
import { SET_UP_PATHS } from "../workloads/request-names.ts";
import { type Answered, createExplorer } from "./explorer.ts";
import { amend } from "./amend.ts";
import { endingsIn, loggedErrorsIn, missingTablesIn, notesOn, otherPortsIn, whyDown } from "./boot-notes.ts";
import { type Draft, isFixed, variablesOf } from "./draft.ts";
import { clearFirstAccount, fillFirstAccount } from "./first-account.ts";
import { addHomes, withoutHome } from "./home.ts";
import { firstDatabase } from "./machines.ts";
import { kindOfVariable, SECRET_VARIABLE, URL_VARIABLE } from "./placeholders.ts";
import { createExploringBudget } from "./observe/exploring-budget.ts";
import { withBodyReads } from "./observe/body-reads.ts";
import { type Boot, boot, type BootInputs, troubleOf } from "./observe/boot.ts";
import type { Api } from "./observe/explore-api.ts";
import { wantedBy } from "./variable-rules.ts";
import { basename } from "../nodejs/host/paths.ts";

export interface Discovery {
  readonly draft: Draft;
  /** The API that was found by sending requests to the program, or undefined if the program did not start. */
  readonly api: Api | undefined;
  readonly otherPorts?: readonly number[];
  /** A message naming the database that rejected a query because a table was missing. */
  readonly missingTables?: string | undefined;
  /** The error that the program logged for each route that responded with a 5xx status. */
  readonly logged?: ReadonlyMap<string, string>;
  readonly collections?: readonly string[];
  readonly refusalLoop?: string | undefined;
  /** Why the program did not start. */
  readonly problem: string | undefined;
  readonly isUnloadable?: boolean;
  /**
   * Unset environment variables that the program read. Those most likely to have caused a failed start come
   * first.
   */
  readonly unset?: readonly string[];
}

/**
 * The maximum number of boots. It is high because a program may report only one missing variable per start.
 */
const BOOTS_MAX = 15;
const NAMES_MAX = 15;

/** @throws ProgramError, SystemFileError if a program or the machine file cannot be loaded */
export async function discover(
  draft: Draft,
  inputs: BootInputs,
  answered: Answered,
  onBoot: (count: number) => void,
): Promise<Discovery> {
  const { existing } = inputs;
  const [{ name }] = draft.apps;
  const explorer = await createExplorer(draft, inputs, answered);
  const { script, user, collections } = explorer;
  const setsUp = script?.steps.some(
    ({ isSignIn, method, path }) =>
      isSignIn && method !== "GET" && SET_UP_PATHS.some((each) => each.test(path)),
  );
  if (setsUp === true && user === undefined) clearFirstAccount(draft.apps[0]);
  else if (existing === undefined || user !== undefined) fillFirstAccount(draft.apps[0], user !== undefined);
  const unreadHomes = addHomes(existing === undefined ? draft.apps : []);
  return withBodyReads(async (reads) => {
    let failed: Discovery | undefined;
    /**
     * The last result in which the program served requests. It is the fallback if a later correction breaks
     * the program.
     */
    let served: Discovery | undefined;
    const isWorthExploring = createExploringBudget();
    /** The API found in an earlier boot. It is reused once calling all routes again would take too long. */
    let kept: Discovery["api"];
    let notes = new Set<string>();
    for (let count = 1; ; count++) {
      onBoot(count);
      if (kept === undefined) notes = new Set();
      const explore = explorer.forNextBoot(reads, notes);
      const booted = await boot(draft, { ...inputs, recordedMs: script?.recordedMs }, (...running) =>
        kept === undefined ? explore(...running) : Promise.resolve(kept),
      );
      const { working, result } = booted;
      for (const [app, { readsHome }] of booted.seen) if (readsHome === true) unreadHomes.delete(app.name);
      const explored = (): Discovery => {
        const all = new Set([...working.notes, ...notes, ...notesOn(booted)]);
        const apps = working.apps.map((app) =>
          result !== undefined && unreadHomes.has(app.name) ? withoutHome(app) : app,
        ) as Draft["apps"];
        return {
          draft: { ...working, apps, notes: all, ...failedSetupIn(booted) },
          missingTables: missingTablesIn(booted),
          logged: loggedErrorsIn(booted),
          collections,
          refusalLoop: booted.refusalLoop,
          api: result,
          otherPorts: otherPortsIn(booted),
          problem: undefined,
        };
      };
      if (result !== undefined) served = explored();
      const before = structuredClone(draft);
      amend(draft, booted);
      if (count < BOOTS_MAX && !isDeepStrictEqual(behaviourOf(draft), behaviourOf(before))) {
        const hasNewVariables = !isDeepStrictEqual(draft.apps[0].env, before.apps[0].env);
        if (kept === undefined && result !== undefined && !isWorthExploring(booted, hasNewVariables)) {
          kept = result;
          for (const note of endingsIn(booted)) notes.add(note);
          notes.add(
            "to save time, the routes were not explored again after the last corrections: run init again for that",
          );
        }
        continue;
      }
      if (count < BOOTS_MAX && dropUnsimulatedStep(draft, booted)) continue;
      for (const [at, { routes }] of working.backends.entries())
        for (const route of draft.backends[at]?.routes ?? []) routes.add(route);
      if (result !== undefined) return explored();
      if (served !== undefined) {
        if (count < BOOTS_MAX && dropNewStandIns(draft, served.draft)) continue;
        served.draft.notes.add(
          `init discarded its later corrections to the machine file, since with them ${whyDown(name, booted)}`,
        );
        return served;
      }
      if (failed !== undefined) return failed;
      failed = { ...explored(), problem: whyDown(name, booted), unset: unsetIn(booted) };
      if (isFixed(draft.apps[0], "NODE_ENV")) return failed;
      // Retry with the other NODE_ENV: each mode may need something missing here, such as a global tool or
      // certificate.
      draft.apps[0].env["NODE_ENV"] =
        variablesOf(draft.apps[0])["NODE_ENV"] === "production" ? "development" : "production";
    }
  });
}

/**
 * Disables newly added HTTP stubs, and returns whether there were any. An update or licence check may
 * tolerate an unreachable host but fail on a made-up response.
 */
function dropNewStandIns({ backends }: Draft, served: Draft): boolean {
  const added = backends.filter(
    ({ name, kind, leftOut }) =>
      kind === "http" && leftOut === undefined && !served.backends.some((each) => each.name === name),
  );
  for (const backend of added)
    Object.assign(backend, {
      isHarmful: true,
      leftOut: "the program does not start with this stub's made-up responses",
    });
  return added.length > 0;
}

/**
 * Strips the route lists of generated stubs before drafts are compared, since such stubs respond to all
 * routes alike.
 */
const behaviourOf = (draft: Draft): Draft => ({
  ...draft,
  backends: draft.backends.map((each) => (each.isGiven === true ? each : { ...each, routes: new Set() })),
});

/**
 * Drops a setup that failed. Otherwise it would stay in the machine file and run before the user's corrected
 * setup.
 */
function failedSetupIn(booted: Boot<Api>): Pick<Draft, "setup" | "setupProblem"> {
  const { working, logs, result } = booted;
  if (working.setup?.schema !== undefined && firstDatabase(working) === undefined)
    return { setup: undefined, setupProblem: "no database server is known for its SQL" };
  const hasFailed = result === undefined && logs.some(({ text }) => text.includes('of "setup" ended'));
  return working.setup !== undefined && hasFailed
    ? { setup: undefined, setupProblem: troubleOf(booted, working.apps[0]) }
    : {};
}

function unsetIn({ seen }: Boot<Api>): string[] {
  const [first] = seen.values();
  const names = first === undefined ? [] : wantedBy(first);
  const isLikely = (name: string): boolean =>
    kindOfVariable(name, "postgres") !== undefined || SECRET_VARIABLE.test(name) || URL_VARIABLE.test(name);
  return sortedBy(names, (name) => [!isLikely(name)]).slice(0, NAMES_MAX);
}

/**
 * Drops a startup step that failed because it runs an external command, such as `git`. Returns whether it
 * dropped one.
 */
function dropUnsimulatedStep({ apps, notes }: Draft, { record, logs }: Boot<Api>): boolean {
  return apps.some((app) => {
    const { lastWords = "" } = record.endings?.findLast(({ machine }) => machine === app.name) ?? {};
    const step = app.before?.find(({ program }) =>
      logs.some(
        ({ machine, text }) =>
          machine === app.name && text.includes(`${basename(program)} of "before" ended`),
      ),
    );
    if (step === undefined || !/cannot be simulated|spawn\w* .*ENOENT/.test(lastWords)) return false;
    app.before = app.before?.filter((each) => each !== step) ?? [];
    notes.add(`left out of ${app.name}: its step ${basename(step.program)}, which failed: ${lastWords}`);
    return true;
  });
}
