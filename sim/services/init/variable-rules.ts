/**
 * Decides when an unset variable gets a made-up value. It may have a default, so there must be evidence that
 * it is needed.
 */
import { stripVTControlCharacters } from "node:util";
import { type App, isSecret, type Kind, variablesOf } from "./draft.ts";
import { accountValue, FIRST_ACCOUNT, isOfAccount, isPassword, OF_OTHERS } from "./first-account.ts";
import { isDatabase, isServer, kindBy } from "./kinds.ts";
import { type Boot, troubleOf } from "./observe/boot.ts";
import type { Api } from "./observe/explore-api.ts";
import type { Seen } from "./observe/watch-program.ts";
import {
  databaseNamedIn,
  HOST_VARIABLE,
  KEY_VARIABLE,
  kindOfVariable,
  placeholder,
  SECRET_VARIABLE,
  URL_VARIABLE,
} from "./placeholders.ts";
import { hasDefault } from "./project/defaults.ts";
import { readManifest } from "./project/manifest.ts";
import { likelyDatabase } from "./project/products.ts";

/** The evidence from one boot about a program and one of its environment variables. */
interface Signs {
  readonly name: string;
  /** The kind of backend that the variable's name suggests. */
  readonly kind: Kind | undefined;
  /** Whether the project's own code read the variable, or an example env file leaves it blank. */
  readonly isWanted: boolean;
  /** Whether the program's error output mentions the variable. */
  readonly isNamed: boolean;
  /** Whether the program failed to reach a backend of this `kind`. */
  readonly isUnreached: boolean;
  readonly isDown: boolean;
  /** Whether the program is down or has responded with a 5xx status. */
  readonly hasFailed: boolean;
  /** Whether the program is down with an error that points to something other than a variable. */
  readonly hasOtherCause: boolean;
  /** The stack frame in which the program read the variable. */
  readonly readAt: string;
  readonly lacksLogin: boolean;
  /** Whether the variable is an account's user name or password, and the program read its counterpart too. */
  readonly isPaired: boolean;
  /** The program's error output. */
  readonly errorText: string;
}

const isAddress = (name: string): boolean => URL_VARIABLE.test(name) || HOST_VARIABLE.test(name);
const isOfUnreachedServer = ({ name, kind, isUnreached, isWanted }: Signs): boolean =>
  isWanted && isServer(kind) && isUnreached && !/TEST|SHADOW/.test(name);
const isOwnSetting = ({ kind, isWanted }: Signs): boolean => isWanted && !isServer(kind);
const mayHaveFailedFor = (signs: Signs): boolean =>
  isOwnSetting(signs) && signs.hasFailed && !signs.hasOtherCause && !hasDefault(signs.name, signs.readAt);
/** Matches system variables, which never need a made-up value because programs have fallbacks for them. */
const OF_SYSTEM =
  /^(?:DEBUG|NODE_(?!ENV)|DOTENV_|XDG_|(?:HOME(?:PATH|DRIVE)|USERPROFILE|(?:LOCAL)?APPDATA|PATH|PWD|SHELL|TERM|LANG|TMPDIR|TE?MP|(?:HTTPS?|ALL|NO)_PROXY)$)/;

/** Matches errors that are caused by something other than a missing variable. */
const OTHER_CAUSE =
  /\bENOENT\b|Cannot find (?:module|package)|bindings file|cannot be simulated|\bECONNREFUSED\b/;
const ABOUT_LENGTH = /\bhex|\bchar(?:acter)?s\b|\blength\b|\bbytes\b|too short|insecure|must be changed/i;

/**
 * Returns a hex secret of the length that the error demands, or else of 64 characters, like
 * `openssl rand -hex 32`.
 */
function longSecret(complaint: string): string {
  const [, length = "64"] = /(?:exactly|must be|length of) (\d{2,3}) char/i.exec(complaint) ?? [];
  return "0123456789abcdef".repeat(64).slice(0, Number(length));
}

/** If any one of these holds, the variable is set to its `placeholder`. */
const REASONS_TO_SET: readonly ((signs: Signs) => boolean)[] = [
  // Set the variable if it holds an API key and no login works.
  ({ name, lacksLogin, isWanted }) => lacksLogin && isWanted && KEY_VARIABLE.test(name),
  ({ isNamed }) => isNamed,
  // Set `HOME` if the program failed on an undefined path, which may be its home folder.
  ({ name, isDown, errorText }) =>
    name === "HOME" && isDown && /"paths?(?:\[\d\])?" argument/.test(errorText),
  // Set the variable if it holds the address of a server that the program did not reach.
  (signs) => isOfUnreachedServer(signs) && (isAddress(signs.name) || signs.name.endsWith("PORT")),
  // Set the variable if it holds the name of a database that the program did not reach.
  (signs) =>
    isOfUnreachedServer(signs) &&
    signs.kind !== "redis" &&
    /(?:NAME|DATABASE|DB)$/.test(signs.name) &&
    !signs.name.includes("USER"),
  // Set the variable if it holds the login of an SQL database that the program did not reach.
  (signs) =>
    isOfUnreachedServer(signs) &&
    signs.kind !== "redis" &&
    signs.kind !== "mongodb" &&
    /USER|PASS/.test(signs.name),
  // Set the variable if it holds a secret or a mail account and the program failed.
  (signs) =>
    (SECRET_VARIABLE.test(signs.name) || /(?:MAIL|SMTP).*USER/.test(signs.name)) && mayHaveFailedFor(signs),
  // Set an expiry time that a library reads only if the error mentions it, since it may have a default or
  // need another unit.
  (signs) =>
    signs.name.includes("EXPIR") &&
    (!signs.readAt.includes("node_modules") || /expiresIn|\bexpires\b|maxAge/.test(signs.errorText)) &&
    mayHaveFailedFor(signs),
  // Set the variable if it holds an address and the program reported an invalid URL.
  (signs) =>
    isOwnSetting(signs) &&
    isAddress(signs.name) &&
    /Invalid URL|parse URL|ENOTFOUND undefined/.test(signs.errorText),
  // Set the variable if it holds the program's port and the program is not listening.
  ({ name, kind, isWanted, isDown }) => isWanted && isDown && name.endsWith("PORT") && kind === undefined,
];

/** Returns the value to give the variable, or undefined if nothing shows that it needs one. */
function valueFor(signs: Signs, database: Kind | undefined): string | undefined {
  const { name, kind, lacksLogin, isPaired, isWanted, readAt, errorText } = signs;
  if (lacksLogin && !OF_OTHERS.test(name)) {
    if (FIRST_ACCOUNT.test(name) || isPaired) return accountValue(name);
    // Also set a password variable with no matching user name, as a single-user server has.
    if (isWanted && isPassword(name) && !hasDefault(name, readAt)) return accountValue(name);
  }
  const isTlsSwitch = isServer(kind) && /(?:SSL|TLS)(?:_ENABLED?|_?MODE)?$/.test(name);
  if (isTlsSwitch && /does not support (?:SSL|secure)/.test(errorText))
    return name.endsWith("MODE") ? "disable" : "false";
  return REASONS_TO_SET.some((holds) => holds(signs)) ? placeholder(name, database) : undefined;
}

/** Whether a value is empty, or is an example file's placeholder such as `<your_database_url>`. */
const isBlank = (name: string, value: string | undefined): boolean =>
  value === "" ||
  (value !== undefined &&
    isAddress(name) &&
    /^[<[{].*[>\]}]$|^(?:your|add|insert)[-_ ]/i.test(value) &&
    !value.includes("://"));

/**
 * Variables to set for a third-party server package: port, database and secrets. Its many others could enable
 * integrations.
 */
const OF_PRODUCT =
  /^(?:(?:APP|SERVER|HTTP)_)?(?:PORT|SECRET(?:_KEY)?)$|(?:^|_)(?:DB|DATABASE)_|(?:JWT|SESSION|COOKIE|ENCRYPTION)_\w*(?:SECRET|KEY|TOKEN)$/;

/** Returns the unset variables that the program itself read, as opposed to its libraries. */
export const wantedBy = ({ unset, ofProduct }: Seen): string[] =>
  [...unset.keys()].filter(
    (name) =>
      !OF_SYSTEM.test(name) &&
      (unset.get(name) === true ||
        (ofProduct.has(name) &&
          (isDatabase(kindBy("variable", name)) ||
            [OF_PRODUCT, FIRST_ACCOUNT, KEY_VARIABLE].some((pattern) => pattern.test(name))))),
  );

export function fillVariables(app: App, seen: Seen, boot: Boot<Api>, isFirst: boolean): void {
  const { record, logs, result, working } = boot;
  const trouble = troubleOf(boot, app);
  const { unset, targets, listening } = seen;
  const wanted = wantedBy(seen);
  // A project may have clients for several databases, so prefer the one that it actually connected to.
  const database =
    [...targets.values(), ...working.backends].map(({ kind }) => kind).find(isDatabase) ??
    databaseNamedIn(variablesOf(app)) ??
    likelyDatabase(app) ??
    (["postgres", "mysql", "mongodb"] as const).find((kind) =>
      wanted.some((name) => kindBy("variable", name) === kind),
    );
  const clients = new Set(readManifest(app.folder).dependencies.map((each) => kindBy("client", each)));
  const variables = variablesOf(app);
  const refusals = isFirst ? (result?.refusals ?? []) : [];
  const endings = (record.endings ?? []).filter(({ machine }) => machine === app.name);
  const isDown = isFirst
    ? listening.size === 0 || (result === undefined && endings.length > 0)
    : endings.length > 0;
  const hasFailed = isDown || refusals.some(({ status }) => status === 0 || status >= 500);
  const errorText = stripVTControlCharacters(
    [
      ...endings.map(({ lastWords }) => lastWords),
      ...logs.filter(({ machine }) => hasFailed && machine === app.name).map(({ text }) => text),
      ...refusals.filter(({ status }) => status >= 500).map(({ text }) => text),
    ].join("\n"),
  );
  const words = new Set(errorText.match(/\b[A-Z][A-Z\d_]+\b/g));
  // Find required variables in the error text, because Joi and Ajv validate a copy of the environment that we
  // cannot observe.
  const demanded = [
    ...errorText.matchAll(
      /"([A-Z][A-Z\d_]+)\\?" is (?:required|not allowed to be empty)|(?:property '?|environment variables?:? \\?["']?|"path": ?\[\s*")([A-Z][A-Z\d_]+)|\b([A-Z][A-Z\d]*_[A-Z\d_]+)\\?["'`]? (?:[Ee]nv\w* [Vv]ar\w* )?(?:is (?:missing|not (?:set|defined)|required|undefined)|must be (?:set|defined|provided))/g,
    ),
  ].map(([, a, b, c]) => a ?? b ?? c ?? "");
  const lacksLogin = isFirst && result?.login?.problem !== undefined && app.hasSetupPage !== true;
  const blank = Object.keys(variables).filter((name) => isBlank(name, variables[name]));
  // If no login worked, replace the credentials from `.env`, since secret values cannot be written into the
  // generated file.
  const hidden = lacksLogin
    ? Object.keys(app.secrets).filter((name) => FIRST_ACCOUNT.test(name) || KEY_VARIABLE.test(name))
    : [];
  // A strict program rejects example secrets as too short or insecure, so replace those that it complains
  // about.
  for (const name of isDown ? words : []) {
    const complaint = errorText.split("\n").find((line) => line.includes(name) && ABOUT_LENGTH.test(line));
    if (complaint !== undefined && variables[name] && /SECRET|KEY$|SALT$/.test(name))
      app.env[name] = longSecret(complaint);
  }
  for (const name of new Set([...unset.keys(), ...blank, ...demanded, ...hidden])) {
    // A value from `.env` does not count as set, because the program may never load that file.
    const isSet = Boolean(variables[name]) && !blank.includes(name) && !isSecret(app, name);
    if (isSet || OF_SYSTEM.test(name)) continue;
    // Skip `*_FILE` variables (Docker secrets), because a made-up file name would override the plain
    // variable.
    if (name.endsWith("_FILE") && !words.has(name)) continue;
    const kind = kindOfVariable(name, database);
    const used = [...targets.values()].filter((each) => each.kind === kind);
    // Skip the variables of unused databases, because a server that supports several picks the first one that
    // is configured.
    const isAlternative = isDatabase(kind) && kind !== database && !clients.has(kind);
    if (isAlternative && used.length === 0 && !words.has(name)) continue;
    const signs: Signs = {
      name,
      kind,
      isWanted: wanted.includes(name) || blank.includes(name) || hidden.includes(name),
      isNamed: words.has(name),
      isUnreached:
        used.length === 0 ? hasFailed : used.some(({ host }) => host === "localhost" || host === "undefined"),
      isDown,
      hasFailed,
      hasOtherCause: isDown && OTHER_CAUSE.test(trouble),
      readAt: seen.readAt.get(name) ?? "",
      lacksLogin,
      isPaired: wanted.includes(name) && isOfAccount(name, wanted),
      errorText,
    };
    const value = valueFor(signs, database);
    if (value !== undefined) app.env[name] = value;
  }
}
