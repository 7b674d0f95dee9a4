/**
 * Adds a simulated machine for each address that a program uses, and points the program's environment
 * variables at it.
 */
import { isIP } from "node:net";
import { type HostPort, plainHost } from "../nodejs/net/addressing.ts";
import {
  type App,
  type Backend,
  type Draft,
  freeName,
  isFixed,
  isSecret,
  type Kind,
  variablesOf,
} from "./draft.ts";
import { isDatabase, isServer, kindAt, kindBy, usualPort } from "./kinds.ts";
import { databaseNamedIn, HOST_VARIABLE, kindOfVariable, placeholder } from "./placeholders.ts";
import { readManifest } from "./project/manifest.ts";
import { findMigrations } from "./project/migrations.ts";

export interface Target extends HostPort {
  readonly kind: Kind | undefined;
}

/**
 * An address from an environment variable: either a URL, or a host name whose port is in a separate variable.
 */
interface Address extends Target {
  readonly variable: string;
  readonly url?: {
    readonly scheme: string;
    readonly login: string;
    readonly path: string;
    readonly query: string;
  };
}

/**
 * Parses URLs more leniently than `URL`, because example env files contain `<password>` and lists of hosts.
 */
const URL_PARTS = /^([a-z][a-z\d+]*):\/\/([^?]*@)?([^/:?,]+)(?::(\d+))?[^/?]*([^?]*)\??(.*)$/;
const NOT_SIMULATED = /^(?:ssl|tls|auth|channel_binding|replicaSet)/i;

function addressesOf(app: App): Address[] {
  const variables = variablesOf(app);
  const database = databaseNamedIn(variables) ?? readManifest(app.folder).database;
  return Object.entries(variables).flatMap(([variable, value]): Address[] => {
    const [, scheme, login = "", host = "", written, path = "", query = ""] = URL_PARTS.exec(value) ?? [];
    if (scheme !== undefined) {
      const kind = kindBy("scheme", scheme);
      const port = Number(written ?? (scheme === "https" ? 443 : kind && usualPort(kind)));
      return [{ variable, host: plainHost(host), port, kind, url: { scheme, login, path, query } }];
    }
    if (!HOST_VARIABLE.test(variable) || value === "") return [];
    const port = Number(variables[variable.replace(HOST_VARIABLE, "PORT")] || NaN);
    return [
      { variable, host: plainHost(value), port, kind: kindAt(port) ?? kindOfVariable(variable, database) },
    ];
  });
}

export function addBackend(
  draft: Draft,
  kind: Kind,
  name: string,
  published: readonly number[] = [],
): Backend {
  const isFirst = isDatabase(kind) && !draft.backends.some((each) => each.kind === kind);
  const backend: Backend = {
    name: freeName(name, [...draft.apps, ...draft.backends]),
    kind,
    aliases: [],
    published,
    settings: {},
    routes: new Set(),
    ...(isFirst ? findMigrations(draft.apps[0].folder, kind) : { migrations: [], seeds: [] }),
  };
  draft.backends.push(backend);
  return backend;
}

function backendAt({ backends }: Draft, { host, port, kind }: Target): Backend | undefined {
  return (
    backends.find(({ name, aliases }) =>
      [name, ...aliases].some((each) => each === host || each === `${host}:${port}`),
    ) ??
    backends.find(
      (each) =>
        host === "localhost" &&
        each.published.includes(port) &&
        (kind === undefined || isServer(each.kind) === isServer(kind)),
    ) ??
    backends.find(
      (each) => each.kind === kind && (isServer(kind) || (kind === "smtp" && host === "localhost")),
    )
  );
}

/**
 * Points database and Redis variables at their machines before a boot. Other addresses get a machine once the
 * program connects.
 */
export function connectVariables(draft: Draft): void {
  for (const app of draft.apps) {
    if (isSecret(app, "PORT")) app.env["PORT"] = placeholder("PORT");
    for (const address of addressesOf(app)) {
      const { kind, variable, url } = address;
      if ((url !== undefined && !isServer(kind)) || /TEST|SHADOW/.test(variable)) continue;
      // Add the server now, because the program may connect to it only in a route that exploration never
      // reaches.
      const isMeant = url !== undefined || (isDatabase(kind) && variable in app.env);
      const backend =
        backendAt(draft, address) ??
        (isMeant && kind !== undefined ? addBackend(draft, kind, kind) : undefined);
      if (backend === undefined || !isServer(backend.kind)) continue;
      // A value that the user supplied is never overwritten, so forward its localhost address to the backend
      // instead.
      if (isFixed(app, variable) && address.host === "localhost")
        app.forward[`${address.host}:${address.port || usualPort(backend.kind)}`] ??=
          `${backend.name}:${usualPort(backend.kind)}`;
      point(app, address, backend);
    }
  }
}

/**
 * Routes an address that the program tried to connect to during a boot to a machine, adding the machine if
 * necessary.
 */
export function connectTarget(draft: Draft, app: App, target: Target): void {
  const { host, port, kind = "http" } = target;
  const other = draft.apps.find(({ name, aliases }) => name === host || aliases.includes(host));
  if (other !== undefined) {
    if (other.name !== host) app.forward[`${host}:${port}`] = `${other.name}:${port}`;
    return;
  }
  const addresses = addressesOf(app).filter(
    (each) =>
      each.host === host &&
      (each.port === port || (Number.isNaN(each.port) && (each.kind === kind || host !== "localhost"))),
  );
  const secret =
    host === "localhost"
      ? undefined
      : Object.keys(app.secrets).find(
          (name) => isSecret(app, name) && reveals(host, app.secrets[name] ?? ""),
        );
  let backend = backendAt(draft, target);
  if (backend?.name !== host && secret !== undefined && addresses.length === 0) {
    app.env[secret] = placeholder(secret);
    return;
  }
  if (backend === undefined) {
    const isNameless = host === "localhost" || isIP(host) !== 0 || secret !== undefined;
    const name = isNameless ? (addresses[0]?.variable.replace(/_[A-Z]+$/, "") ?? `${kind}-${port}`) : host;
    backend = addBackend(draft, kind, isServer(kind) ? kind : name);
    backend.aliases.push(`${host}:${port}`);
    if (kind === "http")
      backend.standsFor =
        target.kind === undefined ? "a server whose protocol is not simulated" : "an HTTP service";
  }
  if (backend.standsFor !== undefined && backend.isHarmful !== true) backend.leftOut = undefined;
  if (!isServer(backend.kind) && backend.isGiven !== true) {
    if ((backend.kind === "smtp" ? [25, 465, 587] : [80, 443]).includes(port)) delete backend.settings.port;
    else backend.settings.port = port;
  }
  if (backend.kind === "s3") backend.settings.buckets = publicValues(app, /BUCKET(?:_NAME)?$/);
  const to = `${backend.name}:${isServer(backend.kind) ? usualPort(backend.kind) : port}`;
  if (to === `${host}:${port}`) return;
  const before = JSON.stringify(app.env);
  for (const address of addresses) point(app, address, backend);
  if (JSON.stringify(app.env) === before) app.forward[`${host}:${port}`] = to;
}

const SECRET_LENGTH_MIN = 5;

/** Whether writing `host` into the machine file would leak all or part of the secret `value`. */
const reveals = (host: string, value: string): boolean =>
  value.toLowerCase().includes(host) ||
  (value.length >= SECRET_LENGTH_MIN && host.includes(value.toLowerCase()));

/**
 * Returns the values of the variables that match `names`. Secret ones are first replaced with placeholders in
 * `app.env`.
 */
export function publicValues(app: App, names: RegExp): string[] {
  return Object.entries(variablesOf(app))
    .filter(([name, value]) => names.test(name) && value !== "")
    .map(([name, value]) => (isSecret(app, name) ? (app.env[name] = placeholder(name)) : value));
}

function point(app: App, { variable, url, port }: Address, { name, kind, settings }: Backend): void {
  function set(key: string, value: string): void {
    if (isFixed(app, key)) return;
    if (variablesOf(app)[key] !== value || isSecret(app, key)) app.env[key] = value;
  }
  const keys = Object.keys(variablesOf(app));
  if (kind === "redis") {
    const [password = settings.password] = publicValues(app, /REDIS.*PASS/);
    if (password !== undefined) settings.password = password;
  }
  if (url === undefined) {
    set(variable, name);
    const prefix = variable.replace(HOST_VARIABLE, "");
    if (!isServer(kind)) return;
    if (keys.includes(`${prefix}PORT`)) set(`${prefix}PORT`, String(usualPort(kind)));
    for (const key of keys)
      if (key.startsWith(prefix) && /SSL|TLS/.test(key) && variablesOf(app)[key] === "true")
        set(key, "false");
    const [database] =
      kind === "mysql" ? publicValues(app, /^(?:MYSQL|MARIADB|DB|DATABASE)_?(?:NAME|DATABASE|DB)$/) : [];
    if (database !== undefined) settings.database = database;
    return;
  }
  const { login, path, query } = isSecret(app, variable) ? { login: "", path: "", query: "" } : url;
  if (!isServer(kind))
    return set(variable, `${url.scheme}://${login}${name}${port ? `:${port}` : ""}${path}`);
  const database = /^\/[\w-]+$/.test(path) ? path : kind === "redis" ? "" : "/app";
  const options = query
    .split("&")
    .filter((each) => each !== "" && !NOT_SIMULATED.test(each))
    .join("&");
  const password = settings.password === undefined ? "" : `:${encodeURIComponent(settings.password)}@`;
  const user =
    kind === "mongodb" || kind === "redis" ? password : /^[\w:-]+@$/.test(login) ? login : "app:app@";
  if (kind === "mysql") settings.database = database.slice(1);
  if (url.scheme === "mongodb+srv" || url.query.includes("replicaSet")) settings.replicaSet ??= "rs0";
  set(
    variable,
    `${url.scheme.replace(/\+srv$|(?<=redis)s$/, "")}://${user}${name}:${usualPort(kind)}${database}${options && `?${options}`}`,
  );
}
