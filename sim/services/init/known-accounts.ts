/** The accounts and keys that a project's examples, seeds and migrations name. Files that git ignores are not read. */
import { readFileSync, statSync } from "node:fs";
import { ignoredAmong } from "../../engine/files/git-ignore.ts";
import { forEachChild, type Node, oxc } from "../nodejs/program/transform/syntax.ts";
import { type App, isFile, isSecret, variablesOf } from "./draft.ts";
import { findNamed } from "./project/own-files.ts";
import { relative } from "../nodejs/host/paths.ts";

export interface KnownAccount {
  readonly email?: string | undefined;
  readonly name?: string | undefined;
  readonly password: string;
  /** It must not reach the machine file. */
  readonly isPrivate?: boolean;
}

/** Variables for the accounts that a program has elsewhere. */
export const OF_OTHERS =
  /(?:^|_)(?:DB|DATABASE|POSTGRES\w*|PG\w*|MYSQL|MARIA\w*|MONGO\w*|REDIS|SMTP|MAIL(?:ER)?|RABBIT\w*|AMQP|S3|MINIO|ELASTIC\w*|LDAP|PROXY)_|^(?:PG|EMAIL_)/;
const PASSWORD_VARIABLE = /(?:PASS(?:WORD)?|PWD)$/;
/** Keys that a program asks of its clients. Those of providers have the provider's name. */
export const KEY_VARIABLE =
  /^(?:(?:APP|ADMIN|SERVICE|INTERNAL|MASTER|SECRET|STATIC|X)_)?(?:(?:API|AUTH|ACCESS|BEARER|ADMIN|MASTER)_?)(?:KEY|TOKEN|SECRET)S?$/;

export const publicVariables = (app: App): Record<string, string> =>
  Object.fromEntries(
    Object.entries(variablesOf(app)).filter(([name, value]) => value !== "" && !isSecret(app, name)),
  );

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

const SOURCE = /\.(?:[cm]?[jt]s|sql|json)$/;
const SEED = /seed|migrat|fixture|bootstrap|\b(?:data|init|setup|install)\b|admin/i;
const NO_SEED =
  /\.(?:test|spec|sim|d|min)\.|(?:^|[\\/])(?:frontend|client|public|static|locales?|docs?)[\\/]/;
const EMAIL = /^[\w.+-]+@[\w-]+(?:\.[\w-]+)*$/;
const HASH = /^\$\w+\$|^[\da-f]{32,}$/i;
const FILES_MAX = 500;
const BYTES_MAX = 500_000;

interface Mention {
  readonly role: "email" | "name" | "password";
  readonly value: string;
  readonly at: number;
}

/** Administrators come first. */
export function accountsInSeeds(folder: string): KnownAccount[] {
  const files = findNamed(folder, SOURCE)
    .filter((file) => SEED.test(relative(folder, file)) && !NO_SEED.test(relative(folder, file)))
    .filter((file) => isFile(file) && statSync(file).size <= BYTES_MAX)
    .slice(0, FILES_MAX);
  const ignored = ignoredAmong(files);
  const rank = ({ email = "", name = "" }: KnownAccount): number =>
    /admin|root|owner/i.test(email + name) ? 0 : 1;
  return files
    .filter((file) => !ignored.has(file))
    .flatMap((file) => {
      const text = readFileSync(file, "utf8");
      if (!/pass|hash|crypt/i.test(text)) return [];
      return paired(file.endsWith(".sql") ? mentionsInSql(text) : mentionsInCode(file, text));
    })
    .toSorted((a, b) => rank(a) - rank(b));
}

/** Seeds often hash one password for all users, far from them. So each user gets the nearest. */
function paired(mentions: readonly Mention[]): KnownAccount[] {
  const having = (wanted: Mention["role"]): Mention[] => mentions.filter(({ role }) => role === wanted);
  const nearest = (role: Mention["role"], { at }: Mention): string | undefined =>
    having(role).toSorted((a, b) => Math.abs(a.at - at) - Math.abs(b.at - at))[0]?.value;
  const users = having("email").length > 0 ? having("email") : having("name");
  return users.slice(0, USERS_MAX).flatMap((user) => {
    const password = nearest("password", user);
    return password === undefined
      ? []
      : { email: nearest("email", user), name: nearest("name", user), password };
  });
}

const USERS_MAX = 20;

function mentionsInCode(file: string, text: string): Mention[] {
  const mentions: Mention[] = [];
  /** @param at where the object around it begins, so that the fields of one user are nearest to each other */
  function visit(node: Node, label: string, at?: number): void {
    if (node.type === "Literal" && typeof node.value === "string" && node.value !== "") {
      const { value } = node;
      const isPassword = /pass(?:word)?(?:_?hash)?$|^hash(?:Sync)?$/i.test(label) && !HASH.test(value);
      const isName = /(?:user_?name|login)$/i.test(label);
      const role = isPassword ? "password" : EMAIL.test(value) ? "email" : isName ? "name" : undefined;
      if (role !== undefined) mentions.push({ role, value, at: at ?? node.start });
    }
    const named =
      "key" in node
        ? node.key
        : "id" in node
          ? node.id
          : "callee" in node
            ? node.callee
            : "left" in node && node.type !== "LogicalExpression"
              ? node.left
              : null;
    const own = named
      ? (/\w*(?=["']?$)/.exec(text.slice(Math.max(named.start, named.end - 50), named.end))?.[0] ?? "")
      : "";
    // A call keeps the name of the field that it fills, as in `password: encode("secret")`.
    const inner = !named || ("callee" in node && !/pass|hash/i.test(own)) ? label : own;
    forEachChild(node, (child) => {
      if (child !== named || "callee" in node)
        visit(
          child,
          node.type === "BlockStatement" ? "" : inner,
          node.type === "ObjectExpression" ? node.start : at,
        );
    });
  }
  const isJson = file.endsWith(".json");
  if (isJson) text = `(${text})`;
  visit(oxc().parseSync(isJson ? "data.js" : file, text, { sourceType: "unambiguous" }).program, "");
  return mentions;
}

/** A password is hashed in the statement, or a comment names it beside its hash. */
function mentionsInSql(text: string): Mention[] {
  const patterns = [
    ["email", /'([\w.+-]+@[\w.-]+)'/g],
    ["password", /\b(?:crypt|md5|sha[12])\(\s*'([^']+)'|--.*\bpassword(?: is|:| =) *['"]?([^\s'")]+)/gi],
  ] as const;
  return patterns.flatMap(([role, pattern]) =>
    [...text.matchAll(pattern)].map(({ 1: one, 2: other, index }) => ({
      role,
      value: one ?? other ?? "",
      at: index,
    })),
  );
}
