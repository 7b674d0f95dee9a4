/**
 * Converts `--setup` commands into programs that run in the simulator. Messages never quote their arguments,
 * which may be secret.
 */
import { isDeepStrictEqual } from "node:util";
import { givenSecrets } from "../../engine/text/secrets.ts";
import type { ServiceProgram } from "../machine-file/service-system.ts";
import { fieldsOf, mapFields } from "../workloads/openapi/json.ts";
import {
  type Draft,
  InitError,
  isSecret,
  type Launch,
  type Setup,
  type Variables,
  variablesOf,
} from "./draft.ts";
import type { Existing } from "./existing/read-existing.ts";
import { follow } from "./project/commands.ts";
import { hasSql } from "./project/migrations.ts";
import { UNKNOWN } from "./project/shell.ts";
import type { Answers } from "./questions.ts";
import { isAbsolute, resolve } from "../nodejs/host/paths.ts";

const ACCOUNT = /CACHE_SIM_(?:USER|PASSWORD)\b/g;
const SECRET_OPTION = /^-(?:p|-?[\w-]*(?:pass(?:word|wd)?|pwd|secret|token|key))(?:=|$)/i;

/** Whether an argument is secret, such as the value of `--password` or a URL that contains a password. */
export function isSecretArgument(args: readonly string[], at: number): boolean {
  const [before = "", word = ""] = [args[at - 1], args[at]];
  if (/:\/\/[^/]*:[^/]*@/.test(word)) return true;
  return word.startsWith("-")
    ? word.includes("=") && SECRET_OPTION.test(word)
    : !before.includes("=") && SECRET_OPTION.test(before);
}

/**
 * Returns `CACHE_SIM_USER` and `CACHE_SIM_PASSWORD`, taken from `--account`, or else the new recording, or
 * else the existing one.
 */
export function accountVariables(
  { account }: Answers,
  ofRecording: object | undefined,
  existing: Existing | undefined,
): Variables {
  if (account !== undefined) return { CACHE_SIM_USER: account.user, CACHE_SIM_PASSWORD: account.password };
  const all = Object.entries(ofRecording ?? existing?.recorded?.variables ?? {});
  return Object.fromEntries(all.filter(([name, value]) => name.match(ACCOUNT)?.[0] === name && value));
}

/** Builds the setup from the `--setup` answers, omitting the steps that the machine file already has. */
export function setupOf(
  draft: Draft,
  { setup = [], env }: Answers,
  account: Variables,
  existing: Existing | undefined,
): Setup {
  const { root, apps, notes } = draft;
  const [app] = apps;
  const own = mapFields(variablesOf(app), (value, name) => (isSecret(app, name) ? UNKNOWN : String(value)));
  const variables = { ...own, ...env, ...account };
  const secrets = Object.values({ ...env, ...account });
  const [schema, other] = setup.map((each) => resolve(root, each)).filter(hasSql);
  if (other !== undefined) throw new InitError("--setup takes one SQL file: for several, name their folder");
  const commands = setup.filter((each) => resolve(root, each) !== schema);
  const steps = commands.flatMap((command): Launch[] => {
    const where = setup.length > 1 ? `--setup number ${setup.indexOf(command) + 1}` : "--setup";
    const unset = command.match(ACCOUNT)?.find((name) => !(name in account));
    if (unset !== undefined)
      throw new InitError(
        `${where}: ${unset} is not known: give --account, or --from with a recording that signs in`,
      );
    const { launches, others, leftOut } = follow(command, {
      folder: root,
      variables,
      secrets,
      isSetup: true,
    });
    const found = launches.length > 0 ? launches : others;
    const skipped = leftOut
      .map((each) => (/^the script |does not exist$/.test(each) ? each : (each.split(/[ =]/)[0] ?? "")))
      .filter((name) => !found.some(({ program }) => program === name));
    if (found.length === 0)
      throw new InitError(
        `${where} starts no Node.js program${skipped.length > 0 ? ` (left out: ${skipped.join("; ")})` : ""}. Give a command such as "node migrate.js" or "npm run seed", or the path of an SQL file. Other commands can run on this computer, with --build`,
      );
    if (skipped.length > 0) notes.add(`left out of ${where}: ${skipped.join("; ")}`);
    return found;
  });
  for (const { args, stdin = [] } of steps)
    for (const text of [...args.filter((_, at) => isSecretArgument(args, at)), ...stdin])
      givenSecrets.add(text);
  if (account["CACHE_SIM_PASSWORD"] !== undefined) givenSecrets.add(account["CACHE_SIM_PASSWORD"]);
  const written = Object.values(existing?.machines ?? {}).flatMap(
    (machine) =>
      (fieldsOf("program" in machine ? machine : Object.values(machine)[0])["setup"] ??
        []) as ServiceProgram[],
  );
  const isWritten = ({ program, args, stdin }: Launch): boolean =>
    written.some((each) =>
      isDeepStrictEqual(
        [isAbsolute(program) ? resolve(root, each.program) : each.program, each.args ?? [], each.stdin],
        [program, args, stdin],
      ),
    );
  return {
    schema,
    steps: steps.filter((each) => !isWritten(each)),
    migrates: schema !== undefined || commands.some((each) => /migrat/i.test(each)),
  };
}
