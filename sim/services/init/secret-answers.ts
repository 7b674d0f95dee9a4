/**
 * Keeps the passwords and tokens that the user gave to `init` out of the machine file, which only refers to
 * them by name.
 */
import { isSetting } from "../../engine/text/secret-names.ts";
import { mapLeaves } from "../../engine/text/secrets.ts";
import { filterFields, mapFields } from "../workloads/openapi/json.ts";
import { EMAIL, GENERIC } from "../workloads/recorded/script/stand-ins.ts";
import { secretReference } from "./code-text.ts";
import type { Discovery } from "./discover.ts";
import { publicVariables, type Variables } from "./draft.ts";
import { IDENTITY } from "./observe/account-routes.ts";
import type { Login } from "./observe/login-search.ts";
import type { Answers } from "./questions.ts";
import { isSecretArgument } from "./setup-answer.ts";

/** Whether a user name is generic, such as `admin`, and so is not personal data. */
const isGeneric = (user: string): boolean => GENERIC.test(user.replace(/@example\.com$/, ""));

export const secretVariables = ({ env = {}, account }: Answers): Variables =>
  filterFields(
    env,
    (value, name) => !isSetting(name, value) || (value === account?.user && !isGeneric(value)),
  );

interface Known {
  readonly ofRecording: Readonly<Variables> | undefined;
  /**
   * The environment variables that hold the test account's credentials. `--setup` commands may refer to them.
   */
  readonly account: Readonly<Variables>;
  /** The secrets stored by earlier runs of `init`. */
  readonly kept: Readonly<Variables>;
}

/** Replaces each secret in the discovered configuration with a reference, and returns the secrets by name. */
export function withoutSecrets(
  discovery: Discovery,
  answers: Answers,
  { ofRecording = {}, account, kept }: Known,
): { discovery: Discovery; secrets: Variables } {
  const secrets: Variables = {};
  function refer(name: string, value: string): string {
    secrets[name] = value;
    return secretReference(name);
  }
  /**
   * Returns a name that holds no other secret, here or among `stored`. A login body may contain several
   * secrets.
   */
  const freeName = (name: string, value: string, stored: Readonly<Variables> = {}): string =>
    (secrets[name] ?? stored[name] ?? value) === value ? name : freeName(`${name}_2`, value, stored);
  const variables = secretVariables(answers);
  const draft = structuredClone(discovery.draft);
  for (const [name, value] of Object.entries(variables)) draft.apps[0].env[name] = refer(name, value);
  const isOfVariable = (text: string): boolean =>
    Object.values(variables).some((value) => text.includes(value));
  for (const { settings } of draft.backends)
    for (const [name, value] of Object.entries(variables))
      if (settings.password === value) settings.password = refer(name, value);

  function inStep(text: string, isSecret: boolean): string {
    const known = Object.entries({ ...variables, ...account }).filter(
      ([name, value]) => value !== "" && (name !== "CACHE_SIM_USER" || !isGeneric(value)),
    );
    if (!isSecret && !known.some(([, value]) => text.includes(value))) return text;
    const [name = "SETUP_SECRET"] = known.find(([, value]) => value === text) ?? [];
    // Avoid the names of stored secrets, because a setup step from an earlier `init` may still need their
    // values.
    return refer(freeName(name, text, kept), text);
  }
  draft.setup &&= {
    ...draft.setup,
    steps: draft.setup.steps.map(({ args, env, stdin, ...step }) => ({
      ...step,
      args: args.map((each, at) => inStep(each, isSecretArgument(args, at))),
      env: mapFields(env, (value, name) => inStep(String(value), !isSetting(name, String(value)))),
      ...(stdin && { stdin: stdin.map((line) => inStep(line, !/^(?:y|yes|n|no|)$/i.test(line))) }),
    })),
  };

  function hidden({ settings, headers, isPrivate = false, ...rest }: Login): Login {
    const inHeaders = (all: object, areAll: boolean): Variables =>
      mapFields(all, (value, name) => {
        const text = String(value);
        const isSecret =
          (areAll && !Object.values(publicVariables(discovery.draft.apps[0])).includes(text)) ||
          isOfVariable(text) ||
          isOfVariable(Buffer.from(text.replace(/^Basic /, ""), "base64").toString());
        return isSecret ? refer(`HEADER_${name.toUpperCase().replaceAll(/\W/g, "_")}`, text) : text;
      });
    if (settings === undefined)
      return { ...rest, ...(headers && { headers: inHeaders(headers, isPrivate) }) };
    // Do not store the secrets of a failed login, because they could overwrite ones that work.
    if (rest.problem !== undefined && (isPrivate || settings.headers !== undefined)) return rest;
    const { headers: fixed, ...others } = settings;
    const plain = mapLeaves(others, (text, name) => {
      if (/pass|pwd|secret|token|key$/i.test(name) && text !== "*" && (isPrivate || isOfVariable(text)))
        return refer(freeName("LOGIN_PASSWORD", text), text);
      const namesUser = IDENTITY.test(name) || name === "name" || EMAIL.test(text);
      return (isPrivate || isOfVariable(text)) && namesUser && !isGeneric(text)
        ? refer(freeName("LOGIN_USER", text), text)
        : text;
    });
    return { ...rest, settings: { ...plain, ...(fixed && { headers: inHeaders(fixed, true) }) } };
  }
  const { api } = discovery;
  const recorded = api?.recorded && {
    ...api.recorded,
    variables: {
      ...mapFields(ofRecording, (value, name) =>
        name in (api.recorded?.variables ?? {}) ? "" : refer(name, String(value)),
      ),
      ...mapFields(api.recorded.variables, (value, name) =>
        (name.endsWith("PASSWORD") || !isGeneric(String(value))) &&
        (api.recorded?.isPrivate === true || isOfVariable(String(value)))
          ? refer(name, String(value))
          : String(value),
      ),
    },
  };
  return {
    discovery: {
      ...discovery,
      draft,
      api: api && { ...api, ...(recorded && { recorded }), login: api.login && hidden(api.login) },
    },
    secrets,
  };
}
