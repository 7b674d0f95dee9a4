/** Decides when an unset variable gets a made-up value. It may have a default, so there must be evidence that it is needed. */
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
  readonly isAstray: boolean;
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
  readonly said: string;
}

interface VariableRule {
  readonly name: string;
  readonly applies: (signs: Signs) => boolean;
  /** Computes the variable's value. Defaults to `placeholder`. */
  readonly value?: (variable: string) => string;
}

const isAddress = (name: string): boolean => URL_VARIABLE.test(name) || HOST_VARIABLE.test(name);
const isOfLostServer = ({ name, kind, isAstray, isWanted }: Signs): boolean =>
  isWanted && isServer(kind) && isAstray && !/TEST|SHADOW/.test(name);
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

/** Returns a hex secret of the length that the error demands, or else of 64 characters, like `openssl rand -hex 32`. */
function longSecret(complaint: string): string {
  const [, length = "64"] = /(?:exactly|must be|length of) (\d{2,3}) char/i.exec(complaint) ?? [];
  return "0123456789abcdef".repeat(64).slice(0, Number(length));
}

/** The first rule that applies supplies the variable's value. */
const RULES: readonly VariableRule[] = [
  {
    name: "set the variables of the first account, if no login works",
    applies: ({ name, lacksLogin, isPaired }) =>
      lacksLogin && (FIRST_ACCOUNT.test(name) || isPaired) && !OF_OTHERS.test(name),
    value: accountValue,
  },
  {
    name: "set the password variable of a single-user server, if no login works",
    applies: ({ name, lacksLogin, isWanted, readAt }) =>
      lacksLogin && isWanted && isPassword(name) && !OF_OTHERS.test(name) && !hasDefault(name, readAt),
    value: accountValue,
  },
  {
    name: "set the API key variable, if no login works",
    applies: ({ name, lacksLogin, isWanted }) => lacksLogin && isWanted && KEY_VARIABLE.test(name),
  },
  {
    name: "turn off the TLS variable, if a simulated database rejected TLS",
    applies: ({ name, kind, said }) =>
      isServer(kind) &&
      /(?:SSL|TLS)(?:_ENABLED?|_?MODE)?$/.test(name) &&
      /does not support (?:SSL|secure)/.test(said),
    value: (name) => (name.endsWith("MODE") ? "disable" : "false"),
  },
  { name: "an error names it", applies: ({ isNamed }) => isNamed },
  {
    name: "set the home folder variable, if a path was undefined",
    applies: ({ name, isDown, said }) =>
      name === "HOME" && isDown && /"paths?(?:\[\d\])?" argument/.test(said),
  },
  {
    name: "set the address variable of a server that the program did not reach",
    applies: (signs) => isOfLostServer(signs) && (isAddress(signs.name) || signs.name.endsWith("PORT")),
  },
  {
    name: "set the name variable of a database that the program did not reach",
    applies: (signs) =>
      isOfLostServer(signs) &&
      signs.kind !== "redis" &&
      /(?:NAME|DATABASE|DB)$/.test(signs.name) &&
      !signs.name.includes("USER"),
  },
  {
    name: "set the login variables of an SQL database that the program did not reach",
    applies: (signs) =>
      isOfLostServer(signs) &&
      signs.kind !== "redis" &&
      signs.kind !== "mongodb" &&
      /USER|PASS/.test(signs.name),
  },
  {
    name: "set the variable of a secret or mail account, if the program failed",
    applies: (signs) =>
      (SECRET_VARIABLE.test(signs.name) || /(?:MAIL|SMTP).*USER/.test(signs.name)) && mayHaveFailedFor(signs),
  },
  {
    // Be careful with config libraries: they may have defaults that we cannot see, and reject a duration in the wrong unit.
    name: "an expiry, after a failure",
    applies: (signs) =>
      signs.name.includes("EXPIR") &&
      (!signs.readAt.includes("node_modules") || /expiresIn|\bexpires\b|maxAge/.test(signs.said)) &&
      mayHaveFailedFor(signs),
  },
  {
    name: "an address, after an error about a URL",
    applies: (signs) =>
      isOwnSetting(signs) &&
      isAddress(signs.name) &&
      /Invalid URL|parse URL|ENOTFOUND undefined/.test(signs.said),
  },
  {
    name: "set the port variable, if the program does not listen",
    applies: ({ name, kind, isWanted, isDown }) =>
      isWanted && isDown && name.endsWith("PORT") && kind === undefined,
  },
];

/** Whether a value is empty, or is an example file's placeholder such as `<your_database_url>`. */
const isBlank = (name: string, value: string | undefined): boolean =>
  value === "" ||
  (value !== undefined &&
    isAddress(name) &&
    /^[<[{].*[>\]}]$|^(?:your|add|insert)[-_ ]/i.test(value) &&
    !value.includes("://"));

/** The core settings of an installed server package. It reads hundreds of other variables, which could switch on integrations. */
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
  const said = stripVTControlCharacters(
    [
      ...endings.map(({ lastWords }) => lastWords),
      ...logs.filter(({ machine }) => hasFailed && machine === app.name).map(({ text }) => text),
      ...refusals.filter(({ status }) => status >= 500).map(({ text }) => text),
    ].join("\n"),
  );
  const words = new Set(said.match(/\b[A-Z][A-Z\d_]+\b/g));
  // Find required variables in the error text, because Joi and Ajv validate a copy of the environment that we cannot observe.
  const demanded = [
    ...said.matchAll(
      /"([A-Z][A-Z\d_]+)\\?" is (?:required|not allowed to be empty)|(?:property '?|environment variables?:? \\?["']?|"path": ?\[\s*")([A-Z][A-Z\d_]+)|\b([A-Z][A-Z\d]*_[A-Z\d_]+)\\?["'`]? (?:[Ee]nv\w* [Vv]ar\w* )?(?:is (?:missing|not (?:set|defined)|required|undefined)|must be (?:set|defined|provided))/g,
    ),
  ].map(([, a, b, c]) => a ?? b ?? c ?? "");
  const lacksLogin = isFirst && result?.login?.problem !== undefined && app.hasSetupPage !== true;
  const blank = Object.keys(variables).filter((name) => isBlank(name, variables[name]));
  // Replace credentials that come from `.env`, since those secret values cannot be written into the machine file's login.
  const hidden = lacksLogin
    ? Object.keys(app.secrets).filter((name) => FIRST_ACCOUNT.test(name) || KEY_VARIABLE.test(name))
    : [];
  // A strict program rejects example secrets as too short or insecure, so replace those that it complains about.
  for (const name of isDown ? words : []) {
    const complaint = said.split("\n").find((line) => line.includes(name) && ABOUT_LENGTH.test(line));
    if (complaint !== undefined && variables[name] && /SECRET|KEY$|SALT$/.test(name))
      app.env[name] = longSecret(complaint);
  }
  for (const name of new Set([...unset.keys(), ...blank, ...demanded, ...hidden])) {
    // A value from `.env` does not count as set, because the program may never load that file.
    const isSet = Boolean(variables[name]) && !blank.includes(name) && !isSecret(app, name);
    if (isSet || OF_SYSTEM.test(name)) continue;
    // Skip `*_FILE` variables (Docker secrets), because a made-up file name would override the plain variable.
    if (name.endsWith("_FILE") && !words.has(name)) continue;
    const kind = kindOfVariable(name, database);
    const used = [...targets.values()].filter((each) => each.kind === kind);
    // Skip the variables of unused databases, because a server that supports several picks the first one that is configured.
    const isAlternative = isDatabase(kind) && kind !== database && !clients.has(kind);
    if (isAlternative && used.length === 0 && !words.has(name)) continue;
    const signs: Signs = {
      name,
      kind,
      isWanted: wanted.includes(name) || blank.includes(name) || hidden.includes(name),
      isNamed: words.has(name),
      isAstray:
        used.length === 0 ? hasFailed : used.some(({ host }) => host === "localhost" || host === "undefined"),
      isDown,
      hasFailed,
      hasOtherCause: isDown && OTHER_CAUSE.test(trouble),
      readAt: seen.readAt.get(name) ?? "",
      lacksLogin,
      isPaired: wanted.includes(name) && isOfAccount(name, wanted),
      said,
    };
    const rule = RULES.find(({ applies }) => applies(signs));
    if (rule !== undefined) app.env[name] = rule.value?.(name) ?? placeholder(name, database);
  }
}
