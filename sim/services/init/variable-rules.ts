/** When a variable without a value gets a made-up one. It may have a default, so there has to be a sign that it needs one. */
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

/** What a boot has shown of a program and one of its variables. */
interface Signs {
  readonly name: string;
  /** Of the backend that the name suggests. */
  readonly kind: Kind | undefined;
  /** The project's own code has read it, or an example leaves it open. */
  readonly isWanted: boolean;
  /** The program's errors have its name. */
  readonly isNamed: boolean;
  /** The program has not reached a backend of that kind. */
  readonly isAstray: boolean;
  readonly isDown: boolean;
  /** It is down, or has answered with 5xx. */
  readonly hasFailed: boolean;
  /** It is down, and says that something else is missing. */
  readonly hasOtherCause: boolean;
  /** The frame of a stack trace at which it has read the variable. */
  readonly readAt: string;
  readonly lacksLogin: boolean;
  /** It is the name or the password of an account, and the program has read the other too. */
  readonly isPaired: boolean;
  /** Its errors. */
  readonly said: string;
}

interface VariableRule {
  readonly name: string;
  readonly applies: (signs: Signs) => boolean;
  /** By default a placeholder. */
  readonly value?: (variable: string) => string;
}

const isAddress = (name: string): boolean => URL_VARIABLE.test(name) || HOST_VARIABLE.test(name);
const isOfLostServer = ({ name, kind, isAstray, isWanted }: Signs): boolean =>
  isWanted && isServer(kind) && isAstray && !/TEST|SHADOW/.test(name);
const isOwnSetting = ({ kind, isWanted }: Signs): boolean => isWanted && !isServer(kind);
const mayHaveFailedFor = (signs: Signs): boolean =>
  isOwnSetting(signs) && signs.hasFailed && !signs.hasOtherCause && !hasDefault(signs.name, signs.readAt);
/** A program that lacks these falls back on others, or on what the system tells it. */
const OF_SYSTEM =
  /^(?:DEBUG|NODE_(?!ENV)|DOTENV_|XDG_|(?:HOME(?:PATH|DRIVE)|USERPROFILE|(?:LOCAL)?APPDATA|PATH|PWD|SHELL|TERM|LANG|TMPDIR|TE?MP|(?:HTTPS?|ALL|NO)_PROXY)$)/;

/** What a program says that has failed for want of something else than a variable. */
const OTHER_CAUSE =
  /\bENOENT\b|Cannot find (?:module|package)|bindings file|cannot be simulated|\bECONNREFUSED\b/;
const ABOUT_LENGTH = /\bhex|\bchar(?:acter)?s\b|\blength\b|\bbytes\b|too short|insecure|must be changed/i;

/** As long as the error demands, or else as `openssl rand -hex 32` prints it. */
function longSecret(complaint: string): string {
  const [, length = "64"] = /(?:exactly|must be|length of) (\d{2,3}) char/i.exec(complaint) ?? [];
  return "0123456789abcdef".repeat(64).slice(0, Number(length));
}

/** The first that applies gives the value. */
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
    // A library of settings has defaults that are not seen, and refuses a value in another unit.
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

/** What examples have in place of a value, such as `<your_database_url>`. */
const isBlank = (name: string, value: string | undefined): boolean =>
  value === "" ||
  (value !== undefined &&
    isAddress(name) &&
    /^[<[{].*[>\]}]$|^(?:your|add|insert)[-_ ]/i.test(value) &&
    !value.includes("://"));

/** A product reads hundreds of variables, and the key of a provider switches that on. These are about itself. */
const OF_PRODUCT =
  /^(?:(?:APP|SERVER|HTTP)_)?(?:PORT|SECRET(?:_KEY)?)$|(?:^|_)(?:DB|DATABASE)_|(?:JWT|SESSION|COOKIE|ENCRYPTION)_\w*(?:SECRET|KEY|TOKEN)$/;

/** The unset variables that a program itself has asked for. */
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
  // A project may have the clients of several databases.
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
  // Joi and Ajv check a copy of the variables, so their reads are not seen.
  const demanded = [
    ...said.matchAll(
      /"([A-Z][A-Z\d_]+)\\?" is (?:required|not allowed to be empty)|(?:property '?|environment variables?:? \\?["']?|"path": ?\[\s*")([A-Z][A-Z\d_]+)|\b([A-Z][A-Z\d]*_[A-Z\d_]+)\\?["'`]? (?:[Ee]nv\w* [Vv]ar\w* )?(?:is (?:missing|not (?:set|defined)|required|undefined)|must be (?:set|defined|provided))/g,
    ),
  ].map(([, a, b, c]) => a ?? b ?? c ?? "");
  const lacksLogin = isFirst && result?.login?.problem !== undefined && app.hasSetupPage !== true;
  const blank = Object.keys(variables).filter((name) => isBlank(name, variables[name]));
  // The values of `.env` cannot be written into a login.
  const hidden = lacksLogin
    ? Object.keys(app.secrets).filter((name) => FIRST_ACCOUNT.test(name) || KEY_VARIABLE.test(name))
    : [];
  // Examples and placeholders have values that a careful program refuses.
  for (const name of isDown ? words : []) {
    const complaint = said.split("\n").find((line) => line.includes(name) && ABOUT_LENGTH.test(line));
    if (complaint !== undefined && variables[name] && /SECRET|KEY$|SALT$/.test(name))
      app.env[name] = longSecret(complaint);
  }
  for (const name of new Set([...unset.keys(), ...blank, ...demanded, ...hidden])) {
    // A value in `.env` does not help a program that does not load that file.
    const isSet = Boolean(variables[name]) && !blank.includes(name) && !isSecret(app, name);
    if (isSet || OF_SYSTEM.test(name)) continue;
    // The alternative for Docker secrets: a made-up file name would override the plain variable.
    if (name.endsWith("_FILE") && !words.has(name)) continue;
    const kind = kindOfVariable(name, database);
    const used = [...targets.values()].filter((each) => each.kind === kind);
    // A product reads the variables of each database that it could use, and takes the first that is set.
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
