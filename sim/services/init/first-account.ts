/**
 * Many programs create their first administrator from environment variables. `init` sets those variables so
 * that it can sign in.
 */
import { readdirSync, readFileSync } from "node:fs";
import { readSources } from "../workloads/recorded/script/project-sources.ts";
import {
  type App,
  isFile,
  isFixed,
  isSecret,
  publicVariables,
  type Variables,
  variablesOf,
} from "./draft.ts";
import type { KnownAccount } from "./observe/account-routes.ts";
import { PASSWORD } from "./observe/schema-shape.ts";
import { variablesInCode, variablesInProducts } from "./project/products.ts";
import type { LoginAccount } from "./questions.ts";
import { join } from "../nodejs/host/paths.ts";

export const FIRST_ACCOUNT =
  /(?:ADMIN|ROOT|SUPER_?USER|OWNER|SEED|INITIAL|(?:DEFAULT|FIRST|INIT)_USER)\w*?_(?:EMAIL|USER(?:NAME)?|LOGIN|PASS(?:WORD)?)$/;
/** Matches variables that hold the program's credentials for other services, such as its database. */
export const OF_OTHERS =
  /(?:^|_)(?:DB|DATABASE|POSTGRES\w*|PG\w*|MYSQL|MARIA\w*|MONGO\w*|REDIS|SMTP|MAIL(?:ER)?|RABBIT\w*|AMQP|S3|MINIO|ELASTIC\w*|LDAP|PROXY)_|^(?:PG|EMAIL_)/;
const PASSWORD_VARIABLE = /(?:PASS(?:WORD)?|PWD)$/;
const ACCOUNT_PART = /^(.*?)(?:EMAIL|USER(?:NAME)?|LOGIN|PASS(?:WORD)?)$/;
/**
 * Matches example env files, Compose files and READMEs, which often mention the account variables in
 * comments.
 */
const EXAMPLES = /env.*(?:example|sample|template)|(?:example|sample).*env|compose.*\.ya?ml$|^readme/i;

export const isPassword = (name: string): boolean => /PASS(?:WORD)?$/.test(name);
export const accountValue = (name: string): string =>
  name.endsWith("EMAIL") ? "admin@example.com" : isPassword(name) ? PASSWORD : "admin";
const prefixOf = (name: string): string | undefined => ACCOUNT_PART.exec(name)?.[1];

/** Whether `name` is the user name or password variable of an account, and its counterpart is in `names`. */
export function isOfAccount(name: string, names: readonly string[]): boolean {
  return (
    prefixOf(name) !== undefined &&
    !OF_OTHERS.test(name) &&
    names.some((other) => prefixOf(other) === prefixOf(name) && isPassword(other) !== isPassword(name))
  );
}

const variablesInExamples = (folder: string): string[] =>
  readdirSync(folder)
    .toSorted()
    .map((name) => (EXAMPLES.test(name) ? join(folder, name) : ""))
    .filter(isFile)
    .flatMap((file) => readFileSync(file, "utf8").match(/\b[A-Z][A-Z\d_]+(?=[=:])/g) ?? []);

/**
 * Finds the first account's variables, including its full name, which may be a required column. Source files
 * are scanned because often only a seed script reads these variables, and boots do not observe seed scripts.
 */
function accountVariables(app: App, hasOwn: boolean): string[] {
  const own = hasOwn ? [...variablesInCode([app.folder]), ...variablesInExamples(app.folder)] : [];
  const all = [...new Set([...variablesInProducts(app), ...own])];
  const likely = all.filter((name) => FIRST_ACCOUNT.test(name));
  const names = likely.filter((name) => isOfAccount(name, likely));
  return all.filter((name) => names.some((each) => name === each || name === `${prefixOf(each)}NAME`));
}

const isMadeUp = (app: App, name: string): boolean => app.env[name] === accountValue(name);
const isSet = (app: App, name: string): boolean => Boolean(variablesOf(app)[name]) && !isSecret(app, name);

/**
 * Sets the variables that create the first account. This runs before any boot, because a third-party server
 * package creates that account during its slow installation.
 * @param hasOwn whether to scan the project's own code too. It may have defaults, so do that only if an
 * account is missing
 */
export function fillFirstAccount(app: App, hasOwn: boolean): void {
  const names = app.hasSetupPage === true ? [] : accountVariables(app, hasOwn);
  if (names.some((name) => isPassword(name) && isSet(app, name))) return;
  for (const name of names) if (!isSet(app, name) && !isFixed(app, name)) app.env[name] = accountValue(name);
}

/**
 * Clears the made-up account variables. A recording that creates the first account works only while no
 * account exists.
 */
export function clearFirstAccount(app: App): void {
  app.hasSetupPage = true;
  for (const name of Object.keys(app.env).filter((each) => FIRST_ACCOUNT.test(each) && isMadeUp(app, each))) {
    app.env[name] = "";
    app.fixed = { ...app.fixed, [name]: "" };
  }
}

/**
 * Returns variables that create the user's chosen account, or none if the project sets them or its code
 * contains that email.
 */
export function variablesForAccount(app: App, { user, password }: LoginAccount): Variables {
  const names = accountVariables(app, true);
  const isTaken = (name: string): boolean => (isSet(app, name) || isFixed(app, name)) && !isMadeUp(app, name);
  if (names.length === 0 || names.some(isTaken)) return {};
  if (user.includes("@") && readSources({ folders: [app.folder] }).has(user)) return {};
  const parts = names.filter((name) => FIRST_ACCOUNT.test(name) && !isPassword(name));
  const fitting = parts.filter((name) => name.endsWith("EMAIL") === user.includes("@"));
  const forUser = fitting.length > 0 ? fitting : parts;
  return Object.fromEntries(
    names.map((name) => [
      name,
      isPassword(name) ? password : forUser.includes(name) ? user : accountValue(name),
    ]),
  );
}

export function accountsInVariables(app: App): KnownAccount[] {
  const variables = publicVariables(app);
  return Object.entries(variables).flatMap(([variable, password]) => {
    if (!PASSWORD_VARIABLE.test(variable) || OF_OTHERS.test(variable)) return [];
    const prefix = variable.replace(PASSWORD_VARIABLE, "");
    const [email, name] = [
      ["EMAIL", "MAIL"],
      ["USERNAME", "USER", "LOGIN", "NAME"],
    ].map((ends) => ends.map((end) => variables[prefix + end]).find(Boolean));
    return (email ?? name) === undefined
      ? { email: "admin@example.com", name: "admin", password }
      : { email, name, password };
  });
}
