/** When a variable without a value gets a made-up one. It may have a default, so there has to be a sign that it needs one. */
import { stripVTControlCharacters } from "node:util";
import { type App, isSecret, type Kind, variablesOf } from "./draft.ts";
import { isDatabase, isServer } from "./kinds.ts";
import { KEY_VARIABLE, OF_OTHERS } from "./known-accounts.ts";
import type { Boot } from "./observe/boot.ts";
import type { Api } from "./observe/explore-api.ts";
import { PASSWORD } from "./observe/learn-body.ts";
import type { Seen } from "./observe/watch-program.ts";
import { HOST_VARIABLE, kindOfVariable, placeholder, SECRET_VARIABLE, URL_VARIABLE } from "./placeholders.ts";
import { readManifest } from "./project/manifest.ts";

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

/** The first that applies gives the value. */
const RULES: readonly VariableRule[] = [
  {
    name: "the first account, if no login works",
    applies: ({ name, lacksLogin }) => lacksLogin && FIRST_ACCOUNT.test(name) && !OF_OTHERS.test(name),
    value: (name) =>
      name.endsWith("EMAIL") ? "admin@example.com" : /PASS(?:WORD)?$/.test(name) ? PASSWORD : "admin",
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

export function fillVariables(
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
      /"([A-Z][A-Z\d_]+)\\?" is (?:required|not allowed to be empty)|(?:property '?|environment variables?:? \\?["']?|"path": ?\[\s*")([A-Z][A-Z\d_]+)/g,
    ),
  ].map(([, a, b]) => a ?? b ?? "");
  const lacksLogin = isFirst && result?.login?.problem !== undefined;
  const blank = Object.keys(variables).filter((name) => isBlank(name, variables[name]));
  // The values of `.env` cannot be written into a login.
  const hidden = lacksLogin
    ? Object.keys(app.secrets).filter((name) => FIRST_ACCOUNT.test(name) || KEY_VARIABLE.test(name))
    : [];
  for (const name of new Set([...unset.keys(), ...blank, ...demanded, ...hidden])) {
    // A value in `.env` does not help a program that does not load that file.
    const isSet = Boolean(variables[name]) && !blank.includes(name) && !isSecret(app, name);
    if (isSet || /^(?:DEBUG|NODE_(?!ENV)|DOTENV_)/.test(name)) continue;
    // The alternative for Docker secrets: a made-up file name would override the plain variable.
    if (name.endsWith("_FILE") && !words.has(name)) continue;
    const kind = kindOfVariable(name, database);
    const used = [...targets.values()].filter((each) => each.kind === kind);
    const signs: Signs = {
      name,
      kind,
      isWanted: unset.get(name) === true || blank.includes(name) || hidden.includes(name),
      isNamed: words.has(name),
      isAstray:
        used.length === 0 ? hasFailed : used.some(({ host }) => host === "localhost" || host === "undefined"),
      isDown,
      hasFailed,
      lacksLogin,
      said,
    };
    const rule = RULES.find(({ applies }) => applies(signs));
    if (rule !== undefined) app.env[name] = rule.value?.(name) ?? placeholder(name, database);
  }
}
