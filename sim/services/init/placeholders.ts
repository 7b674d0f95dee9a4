/** Makes up values for environment variables that a program needs but that no example file provides. */
import type { Kind, Variables } from "./draft.ts";
import { isDatabase, isServer, kindBy, usualPort } from "./kinds.ts";

/** This is 32 characters long, as many ciphers and session libraries require. */
const SECRET = "not-a-secret-only-for-simulation";

export const SECRET_VARIABLE = /SECRET|PASS(?:WORD)?$|(?:KEY|TOKEN|SALT|PEPPER)$/;
/** Matches variables that need a real key pair, for which no placeholder works. */
export const KEY_PAIR_VARIABLE = /(?:JWT|TOKEN|RSA).*(?:PRIVATE|PUBLIC)_KEY/;
export const URL_VARIABLE = /(?:UR[LI]|DSN|CONNECTION(?:_STRING)?|ENDPOINT|ORIGINS?)$/;
export const HOST_VARIABLE = /HOST(?:NAME)?$/;

/** Matches variables such as `DB_CLIENT`, which select the kind of database that a program uses. */
export const CHOICE_VARIABLE =
  /(?:^|_)(?:DB|DATABASE)_?(?:CLIENT|TYPE|DIALECT|DRIVER|ENGINE|VENDOR|PROVIDER)$/;
export const HOME = "/home/node";

export function databaseNamedIn(variables: Readonly<Variables>): Kind | undefined {
  const [, value = ""] = Object.entries(variables).find(([name]) => CHOICE_VARIABLE.test(name)) ?? [];
  return [kindBy("client", value), kindBy("scheme", value)].find(isDatabase);
}

const BY_NAME: readonly (readonly [RegExp, string])[] = [
  [/^HOME$/, HOME],
  [/ENV$/, "development"],
  [/LOG_?LEVEL$/, "info"],
  [/ROUNDS?$|FACTOR$/, "4"],
  [/(?:_MS|_SECS?|SECONDS|MINUTES|DAYS|TTL|TIMEOUT|MAX|LIMIT|SIZE)$/, "3600"],
  [/EXPIR|LIFETIME/, "1d"],
  [SECRET_VARIABLE, SECRET],
  [/EMAIL$|FROM$/, "app@example.com"],
  [/REGION$/, "us-east-1"],
  [/ENABLED?|SSL|TLS|SECURE|DEBUG/, "false"],
  [/REDIS_?USER/, "default"],
];

/**
 * Guesses which backend a variable configures. `database` is the result for generic names such as `DB_HOST`.
 */
export function kindOfVariable(name: string, database: Kind | undefined): Kind | undefined {
  return kindBy("variable", name) ?? (/(?:^|_)(?:DB|DATABASE)/.test(name) ? database : undefined);
}

/**
 * Makes up a value for a variable. Backend addresses start as localhost, and are later pointed at a machine
 * like any other.
 */
export function placeholder(name: string, database?: Kind): string {
  const kind = kindOfVariable(name, database);
  const host = `${name
    .toLowerCase()
    .replace(/_[a-z]+$/, "")
    .replaceAll("_", "-")}.example`;
  // Knex's `client` setting expects the driver's package name, which is `pg` for PostgreSQL.
  if (CHOICE_VARIABLE.test(name))
    return (kind ?? "postgres") === "postgres" && name.endsWith("CLIENT") ? "pg" : (kind ?? "postgres");
  if (name.endsWith("PORT")) return String(kind === undefined ? 3000 : usualPort(kind));
  if (HOST_VARIABLE.test(name) && kind !== undefined) return "localhost";
  if (HOST_VARIABLE.test(name)) return /^(?:APP_|SERVER_|HTTP_|API_)?HOST/.test(name) ? "0.0.0.0" : host;
  if (URL_VARIABLE.test(name)) return isServer(kind) ? `${kind}://localhost` : `${kind ?? "http"}://${host}`;
  return BY_NAME.find(([test]) => test.test(name))?.[1] ?? "app";
}

/**
 * Matches API keys that a program requires from its clients. Keys for external providers contain the
 * provider's name instead.
 */
export const KEY_VARIABLE =
  /^(?:(?:APP|ADMIN|SERVICE|INTERNAL|MASTER|SECRET|STATIC|X)_)?(?:(?:API|AUTH|ACCESS|BEARER|ADMIN|MASTER)_?)(?:KEY|TOKEN|SECRET)S?$/;
