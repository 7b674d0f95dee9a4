/** Corrects a draft by what a boot has shown. */
import { stripVTControlCharacters } from "node:util";
import type { Call } from "../../engine/contract/call.ts";
import { isLoopback } from "../nodejs/net/addressing.ts";
import { connectTarget, connectVariables, publicValues } from "./addresses.ts";
import { type App, type Backend, type Draft, isSecret, variablesOf } from "./draft.ts";
import { isDatabase, isServer, kindBy } from "./kinds.ts";
import type { Boot } from "./observe/boot.ts";
import type { Api } from "./observe/explore-api.ts";
import type { Seen } from "./observe/watch-program.ts";
import { HOST_VARIABLE, kindOfVariable, placeholder, SECRET_VARIABLE, URL_VARIABLE } from "./placeholders.ts";
import { readManifest } from "./project/manifest.ts";

const RATE_LIMIT = /(?:RATE_?LIMIT|THROTTLE).*(?:MAX|LIMIT|REQUESTS|POINTS)$|^RATE_?LIMIT$/;
const STAND_IN_ROUTES_MAX = 10;

export function amend(draft: Draft, boot: Boot<Api>): void {
  const { calls = [], unreachable = [] } = boot.record;
  for (const [app, seen] of boot.seen) {
    const before = JSON.stringify(app.env);
    fillVariables(app, seen, boot, app === draft.apps[0]);
    // With new variables, it may use other addresses.
    const isSettled = JSON.stringify(app.env) === before;
    const addresses = [...seen.listening.values()];
    if (addresses.length > 0 && addresses.every((each) => isLoopback(each ?? ""))) app.expose = true;
    for (const target of seen.targets.values()) {
      // Some clients look a machine up first, and connect to its address.
      const isKnown =
        (target.host === "localhost" && seen.listening.has(target.port)) ||
        (target.host.startsWith("10.0.") && !JSON.stringify(variablesOf(app)).includes(target.host));
      if (!isKnown && (isSettled || target.host !== "localhost")) connectTarget(draft, app, target);
    }
    // Nodemailer does not connect if its look-up fails.
    for (const [name, host] of Object.entries(variablesOf(app))) {
      if (kindBy("variable", name) === "smtp" && unreachable.some(({ text }) => text.includes(`"${host}"`)))
        connectTarget(draft, app, {
          host,
          port: Number(variablesOf(app)[name.replace(HOST_VARIABLE, "PORT")]) || 587,
          kind: "smtp",
        });
    }
  }
  connectVariables(draft);
  for (const backend of draft.backends)
    amendBackend(
      backend,
      draft.apps[0],
      calls.filter(({ to }) => to === backend.name),
    );
  // A seed script may refuse to run until a switch is set, to protect real databases.
  for (const [, name = "", value = ""] of [...boot.working.notes]
    .join()
    .matchAll(/\b([A-Z][A-Z\d_]+)=(1|true)\b/g))
    draft.apps[0].env[name] = value;
}

/** A variable that is not set may have a default, so it gets a value only if there is a sign that it needs one. */
function fillVariables(
  app: App,
  { unset, targets, listening }: Seen,
  { record, logs, result, working }: Boot<Api>,
  isFirst: boolean,
): void {
  // A project may have the clients of several databases.
  const database =
    [...targets.values(), ...working.backends].map(({ kind }) => kind).find(isDatabase) ??
    readManifest(app.folder).database;
  const variables = variablesOf(app);
  const refusals = isFirst ? (result?.refusals ?? []) : [];
  const endings = (record.endings ?? []).filter(({ machine }) => machine === app.name);
  const isDown = isFirst
    ? listening.size === 0 || (result === undefined && endings.length > 0)
    : endings.length > 0;
  const hasFailed = isDown || refusals.some(({ status }) => status === 0 || status >= 500);
  const said = stripVTControlCharacters(
    [
      ...endings.map(({ lastWords }) => lastWords),
      ...logs.filter(({ machine }) => hasFailed && machine === app.name).map(({ text }) => text),
      ...refusals.filter(({ status }) => status >= 500).map(({ text }) => text),
    ].join("\n"),
  );
  const words = new Set(said.match(/\b[A-Z][A-Z\d_]+\b/g));
  // Joi and Ajv check a copy of the variables, so their reads are not seen.
  const demanded = [
    ...said.matchAll(
      /"([A-Z][A-Z\d_]+)\\?" is (?:required|not allowed to be empty)|property '?([A-Z][A-Z\d_]+)/g,
    ),
  ].map(([, a, b]) => a ?? b ?? "");
  const kinds = [...targets.values()];
  const blank = Object.keys(variables).filter((name) => variables[name] === "");
  for (const name of new Set([...unset.keys(), ...blank, ...demanded])) {
    // A value in `.env` does not help a program that does not load that file.
    if ((variables[name] && !isSecret(app, name)) || /^(?:DEBUG|NODE_(?!ENV)|DOTENV_)/.test(name)) continue;
    // The alternative for Docker secrets: a made-up file name would override the plain variable.
    if (name.endsWith("_FILE") && !words.has(name)) continue;
    const kind = kindOfVariable(name, database);
    const used = kinds.filter((each) => each.kind === kind);
    const isAstray =
      used.length === 0 ? hasFailed : used.some(({ host }) => host === "localhost" || host === "undefined");
    const isAddress = URL_VARIABLE.test(name) || HOST_VARIABLE.test(name);
    const isNeeded = isServer(kind)
      ? isAstray &&
        !/TEST|SHADOW/.test(name) &&
        (isAddress ||
          name.endsWith("PORT") ||
          (kind !== "redis" && /(?:NAME|DATABASE|DB)$/.test(name) && !name.includes("USER")) ||
          (kind !== "redis" && kind !== "mongodb" && /USER|PASS/.test(name)))
      : (hasFailed && (SECRET_VARIABLE.test(name) || /EXPIR|(?:MAIL|SMTP).*USER/.test(name))) ||
        (isAddress && /Invalid URL|parse URL|ENOTFOUND undefined/.test(said)) ||
        (isDown && name.endsWith("PORT") && kind === undefined);
    if (words.has(name) || (isNeeded && (unset.get(name) === true || blank.includes(name))))
      app.env[name] = placeholder(name, database);
  }
  // All simulated clients have one address.
  for (const name of [...Object.keys(variables), ...unset.keys()])
    if (RATE_LIMIT.test(name)) app.env[name] = "1000000";
}

function amendBackend(backend: Backend, app: App, calls: readonly Call[]): void {
  for (const { protocol, kind, request, answer } of calls) {
    if (
      backend.kind === "http" &&
      protocol === "http" &&
      /^[A-Z]+ \/\S*$/.test(kind) &&
      backend.routes.size < STAND_IN_ROUTES_MAX
    ) {
      let count = 0;
      backend.routes.add(kind.replaceAll(/:id\b/g, () => (++count === 1 ? ":id" : `:id${count}`)));
    }
    if (answer?.isError !== true) continue;
    // The program migrates by itself.
    if (/\bcreate\s/i.test(request.body ?? request.summary) && answer.summary.includes("already exists"))
      Object.assign(backend, { migrations: [], seeds: [] });
    if (
      backend.kind === "mongodb" &&
      /Authentication ?failed/i.test(answer.summary) &&
      backend.settings.replicaSet === undefined
    ) {
      const [[user], [password]] = [
        publicValues(app, /(?:MONGO|DB|DATABASE).*USER/),
        publicValues(app, /(?:MONGO|DB|DATABASE).*PASS/),
      ];
      backend.settings.users = { ...backend.users, ...(user && password && { [user]: password }) };
    }
    if (backend.kind === "mongodb" && /replica set/i.test(answer.summary))
      backend.settings.replicaSet ??= "rs0";
  }
}
