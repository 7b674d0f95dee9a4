/** When a variable without a value gets a made-up one. It may have a default, so there has to be a sign that it needs one. */
import { stripVTControlCharacters } from "node:util";
import { type App, isSecret, type Kind, variablesOf } from "./draft.ts";
import { isDatabase, isServer, kindBy } from "./kinds.ts";
import { KEY_VARIABLE, OF_OTHERS } from "./known-accounts.ts";
import type { Boot } from "./observe/boot.ts";
import type { Api } from "./observe/explore-api.ts";
import { PASSWORD } from "./observe/learn-body.ts";
import type { Seen } from "./observe/watch-program.ts";
import {
  databaseNamedIn,
  HOST_VARIABLE,
  kindOfVariable,
  placeholder,
  SECRET_VARIABLE,
  URL_VARIABLE,
} from "./placeholders.ts";
import { readManifest } from "./project/manifest.ts";
import { likelyDatabase, variablesInProducts } from "./project/products.ts";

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
const FIRST_ACCOUNT =
  /(?:ADMIN|ROOT|SUPER_?USER|OWNER|SEED|INITIAL|DEFAULT_USER)\w*?_(?:EMAIL|USER(?:NAME)?|PASS(?:WORD)?)$/;
const ACCOUNT_PART = /^(.*?)(?:EMAIL|USER(?:NAME)?|LOGIN|PASS(?:WORD)?)$/;
/** A program that lacks these falls back on others, or on what the system tells it. */
const OF_SYSTEM =
  /^(?:DEBUG|NODE_(?!ENV)|DOTENV_|XDG_|(?:HOME(?:PATH|DRIVE)|USERPROFILE|(?:LOCAL)?APPDATA|PATH|PWD|SHELL|TERM|LANG|TMPDIR|TE?MP|(?:HTTPS?|ALL|NO)_PROXY)$)/;

const isPassword = (name: string): boolean => /PASS(?:WORD)?$/.test(name);
const accountValue = (name: string): string =>
  name.endsWith("EMAIL") ? "admin@example.com" : isPassword(name) ? PASSWORD : "admin";

/** Whether it is the name or the password of an account, and the other is among `names`. */
function isOfAccount(name: string, names: readonly string[]): boolean {
  const prefixOf = (each: string): string | undefined => ACCOUNT_PART.exec(each)?.[1];
  return (
    prefixOf(name) !== undefined &&
    !OF_OTHERS.test(name) &&
    names.some((other) => prefixOf(other) === prefixOf(name) && isPassword(other) !== isPassword(name))
  );
}

/** A product makes its first account when it is installed, which takes long, so this comes before any boot. */
export function fillFirstAccount(app: App): void {
  const names = [...variablesInProducts(app)].filter((name) => FIRST_ACCOUNT.test(name));
  if (names.some((name) => variablesOf(app)[name] && !isSecret(app, name))) return;
  for (const name of names) if (isOfAccount(name, names)) app.env[name] = accountValue(name);
}

/** The first that applies gives the value. */
const RULES: readonly VariableRule[] = [
  {
    name: "the first account, if no login works",
    applies: ({ name, lacksLogin, isPaired }) =>
      lacksLogin && (FIRST_ACCOUNT.test(name) || isPaired) && !OF_OTHERS.test(name),
    value: accountValue,
  },
  {
    name: "the key for clients, if no login works",
    applies: ({ name, lacksLogin, isWanted }) => lacksLogin && isWanted && KEY_VARIABLE.test(name),
  },
  {
    name: "the switch for TLS, which a simulated database has refused",
    applies: ({ name, kind, said }) =>
      isServer(kind) &&
      /(?:SSL|TLS)(?:_ENABLED?)?$/.test(name) &&
      /does not support (?:SSL|secure)/.test(said),
    value: () => "false",
  },
  { name: "an error names it", applies: ({ isNamed }) => isNamed },
  {
    name: "the home folder, after a path was undefined",
    applies: ({ name, isDown, said }) =>
      name === "HOME" && isDown && /"paths?(?:\[\d\])?" argument/.test(said),
  },
  {
    name: "the address of a server that was not reached",
    applies: (signs) => isOfLostServer(signs) && (isAddress(signs.name) || signs.name.endsWith("PORT")),
  },
  {
    name: "the name of a database that was not reached",
    applies: (signs) =>
      isOfLostServer(signs) &&
      signs.kind !== "redis" &&
      /(?:NAME|DATABASE|DB)$/.test(signs.name) &&
      !signs.name.includes("USER"),
  },
  {
    name: "the login of an SQL database that was not reached",
    applies: (signs) =>
      isOfLostServer(signs) &&
      signs.kind !== "redis" &&
      signs.kind !== "mongodb" &&
      /USER|PASS/.test(signs.name),
  },
  {
    name: "a secret, an expiry or the mail account, after a failure",
    applies: (signs) =>
      isOwnSetting(signs) &&
      signs.hasFailed &&
      (SECRET_VARIABLE.test(signs.name) || /EXPIR|(?:MAIL|SMTP).*USER/.test(signs.name)),
  },
  {
    name: "an address, after an error about a URL",
    applies: (signs) =>
      isOwnSetting(signs) &&
      isAddress(signs.name) &&
      /Invalid URL|parse URL|ENOTFOUND undefined/.test(signs.said),
  },
  {
    name: "the port of a program that does not listen",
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

export function fillVariables(
  app: App,
  seen: Seen,
  { record, logs, result, working }: Boot<Api>,
  isFirst: boolean,
): void {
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
  const lacksLogin = isFirst && result?.login?.problem !== undefined;
  const blank = Object.keys(variables).filter((name) => isBlank(name, variables[name]));
  // The values of `.env` cannot be written into a login.
  const hidden = lacksLogin
    ? Object.keys(app.secrets).filter((name) => FIRST_ACCOUNT.test(name) || KEY_VARIABLE.test(name))
    : [];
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
      lacksLogin,
      isPaired: wanted.includes(name) && isOfAccount(name, wanted),
      said,
    };
    const rule = RULES.find(({ applies }) => applies(signs));
    if (rule !== undefined) app.env[name] = rule.value?.(name) ?? placeholder(name, database);
  }
}
