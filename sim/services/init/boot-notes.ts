/** Builds the notes that `init` shows the user after it has started the system in the simulator. */
import { programTroubles } from "../../engine/check/invariants/program-troubles.ts";
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import { shortened } from "../../engine/text/shortened.ts";
import { HIDDEN_BY, howToUse, NEEDS } from "../backends/needs.ts";
import { lastWordsOf } from "../machine-file/last-words.ts";
import { sortedBy } from "../workloads/ranking.ts";
import { variablesOf } from "./draft.ts";
import { MISSING_TABLE } from "./kinds.ts";
import { runsOnCache, runsOnPglite } from "./machines.ts";
import type { Boot } from "./observe/boot.ts";
import type { Api } from "./observe/explore-api.ts";
import { KEY_PAIR_VARIABLE, placeholder } from "./placeholders.ts";
import { readManifest } from "./project/manifest.ts";
import { basename } from "../nodejs/host/paths.ts";

const ERRORS_MAX = 3;
const ERROR_LENGTH_MAX = 250;

export function otherPortsIn({ seen, result }: Boot<Api>): number[] {
  const [first] = seen.values();
  return [...(first?.listening.keys() ?? [])].filter((port) => port !== result?.port);
}

/**
 * Describes the first missing-table error. Queries outside client requests are ignored: they may only check
 * whether to migrate.
 */
export function missingTablesIn({ record }: Boot<Api>): string | undefined {
  const call = record.calls?.find(
    ({ answer, operation }) =>
      operation !== null && answer?.isError === true && MISSING_TABLE.test(answer.summary),
  );
  return call && `${call.to} lacks tables (${call.answer?.summary})`;
}

/**
 * Maps each route to the error that the program logged during its last 5xx response. Routes that never
 * succeeded come first, because the others may have failed only while their required fields were still
 * unknown.
 */
export function loggedErrorsIn({ record, logs }: Boot<Api>): Map<string, string> {
  const requests = (record.calls ?? []).filter(({ from }) => from === CLIENTS);
  const errors = [...groupBy(requests, ({ kind }) => kind)].flatMap(([route, calls]) => {
    const failed = calls.findLast(({ answer }) => answer?.status.startsWith("5"));
    if (failed === undefined) return [];
    const { to, sentAt, endedAt } = failed;
    const during = logs.filter(
      ({ machine, atUs }) => machine === to && atUs > sentAt.timeUs && atUs <= (endedAt?.timeUs ?? 0),
    );
    const error = shortened(lastWordsOf(during), ERROR_LENGTH_MAX);
    return error === ""
      ? []
      : { route, error, hasWorked: calls.some(({ answer }) => answer?.status.startsWith("2")) };
  });
  const sorted = sortedBy(errors, ({ hasWorked }) => [hasWorked]);
  return new Map(sorted.map(({ route, error }) => [route, error]));
}

export function whyDown(name: string, { record, logs }: Boot<Api>): string {
  const printed = lastWordsOf(logs.filter(({ machine }) => machine === name));
  const troubles = programTroubles(record, { callUs: 0, returnUs: Infinity });
  return `${name} does not serve requests${troubles}${printed === "" || troubles.includes("had ended") ? "" : `; it printed "${printed}"`}`;
}

export function* endingsIn({ working, record, result, seen }: Boot<Api>): Generator<string> {
  for (const { name } of working.apps.slice(result === undefined ? 1 : 0)) {
    const ending = record.endings?.findLast(({ machine }) => machine === name);
    if (ending !== undefined)
      yield `${name} ended ${ending.how} while it was explored, without any fault: ${ending.lastWords}`;
  }
  for (const [{ name }, { commands }] of seen) {
    // Report only the command names, because arguments and variables may contain secrets.
    const names = new Set(
      commands.map((line) => basename(line.split(" ").find((word) => !word.includes("=")) ?? "")),
    );
    if (names.size > 0)
      yield `left out of ${name}: running ${[...names].join(", ")}, since a simulated machine cannot run external commands. If a fixed output will do, give it in the option commands`;
  }
}

export function* notesOn(booted: Boot<Api>): Generator<string> {
  const { working, result } = booted;
  for (const backend of working.backends) {
    const { name, standsFor, leftOut } = backend;
    if (leftOut !== undefined)
      yield `${name} is commented out${standsFor === undefined ? "" : ` (${standsFor} cannot be simulated)`}: ${leftOut}`;
    else if (standsFor !== undefined)
      yield `${name} is a stub for ${standsFor}: write the responses that your program needs`;
    if (leftOut !== undefined && !leftOut.includes(NEEDS.pglite.packages[0])) continue;
    // Warn even if the user's file already had this substitute: an earlier `init` may have run where Redis
    // was unavailable.
    if (runsOnCache(backend))
      yield `${name} is cache(), which cannot show ${HIDDEN_BY["cache()"]}. ${howToUse("redis")}`;
    else if (backend.isGiven !== true && runsOnPglite(backend))
      yield `${name} is PGlite, which cannot show ${HIDDEN_BY.pglite}. ${howToUse("postgres")}`;
  }
  const missing = missingTablesIn(booted);
  if (missing !== undefined) yield `${missing}: give it a schema or a setup, with --setup`;
  yield* endingsIn(booted);
  const keys = Object.entries(working.apps[0].env).filter(
    ([name, value]) => KEY_PAIR_VARIABLE.test(name) && value === placeholder(name),
  );
  if (keys.length > 0)
    yield `${keys.map(([name]) => name).join(" and ")} may need a real key pair: put one into .env, and run init again`;
  if (result === undefined) return;
  const met = (status: number): boolean => result.refusals.some((each) => each.status === status);
  for (const port of met(404) ? otherPortsIn(booted) : [])
    yield `${working.apps[0].name} also listens on port ${port}: if the routes that get 404 are there, give --port ${port}`;
  const { login } = result;
  if (login?.problem !== undefined && login.settings !== undefined && login.isPrivate !== true)
    yield `login is commented out, since it failed (does it need a seeded account?): ${login.problem}`;
  else if (login?.problem !== undefined) yield `no login works: ${login.problem}`;
  const issuer = Object.keys(variablesOf(working.apps[0])).find((name) => /JWKS?_|_JWKS?$/.test(name));
  if (login?.problem !== undefined && issuer !== undefined)
    yield `${issuer} suggests that tokens come from an external identity provider, which init cannot set up: serve a key set from an http() machine, and sign tokens in login`;
  // Report errors that differ only in numbers, such as timestamps, just once.
  const errors = groupBy(loggedErrorsIn(booted), ([, error]) => error.replaceAll(/\d+/g, ""));
  for (const [[route, error]] of [...errors.values()].slice(0, ERRORS_MAX))
    yield `the service logged an error while it was explored: ${error} (${route})`;
  if (met(429))
    yield "a rate limit answered 429, even to a different client address: if the search hits it too often, raise the limit with --env";
  if (readManifest(working.apps[0].folder).devDependencies.includes("supertest"))
    yield "if you have supertest files, their requests can be searched too: cache-sim record -- npm test";
  if (result.count === 0) yield "no route was found: list them in routes()";
}
