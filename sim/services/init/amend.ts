/**
 * Corrects the draft configuration using what was observed during a boot. The rules in each table are applied
 * in order.
 */
import { existsSync } from "node:fs";
import type { Call } from "../../engine/contract/call.ts";
import { isLoopback } from "../nodejs/net/addressing.ts";
import { resolveInProject } from "../nodejs/program/resolve/resolve.ts";
import { connectTarget, connectVariables, publicValues } from "./addresses.ts";
import {
  type App,
  type Backend,
  type Draft,
  isFile,
  isFixed,
  publicVariables,
  variablesOf,
} from "./draft.ts";
import { fillFirstAccount } from "./first-account.ts";
import { kindBy, UNLOADED_SQLITE3, usualPort } from "./kinds.ts";
import { type Boot, troubleOf } from "./observe/boot.ts";
import type { Api } from "./observe/explore-api.ts";
import type { Seen } from "./observe/watch-program.ts";
import { CHOICE_VARIABLE, HOME, HOST_VARIABLE, placeholder } from "./placeholders.ts";
import { likelyDatabase, variablesInProducts } from "./project/products.ts";
import { fillPublicUrl } from "./public-url.ts";
import { fillVariables } from "./variable-rules.ts";
import { basename, dirname, extname, resolve } from "../nodejs/host/paths.ts";

type Rule<Subject> = (subject: Subject & { readonly draft: Draft; readonly boot: Boot<Api> }) => void;

const RATE_LIMIT = /(?:RATE_?LIMIT|THROTTLE).*(?:MAX|LIMIT|REQUESTS|POINTS)$|^RATE_?LIMIT$/;
const STAND_IN_ROUTES_MAX = 10;
const MAILBOX_PORT = 8025;
const REQUIRE_HOOKS = ["sucrase/register", "@babel/register"];

/**
 * Read-only shell commands, each with a plausible output. The capture group is the command prefix to stub.
 */
const INQUIRIES: readonly (readonly [RegExp, string])[] = [
  [/^([\w-]+ (?:--?version|-v))$/, "1.0.0\n"],
  [/^(git rev-parse --abbrev-ref|git branch|git symbolic-ref)\b/, "main\n"],
  [/^(git describe)\b/, "v1.0.0\n"],
  [/^(git (?:rev-parse|rev-list|log|show))\b/, `${"1".repeat(40)}\n`],
  [/^(git (?:status|diff|tag))\b/, ""],
  [/^(pnpm (?:ls|list)) .*--json/, "[{}]\n"],
  [/^(npm (?:ls|list)) .*--json/, "{}\n"],
];

/**
 * Values for fields that a program expected in a stub's response. Other fields, such as `error`, are better
 * left out.
 */
const ANSWER_FIELDS: readonly (readonly [RegExp, unknown])[] = [
  [/^(?:ok|success|valid|active|verified)$/, true],
  [/^(?:access_?)?token$/i, "token"],
  [/^expires_?in$/i, 3600],
  [/^(?:tag_name|version|latest(?:_?version)?)$/i, "0.0.0"],
  [/^(?:data|list)$|^(?!error|warning|header|detail|is|has)[a-z]\w*[^su]s$/, []],
];

/**
 * Environment variables that every container sets. They are added only if the program seems to fail without
 * them.
 */
const OF_CONTAINER = { PATH: "/usr/local/bin:/usr/bin:/bin", PWD: ".", USER: "node" };

/** Returns the folders in which the program is likely to keep a database file. */
function dataFolders(app: App): string[] {
  const named = Object.entries(publicVariables(app)).flatMap(([name, value]) => {
    const path = value.replace(/^(?:file|sqlite):(?:\/\/)?/, "");
    if (/\.(?:db|sqlite3?)$/.test(path)) return dirname(path);
    return /(?:DATA|DB)\w*_(?:DIR|PATH|FOLDER)$/.test(name) ? path : [];
  });
  return (named.length > 0 ? named : ["data", "db"]).map((each) =>
    resolve(app.launch.cwd ?? app.folder, each),
  );
}

/**
 * Rules that are applied to each program. `envBefore` is the program's `env` as JSON, from before any rule
 * ran.
 */
const PROGRAM_RULES: readonly Rule<{ app: App; seen: Seen; envBefore: string }>[] = [
  // Replace a launcher script with the program that it starts.
  ({ draft, boot, app, seen }) => {
    const [, path, args = ""] =
      /^\S*node\S* (?:-\S+ )*(.+?\.[cm]?[jt]s)(?: (.*))?$/.exec(seen.commands.at(-1) ?? "") ?? [];
    const program = resolve(app.launch.cwd ?? app.folder, path ?? ".");
    // Treat the program as a mere launcher only if it has no ports, connections or routes, since servers
    // spawn helpers too.
    const isLauncher =
      seen.listening.size + seen.targets.size + (seen.frameworks?.routes().length ?? 0) === 0;
    if (!isLauncher || !isFile(program) || !/child_process\.\w+ cannot/.test(troubleOf(boot, app))) return;
    if (Object.values(app.secrets).some((value) => value.length > 1 && args.includes(value))) return;
    draft.notes.add(
      `left out of ${app.name}: ${basename(app.launch.program)}, which starts ${basename(program)} as a process`,
    );
    app.launch = { ...app.launch, program, args: args.split(" ").filter(Boolean) };
  },
  // Preload the project's CommonJS compiler if its JavaScript failed as an ES module.
  ({ boot, app }) => {
    const needsCommonJs = /ReferenceError: (?:__dirname|__filename|require|module|exports) is not defined/;
    if (!needsCommonJs.test(troubleOf(boot, app))) return;
    const hook = REQUIRE_HOOKS.find((name) => resolveInProject(name, app.launch.program) !== null);
    const options = variablesOf(app)["NODE_OPTIONS"] ?? "";
    if (hook !== undefined && !options.includes(hook))
      app.env["NODE_OPTIONS"] = `${options} --require ${hook}`.trim();
  },
  // Choose another database if the program cannot load sqlite3.
  ({ draft, boot, app, seen }) => {
    const kind = UNLOADED_SQLITE3.test(troubleOf(boot, app)) ? likelyDatabase(app) : undefined;
    if (kind === undefined) return;
    const names = [...Object.keys(variablesOf(app)), ...seen.unset.keys(), ...variablesInProducts(app)];
    for (const name of names.filter((each) => CHOICE_VARIABLE.test(each) && !isFixed(app, each))) {
      app.env[name] = placeholder(name, kind);
      draft.notes.add(`${name} chooses ${kind} for ${app.name}, since the package sqlite3 does not load`);
    }
  },
  // Set the container's environment variables if the program may have failed because one was undefined.
  ({ boot, app, seen }) => {
    const usesUndefined = /undefined \(reading '(?:split|replace|includes)'\)|"paths?(?:\[\d\])?" argument/;
    if (!usesUndefined.test(troubleOf(boot, app))) return;
    for (const [name, value] of Object.entries(OF_CONTAINER)) if (seen.unset.has(name)) app.env[name] = value;
  },
  // Configure a first account if no login works, and the public URL if the program rejects the request's
  // origin.
  ({ draft, boot: { result }, app, seen }) => {
    if (app !== draft.apps[0] || result === undefined) return;
    if (result.login?.problem !== undefined) fillFirstAccount(app, true);
    fillPublicUrl(app, seen, result);
  },
  // Give values to the environment variables that the program lacks.
  ({ draft, boot, app, seen }) => fillVariables(app, seen, boot, app === draft.apps[0]),
  // Create a folder if the program failed because it was missing.
  ({ boot, app }) => {
    const trouble = troubleOf(boot, app);
    const [, call, path] =
      /ENOENT: no such file or directory, (mkdir|open|scandir|opendir|chdir|l?stat|access|realpath|watch) '([^']+)'/.exec(
        trouble,
      ) ?? [];
    const whole = resolve(app.launch.cwd ?? app.folder, path ?? ".");
    const folder = call === "mkdir" || call === "open" ? dirname(whole) : whole;
    // Creating the folder only helps if the program wants to write there, not if it reads a missing file.
    const isWritten =
      call === "open"
        ? /\.(?:log|pid|lock|db|sqlite3?)$/.test(whole)
        : call?.endsWith("dir") === true || extname(whole) === "";
    const isSecret = Object.values(app.secrets).some((value) => value.length > 1 && path?.includes(value));
    const wanted = [
      ...(call !== undefined && isWritten && !isSecret && !existsSync(folder) ? [folder] : []),
      ...(/directory does not exist|unable to open database file/.test(trouble)
        ? dataFolders(app).filter((each) => !existsSync(each))
        : []),
      ...(app.env["HOME"] === HOME ? [HOME] : []),
    ];
    if (wanted.length > 0) app.folders = [...new Set([...(app.folders ?? []), ...wanted])];
  },
  // Stub the output of read-only shell commands if the program may have failed without it.
  ({ draft, boot, app, seen }) => {
    const isDown = app === draft.apps[0] && seen.listening.size === 0;
    if (!isDown && !/child_process\.spawn cannot|spawn\w* .*ENOENT/.test(troubleOf(boot, app))) return;
    for (const line of seen.commands) {
      const [pattern, output = ""] = INQUIRIES.find(([each]) => each.test(line)) ?? [];
      const start = pattern?.exec(line)?.[1];
      if (start === undefined) continue;
      app.commands = { [start]: output, ...app.commands };
      draft.notes.add(
        `the output of "${start}" on ${app.name} is made up: see that machine's commands option`,
      );
    }
  },
  // Raise rate limits, since changing the client address does not avoid a per-user limit.
  ({ app, seen }) => {
    for (const name of [...Object.keys(variablesOf(app)), ...seen.unset.keys()])
      if (RATE_LIMIT.test(name)) app.env[name] = "1000000";
  },
  // Expose a program that listens only on localhost.
  ({ app, seen }) => {
    const addresses = [...seen.listening.values()];
    if (addresses.length > 0 && addresses.every((each) => isLoopback(each ?? ""))) app.expose = true;
    app.expose ||= seen.needsExposing === true;
  },
  // Add a machine for each address that the program connects to.
  ({ draft, app, seen, envBefore }) => {
    // If an earlier rule changed the variables, the program may connect to different addresses on the next
    // boot.
    const isSettled = JSON.stringify(app.env) === envBefore;
    for (const target of seen.targets.values()) {
      // Some clients resolve a host name first, so a 10.0.x.x address that is in no variable belongs to an
      // existing machine.
      const isKnown =
        (target.host === "localhost" && seen.listening.has(target.port)) ||
        (target.host.startsWith("10.0.") && !JSON.stringify(variablesOf(app)).includes(target.host));
      if (!isKnown && (isSettled || target.host !== "localhost")) connectTarget(draft, app, target);
    }
  },
  // Add a machine for a mail host whose DNS lookup failed, since Nodemailer then never connects.
  ({ draft, boot: { record }, app }) => {
    for (const [name, host] of Object.entries(variablesOf(app))) {
      const isUnreachable = record.unreachable?.some(({ text }) => text.includes(`"${host}"`));
      if (kindBy("variable", name) !== "smtp" || !isUnreachable) continue;
      const port = Number(variablesOf(app)[name.replace(HOST_VARIABLE, "PORT")]) || 587;
      connectTarget(draft, app, { host, port, kind: "smtp" });
    }
  },
  // Add a machine for a host in the source code whose name suggests a mail server.
  ({ draft, boot: { record }, app, seen }) => {
    const connected = new Set([...seen.targets.values()].map(({ host }) => host));
    for (const { text } of record.unreachable ?? []) {
      const [, host] = /"([\w.-]*(?:smtp|mail)[\w.-]*)"/.exec(text) ?? [];
      if (host === undefined || !text.startsWith(`${app.name} `) || connected.has(host)) continue;
      if (!Object.values(variablesOf(app)).includes(host))
        connectTarget(draft, app, { host, port: 587, kind: "smtp" });
    }
  },
];

const SYSTEM_RULES: readonly Rule<object>[] = [
  // Point the database and Redis variables at their machines.
  ({ draft }) => connectVariables(draft),
  // Forward a seed script's refused localhost connection to the server with that port.
  ({ draft: { apps, backends }, boot }) => {
    for (const [, port] of [...boot.working.notes]
      .join()
      .matchAll(/ECONNREFUSED (?:127\.0\.0\.1|::1):(\d+)/g)) {
      const server = backends.find(({ published }) => published.includes(Number(port)));
      if (server !== undefined)
        apps[0].forward[`localhost:${port}`] ??= `${server.name}:${usualPort(server.kind)}`;
    }
  },
  // Set the confirmation variable that a seed script requires before it changes a database.
  ({ draft, boot }) => {
    for (const [, name = "", value = ""] of [...boot.working.notes]
      .join()
      .matchAll(/\b([A-Z][A-Z\d_]+)=(1|true)\b/g))
      draft.apps[0].env[name] = value;
  },
];

const hasError = (calls: readonly Call[], pattern: RegExp): boolean =>
  calls.some(({ answer }) => answer?.isError === true && pattern.test(answer.summary));

/** Rules that are applied to each backend. `calls` are the requests that the backend received. */
const BACKEND_RULES: readonly Rule<{ backend: Backend; calls: readonly Call[] }>[] = [
  // Add the missing routes that the program called to a provider's stub.
  ({ backend: { kind, routes, isGiven }, calls }) => {
    for (const call of kind === "http" ? calls : []) {
      if (call.protocol !== "http" || !/^[A-Z]+ \/\S*$/.test(call.kind) || routes.size >= STAND_IN_ROUTES_MAX)
        continue;
      if (isGiven === true && !/\bno route\b/i.test(call.answer?.summary ?? "")) continue;
      let count = 0;
      routes.add(call.kind.replaceAll(/:id\b/g, () => (++count === 1 ? ":id" : `:id${count}`)));
    }
  },
  // Add the fields that a failing program expected to a stub's responses.
  ({ boot: { missed, record, result }, backend }) => {
    const hasFailed =
      (record.endings ?? []).length > 0 || result?.refusals.some(({ status }) => status >= 500) !== false;
    for (const field of (hasFailed && backend.isGiven !== true && missed.get(backend.name)) || []) {
      const [, value] = ANSWER_FIELDS.find(([pattern]) => pattern.test(field)) ?? [];
      if (value !== undefined) backend.answer = { ...backend.answer, [field]: value };
    }
  },
  // Put MySQL's schema into the database that the program logs in to.
  ({ draft, backend: { kind, settings }, calls }) => {
    const names = calls.flatMap(({ request }) => /^log in to ([\w$-]+)$/.exec(request.summary)?.[1] ?? []);
    const name = names.find((each) => !/^(?:mysql|information_schema)$/.test(each));
    if (kind !== "mysql" || name === undefined || names.includes(settings.database ?? "app")) return;
    if (!draft.apps.some(({ secrets }) => Object.values(secrets).includes(name))) settings.database = name;
  },
  // Do not apply migrations in advance if the program runs them itself.
  ({ backend, calls }) => {
    const creations = calls.filter(({ request }) => /\bcreate\s/i.test(request.body ?? request.summary));
    if (hasError(creations, /already exists/)) Object.assign(backend, { migrations: [], seeds: [] });
  },
  // Create the MongoDB user whose login was rejected.
  ({ draft: { apps }, backend: { kind, settings, users }, calls }) => {
    if (kind !== "mongodb" || settings.replicaSet !== undefined) return;
    if (!hasError(calls, /Authentication ?failed/i)) return;
    const [user] = publicValues(apps[0], /(?:MONGO|DB|DATABASE).*USER/);
    const [password] = publicValues(apps[0], /(?:MONGO|DB|DATABASE).*PASS/);
    settings.users = { ...users, ...(user && password && { [user]: password }) };
  },
  // Make MongoDB a replica set if the program needs one for transactions.
  ({ backend, calls }) => {
    if (backend.kind === "mongodb" && hasError(calls, /replica set/i)) backend.settings.replicaSet ??= "rs0";
  },
  // Give the mail server a mailbox if a new account has to be confirmed by email.
  ({ boot, backend }) => {
    if (backend.kind === "smtp" && boot.result?.login?.needsMail === true)
      backend.settings.mailboxPort ??= MAILBOX_PORT;
  },
];

export function amend(draft: Draft, boot: Boot<Api>): void {
  for (const [app, seen] of boot.seen) {
    const envBefore = JSON.stringify(app.env);
    for (const apply of PROGRAM_RULES) {
      apply({ draft, boot, app, seen, envBefore });
      keepFixed(draft);
    }
  }
  for (const apply of SYSTEM_RULES) apply({ draft, boot });
  for (const backend of draft.backends) {
    const calls = boot.record.calls?.filter(({ to }) => to === backend.name) ?? [];
    for (const apply of BACKEND_RULES) apply({ draft, boot, backend, calls });
  }
  keepFixed(draft);
}

/**
 * Restores the variables and settings that the user supplied, in case an automatic correction overwrote them.
 */
function keepFixed({ apps, backends }: Draft): void {
  for (const { env, fixed, computed = [] } of apps) {
    for (const name of computed) delete env[name];
    Object.assign(env, fixed);
  }
  for (const backend of backends) Object.assign(backend.settings, backend.fixed);
}
