/** Generates the text of the machine file from what `init` discovered. */
import { isDeepStrictEqual } from "node:util";
import { isRandom } from "../../engine/text/secret-names.ts";
import { givenSecrets } from "../../engine/text/secrets.ts";
import type { ServiceProgram } from "../machine-file/service-system.ts";
import { filterFields } from "../workloads/openapi/json.ts";
import {
  block,
  Code,
  comment,
  commentedOut,
  createFileWriter,
  entriesOf,
  keyOf,
  list,
  literal,
  oneLine,
  quoted,
} from "./code-text.ts";
import type { Discovery } from "./discover.ts";
import { type Draft, isSecret, variablesOf } from "./draft.ts";
import { backendCall, programOf, settingsOf, writtenCall } from "./machines.ts";
import { SECRET_VARIABLE } from "./placeholders.ts";

const SECRET_LENGTH_MIN = 8;

export const LOGIN_TODO = "TODO: name an account that exists.";

/**
 * Whether text observed during a boot, such as a URL path, contains a value from a real (non-example) env
 * file.
 */
function hasSecret({ apps }: Draft, text: string, names = /./): boolean {
  return apps.some((app) =>
    Object.entries(app.secrets).some(
      ([name, value]) =>
        isSecret(app, name) &&
        names.test(name) &&
        value.length >= SECRET_LENGTH_MIN &&
        [value, encodeURIComponent(value)].some((each) => text.includes(each)),
    ),
  );
}

/** Whether a path segment appears inside a secret value, as the token in a webhook URL does. */
const isInSecret = ({ apps }: Draft, part: string): boolean =>
  part.length >= SECRET_LENGTH_MIN &&
  apps.some(({ secrets }) => Object.values(secrets).some((value) => value.includes(part)));

/** Whether the text contains any known secret, including those from files that only the program read. */
const isGiven = (part: string): boolean => givenSecrets.find(part).length > 0;

/**
 * Returns the machine file's text. With `mayShare`, settings that several programs have in common go into one
 * constant.
 */
export function machineFile(file: string, discovery: Discovery, mayShare = true): string {
  const { draft } = discovery;
  const { call, textOf } = createFileWriter(file, "the same answers to init");
  const shared = settingsOf(draft, draft.apps[0]);
  const hasShared = (own: object): boolean => Object.keys(shared).every((name) => name in own);
  const others = [
    ...draft.apps.slice(1).map((app) => programOf(draft, app)),
    ...draft.backends.flatMap((backend) => backendCall(draft, backend).settings.setup ?? []),
  ];
  const isShared = mayShare && Object.keys(shared).length > 0 && others.some(hasShared);

  function programText({ program, setup, before, ...given }: ServiceProgram, isSetup = false): string {
    const codeOf = ({ program: step, ...its }: ServiceProgram): Code =>
      new Code(call("program", quoted(step), literal(its)));
    const own = {
      ...given,
      ...(setup && { setup: setup.map(codeOf) }),
      ...(before && { before: before.map(codeOf) }),
    };
    if (!isShared || !hasShared(own)) return call("program", quoted(program), literal(own));
    const unlike = (fields: object, common: object = {}): object =>
      filterFields({ ...fields }, (value, name) => !isDeepStrictEqual(value, Reflect.get(common, name)));
    const rest = unlike(own, shared);
    // Spread the shared `env`, so that variables added to it later, such as the first account, also reach the
    // seed scripts.
    if (isSetup && "env" in rest && shared.env !== undefined)
      rest.env = new Code(list(["...settings.env", ...entriesOf(unlike(own.env ?? {}, shared.env))]));
    const settings = Object.keys(rest).length === 0 ? "settings" : list(["...settings", ...entriesOf(rest)]);
    return call("program", quoted(program), settings);
  }

  const machines = [
    ...draft.apps.map((app) => `${keyOf(app.name)}: ${programText(programOf(draft, app))}`),
    ...draft.backends.map((backend) => {
      const routes = [...backend.routes].map((route) =>
        route.replaceAll(/(?<=\/)[^/]+/g, (part, at: number) =>
          hasSecret(draft, part) || isInSecret(draft, part) || isGiven(part) ? `:key${at}` : part,
        ),
      );
      const { maker, settings } = writtenCall(draft, { ...backend, routes: new Set(routes) });
      const setup = settings.setup?.map((each) => new Code(programText(each, true)));
      const line = `${keyOf(backend.name)}: ${call(maker, literal({ ...settings, ...(setup && { setup }) }))}`;
      const mark =
        backend.standsFor === undefined ? "" : `${comment(`STAND-IN for ${backend.standsFor}.`)}\n`;
      return mark + (backend.leftOut === undefined ? line : commentedOut(line));
    }),
  ];
  const shares = isShared ? `\nconst settings = ${literal(shared)};\n` : "";
  return textOf([`machines: ${block(machines)}`, operationsText(discovery, call)], shares);
}

/** Returns the port that operations call by default. */
export const usualPortOf = ({ apps }: Draft): number => Number(variablesOf(apps[0])["PORT"] ?? 80);

function operationsText(
  { draft, api }: Discovery,
  call: (maker: string, ...args: string[]) => string,
): string {
  const usualPort = usualPortOf(draft);
  const { description, procedures, recorded, table = {}, login, exclude = [], port = usualPort } = api ?? {};
  const steps = entriesOf(login?.settings ?? {}).map(oneLine);
  const loginText =
    login?.settings === undefined
      ? (login?.code ?? (login?.headers && `login: () => (${literal(login.headers)})`))
      : `login: ${call("passwordLogin", steps.length > 1 ? block(steps) : oneLine(block(steps)))}`;
  const linesOf = (entries: object = {}): string[] =>
    entriesOf(entries).map((each) =>
      each.replaceAll(/(?<=\/)[^/"]+/g, (part) =>
        hasSecret(draft, part, SECRET_VARIABLE) || (isRandom(part) && isGiven(part)) ? "SECRET" : part,
      ),
    );
  const requests = linesOf(table);
  const explained = (why: string, name: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : [`${comment(why)}\n${name}: ${block(lines)}`];
  const options = list([
    ...entriesOf({
      ...((port !== usualPort || api?.namesPort === true) && { port }),
      ...(description?.basePath !== undefined && { basePath: description.basePath }),
      ...(Object.keys(recorded?.variables ?? {}).length > 0 && { variables: recorded?.variables }),
      ...(procedures?.schema !== undefined && { schema: procedures.schema }),
      ...((procedures ?? description) !== undefined &&
        requests.length > 0 && { routes: new Code(block(requests)) }),
    }),
    ...explained(
      "The service rejects the bodies from its API description, and accepts these.",
      "bodies",
      linesOf(api?.bodies),
    ),
    ...explained(
      "For each operation, the request whose response supplies its ids.",
      "ids",
      linesOf(api?.ids),
    ),
    ...(loginText === undefined
      ? []
      : [login?.problem === undefined ? loginText : `${comment(LOGIN_TODO)}\n${commentedOut(loginText)}`]),
    ...(exclude.length === 0
      ? []
      : [
          `// These could lock the clients out, or delete all that is to be checked.\nexclude: ${literal(exclude)}`,
        ]),
  ]);
  if (recorded !== undefined)
    return `operations: ${call("recorded", quoted(recorded.source ?? ""), options)}`;
  if (procedures !== undefined)
    return `operations: ${call(procedures.maker, quoted(procedures.path), options)}`;
  if (description !== undefined) return `operations: ${call("openapi", quoted(description.source), options)}`;
  const hint =
    requests.length === 0
      ? 'TODO: list the routes, such as "POST /notes": { title: "string" }.'
      : "Each request with its JSON body. Ids come from earlier responses.";
  return `// ${hint}\noperations: ${call("routes", block(requests.length === 0 ? ['"GET /": null'] : requests), options)}`;
}
