/** Boots a draft and corrects it, until a boot shows nothing new. */
import { basename, isAbsolute } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { isLoopback } from "../nodejs/net/addressing.ts";
import { programTroubles } from "../../engine/check/invariants/program-troubles.ts";
import { textsIn, usesGraphql } from "../nodejs/program/sources.ts";
import { lastWordsOf } from "../machine-file/last-words.ts";
import { shortened } from "../../engine/text/shortened.ts";
import { SystemFileError } from "../../engine/registry/custom/own-system.ts";
import { ProgramError } from "../nodejs/program/program-error.ts";
import type { OpenapiSettings } from "../workloads/declarations.ts";
import type { Client } from "../workloads/generated-workload.ts";
import { accountsInSeeds, accountsInVariables, publicVariables } from "./known-accounts.ts";
import type { LoginLeads } from "./observe/find-login.ts";
import type { ExampleRequest } from "./example-request.ts";
import { loaderOf, type Recording, replayRecording } from "./observe/replay-recording.ts";
import { amend } from "./amend.ts";
import { type Draft, isFixed, pathFrom, startVariables, variablesOf } from "./draft.ts";
import { backendCall } from "./machines.ts";
import {
  KEY_PAIR_VARIABLE,
  kindOfVariable,
  placeholder,
  SECRET_VARIABLE,
  URL_VARIABLE,
} from "./placeholders.ts";
import { withBodyReads } from "./observe/body-reads.ts";
import { type Boot, boot, type Setting } from "./observe/boot.ts";
import { createCaller } from "./observe/caller.ts";
import { type Description, descriptionFiles, tryDescription } from "./observe/descriptions.ts";
import { type Api, exploreApi, type Leads, waitUntilReady } from "./observe/explore-api.ts";
import type { Frameworks } from "./observe/frameworks.ts";
import { fillFirstAccount, wantedBy } from "./variable-rules.ts";
import { readManifest } from "./project/manifest.ts";

export interface Discovery {
  readonly draft: Draft;
  /** Undefined if the program did not start. */
  readonly api: (Api & { readonly port: number }) | undefined;
  /** Why it did not. */
  readonly problem: string | undefined;
  /** Whether a program could not even be loaded. */
  readonly isUnloadable?: boolean;
  /** Variables that it has read and found unset, the likeliest causes of a failed start. */
  readonly unset?: readonly string[];
}

/** A program may name only one missing variable at each start. */
const BOOTS_MAX = 15;
/** Of CPU time. After that, a program that serves is explored again only with new variables, and after twice that, not at all. */
const EXPLORING_S_MAX = 20;
const NAMES_MAX = 15;
const ERRORS_MAX = 3;
const ERROR_LENGTH_MAX = 250;
const PATHS_MAX = 50;

/** The machine file is not written. */
export async function discover(
  draft: Draft,
  setting: Setting,
  answered: Answered,
  onBoot: (count: number) => void,
): Promise<Discovery> {
  try {
    return await bootUntilSettled(draft, setting, answered, onBoot);
  } catch (error) {
    if (!(error instanceof ProgramError || error instanceof SystemFileError)) throw error;
    return { draft, api: undefined, problem: error.message, isUnloadable: true };
  }
}

/** The answers, as the exploration takes them. */
export interface Answered extends Pick<LoginLeads, "account" | "headers" | "likelyHeaders" | "signIn"> {
  readonly example: ExampleRequest | undefined;
  /** The path is absolute. */
  readonly recording: { readonly path: string; readonly hasSignIn: boolean } | undefined;
}

async function bootUntilSettled(
  draft: Draft,
  setting: Setting,
  answered: Answered,
  onBoot: (count: number) => void,
): Promise<Discovery> {
  const { file, existing } = setting;
  const [{ name, folder, launch, healthPath }] = draft.apps;
  const descriptions: Description[] = [];
  for (const path of descriptionFiles(folder).map((each) => pathFrom(draft.root, each)))
    descriptions.push(...tryDescription(path, path, file, draft.notes));
  const texts = isAbsolute(launch.program) ? textsIn(launch.program) : [];
  const hasGraphql = isAbsolute(launch.program) && usesGraphql(launch.program);
  const paths = [healthPath ?? "", ...texts]
    .flatMap((text) => /^(?:[A-Z]+ )?(\/[\w:/-]+)$/.exec(text)?.[1] ?? [])
    .slice(0, PATHS_MAX);

  const learned: Leads["learned"] = new Map();
  if (existing === undefined) fillFirstAccount(draft.apps[0]);
  const seeded = accountsInSeeds(folder);
  function loginLeads({ declared }: Client): LoginLeads {
    const accounts = [...accountsInVariables(draft.apps[0]), ...seeded];
    const { account } = answered;
    const mail = draft.backends.find(({ settings }) => settings.mailboxPort !== undefined);
    const own = Object.entries(declared).find(([key]) => key.startsWith("$"))?.[1] as
      OpenapiSettings | undefined;
    return {
      ...answered,
      own: own?.login,
      account: account && {
        ...account,
        isPrivate: !accounts.some(
          ({ email, name, password }) =>
            password === account.password && [email, name].includes(account.email ?? account.name ?? ""),
        ),
      },
      accounts,
      variables: publicVariables(draft.apps[0]),
      texts,
      mailbox: mail && `${mail.name}:${mail.settings.mailboxPort}`,
    };
  }

  const { source, host } = answered.recording
    ? { source: answered.recording.path, host: undefined }
    : (existing?.recorded ?? {});
  const load =
    typeof source === "string"
      ? await loaderOf({ source, host }, file, startVariables(draft.apps[0]))
      : undefined;

  return withBodyReads(async (reads) => {
    let failed: Discovery | undefined;
    /** The last draft that has served requests, in case a correction breaks it. */
    let served: Discovery | undefined;
    const fromS = setting.cpuS();
    /** An exploration that is not repeated. The machines are still corrected. */
    let kept: Discovery["api"];
    let notes = new Set<string>();
    for (let count = 1; ; count++) {
      onBoot(count);
      if (kept === undefined) notes = new Set();
      const booted = await boot(draft, setting, async (client, seen, port) => {
        if (kept !== undefined) return kept;
        const leads = {
          file,
          descriptions,
          paths,
          healthPath,
          usesGraphql: hasGraphql,
          notes,
          frameworks: () => seen.frameworks as Frameworks,
          login: loginLeads(client),
          given: existing?.operations,
          example: answered.example,
          learned,
        };
        const caller = createCaller(client, name, port, reads);
        const { recording } = answered;
        const { $recorded } = client.declared as { readonly $recorded?: Recording["settings"] };
        const settings = recording === undefined ? $recorded : { source: recording.path };
        if (settings === undefined || load === undefined)
          return { ...(await exploreApi(caller, leads)), port };
        // Exploring would create the accounts that a recording signs up.
        const needsLogin = recording?.hasSignIn === false || answered.headers !== undefined;
        const { login } = needsLogin ? await exploreApi(caller, leads) : { login: undefined };
        await waitUntilReady(caller, healthPath);
        const env = startVariables(draft.apps[0]);
        const replayed = { settings, isGiven: recording === undefined, file, machine: name, port, env, load };
        return { ...(await replayRecording(caller, replayed, leads.login, login)), port };
      });
      const { working, result } = booted;
      const explored = (): Discovery => {
        const all = new Set([...working.notes, ...notes, ...notesOn(booted)]);
        return { draft: { ...working, notes: all }, api: result, problem: undefined };
      };
      if (result !== undefined) served = explored();
      const before = structuredClone(draft);
      amend(draft, booted);
      if (count < BOOTS_MAX && !isDeepStrictEqual(behaviourOf(draft), behaviourOf(before))) {
        const hasSameVariables = isDeepStrictEqual(draft.apps[0].env, before.apps[0].env);
        if (
          booted.result !== undefined &&
          setting.cpuS() - fromS > EXPLORING_S_MAX * (hasSameVariables ? 1 : 2)
        ) {
          kept = booted.result;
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
        served.draft.notes.add(`later corrections are left out, since with them ${whyDown(name, booted)}`);
        return served;
      }
      if (failed !== undefined) return failed;
      failed = { ...explored(), problem: whyDown(name, booted), unset: unsetIn(booted) };
      if (isFixed(draft.apps[0], "NODE_ENV")) return failed;
      // Each mode may need what only its usual place has, such as a global tool or a certificate.
      draft.apps[0].env["NODE_ENV"] =
        variablesOf(draft.apps[0])["NODE_ENV"] === "production" ? "development" : "production";
    }
  });
}

/** A stand-in that `init` has made answers all routes alike, so naming one changes nothing. */
const behaviourOf = (draft: Draft): Draft => ({
  ...draft,
  backends: draft.backends.map((each) => (each.isGiven === true ? each : { ...each, routes: new Set() })),
});

function unsetIn({ seen }: Boot<Api>): string[] {
  const [first] = seen.values();
  const names = first === undefined ? [] : wantedBy(first);
  const isLikely = (name: string): boolean =>
    kindOfVariable(name, "postgres") !== undefined || SECRET_VARIABLE.test(name) || URL_VARIABLE.test(name);
  return [...names.filter(isLikely), ...names.filter((name) => !isLikely(name))].slice(0, NAMES_MAX);
}

/** The program may do without a step that needs a command, such as `git`. @returns whether there was one */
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

function whyDown(name: string, { record, logs }: Boot<Api>): string {
  const printed = lastWordsOf(logs.filter(({ machine }) => machine === name));
  const troubles = programTroubles(record, { callUs: 0, returnUs: Infinity });
  return `${name} does not serve requests${troubles}${printed === "" || troubles.includes("had ended") ? "" : `; it printed "${printed}"`}`;
}

function* endingsIn({ working, record, result, seen }: Boot<Api>): Generator<string> {
  for (const { name } of working.apps.slice(result === undefined ? 1 : 0)) {
    const ending = record.endings?.findLast(({ machine }) => machine === name);
    if (ending !== undefined)
      yield `${name} ended ${ending.how} while it was explored, without any fault: ${ending.lastWords}`;
  }
  for (const [{ name }, { commands }] of seen) {
    const [command] = commands.at(-1)?.split(" ") ?? [];
    const { lastWords = "" } = record.endings?.findLast(({ machine }) => machine === name) ?? {};
    if (command !== undefined && lastWords.includes("child_process.spawn cannot"))
      yield `${name} runs ${basename(command)}: if a fixed output will do, give it in the option commands`;
  }
}

function* notesOn(booted: Boot<Api & { readonly port: number }>): Generator<string> {
  const { working, record, logs, result } = booted;
  for (const backend of working.backends) {
    const { name, standsFor, leftOut } = backend;
    if (leftOut !== undefined)
      yield `${name} is commented out${standsFor === undefined ? "" : ` (${standsFor} cannot be simulated)`}: ${leftOut}`;
    else if (standsFor !== undefined)
      yield `${name} is a stand-in for ${standsFor}: write the answers that your program needs`;
    if (backend.isGiven !== true && backendCall(working, backend).maker === "cache")
      yield `${name} is cache(), which has no lists or streams: for a job queue, install Redis and use redis()`;
    const missing = record.calls?.find(
      ({ to, answer, operation }) =>
        to === name &&
        operation !== null &&
        answer?.isError === true &&
        /(?:relation|Table) .* (?:does not|doesn't) exist/.test(answer.summary),
    );
    if (missing !== undefined)
      yield `${name} lacks tables (${missing.answer?.summary}): give it a schema or a setup, as in docs/simulator/backends.md`;
  }
  yield* endingsIn(booted);
  const keys = Object.entries(working.apps[0].env).filter(
    ([name, value]) => KEY_PAIR_VARIABLE.test(name) && value === placeholder(name),
  );
  if (keys.length > 0)
    yield `${keys.map(([name]) => name).join(" and ")} may need a real key pair: put one into .env, and run init again`;
  if (result === undefined) return;
  const met = (status: number): boolean => result.refusals.some((each) => each.status === status);
  const [first] = booted.seen.values();
  const otherPorts = [...(first?.listening ?? [])].filter(([port]) => port !== result.port);
  for (const [port, address] of met(404) ? otherPorts : [])
    yield `${working.apps[0].name} also listens on port ${port}: if the routes that get 404 are there, set port: ${port} in operations${isLoopback(address ?? "") ? " and expose: true in its program" : ""}, and run init again`;
  const { login } = result;
  if (login?.problem !== undefined && login.settings !== undefined && login.isPrivate !== true)
    yield `login is commented out, since it failed (does it need a seeded account?): ${login.problem}`;
  else if (login?.problem !== undefined) yield `no login works: ${login.problem}`;
  const issuer = Object.keys(variablesOf(working.apps[0])).find((name) => /JWKS?_|_JWKS?$/.test(name));
  if (login?.problem !== undefined && issuer !== undefined)
    yield `${issuer} suggests tokens of another issuer, which no answer can give: serve a key set from an http() machine, and sign tokens in login`;
  const errors = logs
    .filter(({ text }) => met(500) && /(?:\n|\\n)\s+at /.test(text))
    .map((line) => lastWordsOf([line]));
  // Of those that differ only in numbers, such as the time, one is enough.
  const distinct = new Map(errors.map((error) => [error.replaceAll(/\d+/g, ""), error]));
  for (const error of [...distinct.values()].slice(0, ERRORS_MAX))
    yield `logged while it was explored: ${shortened(error, ERROR_LENGTH_MAX)}`;
  if (met(429))
    yield "a rate limit answered 429: raise it for the simulation, where all clients have one address";
  if (readManifest(working.apps[0].folder).hasSupertest)
    yield `your supertest files can be the workload too: operations: tests(FILES, { port: ${result.port} })`;
  if (result.count === 0) yield "no route was found: list them in routes()";
}
