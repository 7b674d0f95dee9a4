/** Writes a script as YAML, and reads it again after people have edited it. */
import { Document, isMap, isScalar, parse, parseDocument, visit } from "yaml";
import { z } from "zod";
import { didYouMean } from "../../../../engine/text/suggest.ts";
import { WALL_START_MS } from "../../../../engine/world/clocks/machine-clock.ts";
import { wallStartOf } from "../../../nodejs/time/wall-start.ts";
import { settingsOf, WorkloadError } from "../../generated-workload.ts";
import { withLowerCaseNames } from "../../openapi/json.ts";
import { ENCODINGS, labelOf } from "../http-request.ts";
import { asWritten } from "./written-values.ts";
import {
  MAIN_ACCOUNT,
  placeholderOf,
  placeholdersIn,
  type RecordedStep,
  uniqueName,
  VISITOR,
} from "./script.ts";
import { SOCKET_METHODS } from "../../sockets/methods.ts";

const HEADING = ` The requests of recorded(), in an order in which they work. Each user sends those of signIn first.
 {{post-notes.body.id}} is a value from an earlier response, {{text}} and {{sample.700}} are made up, and {{env.NAME}} is a variable.
 See docs/services/recorded.md in the package cache-sim.`;
const VISITOR_NOTE =
  " Not recorded: a copy of the sign-up, since two visitors may choose the same name at once. It is not counted if the service rejects it.";

/** Matches a request line. The `?` in `{{find.note.1=?}}` does not start the query string. */
const REQUEST = new RegExp(
  String.raw`^(GET|HEAD|POST|PUT|PATCH|DELETE|${SOCKET_METHODS.join("|")}) (/(?:[^\s?]|(?<==)\?(?=\}\}|\|))*)(?:\?(\S*))?$`,
);

export const NOT_RECORDED = "notRecorded";

const fields = z.record(z.string(), z.json());
const entrySchema = z.strictObject({
  name: z
    .string()
    .regex(/^[A-Za-z][\w-]{0,59}$/, "expected letters, digits and dashes")
    .optional(),
  request: z.string().regex(REQUEST, 'expected a method and a path without a host, such as "GET /notes"'),
  as: z.string().regex(/^\w+$/, "expected a word").default(MAIN_ACCOUNT),
  query: fields.default({}),
  headers: z.record(z.string().regex(/^[\w.-]+$/), z.union([z.string(), z.number()])).default({}),
  json: z.json().optional(),
  form: fields.optional(),
  multipart: fields.optional(),
  text: z.string().optional(),
  status: z.int().min(200).max(499).optional(),
  onlyIfStored: z.boolean().optional(),
  answer: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])).optional(),
  redirect: z
    .string()
    .regex(/^(?:back$|\/)/, 'expected a path such as "/notes/*", or "back"')
    .optional(),
});
const fileSchema = z.strictObject({
  recordedAt: z
    .custom(
      (value) => wallStartOf(value) !== undefined,
      "expected a time with its zone, such as 2026-12-31T09:30:00Z",
    )
    .optional(),
  signIn: z.array(entrySchema).nullish(),
  requests: z.array(entrySchema).nullish(),
  signOut: z.array(entrySchema).nullish(),
  [NOT_RECORDED]: z
    .array(
      z
        .string()
        .refine(
          (route) => REQUEST.test(route.replace(/^ANY /, "GET ")),
          'expected a route, such as "PUT /notes/:id"',
        ),
    )
    .nullish(),
});

/** Returns the file's list of routes that have no request. Validate the text with `parseScript` first. */
export const notRecordedIn = (text: string): string[] =>
  (text.includes(NOT_RECORDED)
    ? (parse(text, { logLevel: "silent" }) as z.infer<typeof fileSchema>)[NOT_RECORDED]
    : []) ?? [];

/** Returns the file's `recordedAt` time, if it is valid. */
export const recordedAtIn = (text: string): number | undefined =>
  text.includes("recordedAt")
    ? wallStartOf(parseDocument(text, { logLevel: "silent" }).get("recordedAt"))
    : undefined;

/** @param recordedMs when the recording ended */
export function scriptText(steps: readonly RecordedStep[], recordedMs = 0): string {
  const entryOf = (step: RecordedStep) => ({
    name: step.name,
    request: `${step.method} ${step.path}`,
    ...(step.account !== MAIN_ACCOUNT && { as: step.account }),
    ...(Object.keys(step.query).length > 0 && { query: step.query }),
    ...(Object.keys(step.headers).length > 0 && { headers: step.headers }),
    ...(step.encoding !== undefined && { [step.encoding]: step.body }),
    status: step.status,
    onlyIfStored: step.onlyIfStored,
    answer: step.answer,
    redirect: step.redirect,
  });
  const signIn = steps.filter(({ isSignIn }) => isSignIn).map(entryOf);
  const signOut = steps.filter(({ isSignOut }) => isSignOut).map(entryOf);
  const requests = steps.filter(({ isSignIn, isSignOut }) => !isSignIn && isSignOut !== true).map(entryOf);
  const document = new Document(
    {
      ...(recordedMs > WALL_START_MS && {
        recordedAt: new Date(recordedMs).toISOString().replace(".000", ""),
      }),
      ...(signIn.length > 0 && { signIn }),
      requests,
      ...(signOut.length > 0 && { signOut }),
    },
    { aliasDuplicateObjects: false },
  );
  document.commentBefore = HEADING;
  visit(document, {
    Pair(_, { key, value }, parents) {
      if (parents.length === 5 && isScalar(key) && key.value === "answer" && isMap(value)) value.flow = true;
    },
    Seq(_, list, parents) {
      if (parents.length === 3)
        for (const item of list.items.slice(1)) if (isMap(item)) item.spaceBefore = true;
      const copy = list.items.find((item) => isMap(item) && item.get("as") === VISITOR);
      if (parents.length === 3 && isMap(copy)) copy.commentBefore = VISITOR_NOTE;
      list.flow = list.items.every((item) => isScalar(item));
    },
  });
  return document.toString({ lineWidth: 0 }).replaceAll(/(?<!\n)\n(?=signIn:|requests:|signOut:)/g, "\n\n");
}

export function parseYaml(text: string): Document {
  const document = parseDocument(text, { logLevel: "silent", stringKeys: true });
  const [error] = document.errors;
  refusePasted(text, document);
  if (error !== undefined) {
    const line = error.linePos?.[0].line ?? 1;
    const isBare = /[:-] +\{\{/.test(text.split("\n")[line - 1] ?? "");
    const problem = isBare
      ? 'a value that begins with {{ needs quotes, as in "{{text}}"'
      : error.message.replace(/ at line \d.*/s, "");
    throw new WorkloadError(`line ${line}: ${problem}`);
  }
  return document;
}

export function parseScript(text: string): RecordedStep[] {
  const document = parseYaml(text);
  const texts = parseDocument(text, { logLevel: "silent", stringKeys: true, schema: "failsafe" });
  const { signIn, requests, signOut } = settingsOf(fileSchema, asWritten(document.toJS(), texts.toJS()));
  const entries = [...(signIn ?? []), ...(requests ?? []), ...(signOut ?? [])];
  const taken = new Set(entries.flatMap(({ name }) => name ?? []));
  const steps: RecordedStep[] = [];
  for (const [at, entry] of entries.entries()) {
    const [, method = "", path = "", search] = REQUEST.exec(entry.request) ?? [];
    const [encoding, second] = ENCODINGS.filter((each) => entry[each] !== undefined);
    const request = {
      method,
      path,
      query: { ...queryOf(search), ...entry.query },
      headers: withLowerCaseNames(entry.headers),
      encoding,
      body: encoding && entry[encoding],
    };
    const name = entry.name ?? uniqueName(labelOf(request), taken);
    const earlier = steps.map((each) => each.name);
    const invalid = (problem: string): WorkloadError => new WorkloadError(`${name}: ${problem}`);
    if (earlier.includes(name)) throw invalid("two requests have this name");
    if (second !== undefined) throw invalid(`expected ${encoding} or ${second}, not both`);
    if (encoding !== undefined && /^(?:GET|HEAD)$/.test(method))
      throw invalid(`a ${method} has no body: use query`);
    for (const text of placeholdersIn(request)) {
      const problem = problemOf(text, earlier);
      if (problem !== undefined) throw invalid(problem);
    }
    steps.push({
      ...request,
      name,
      account: entry.as,
      isSignIn: at < (signIn?.length ?? 0),
      ...(at >= entries.length - (signOut?.length ?? 0) && { isSignOut: true }),
      status: entry.status,
      onlyIfStored: entry.onlyIfStored,
      answer: entry.answer,
      redirect: entry.redirect,
    });
  }
  return steps;
}

/**
 * Rejects pasted code fences and no-break spaces. YAML treats the latter as letters, so they can silently end
 * up in a key.
 */
function refusePasted(text: string, document: Document): void {
  const PASTED = /^```|^[ -]*\u00A0|:\u00A0/m;
  let offset = document.errors.length > 0 ? text.search(PASTED) : -1;
  visit(document, {
    Pair(_, { key }) {
      if (offset < 0 && isScalar(key) && key.type === "PLAIN" && PASTED.test(String(key.value)))
        offset = key.range?.[0] ?? 0;
    },
  });
  if (offset < 0) return;
  const problem =
    text[offset] === "`" ? "a Markdown code fence: remove it" : "a no-break space: type a plain one";
  throw new WorkloadError(`line ${text.slice(0, offset).split("\n").length}: ${problem}`);
}

function queryOf(search: string | undefined): Record<string, string | string[]> {
  const pairs = new URLSearchParams(search);
  return Object.fromEntries(
    [...pairs].map(([name, value]) => [name, pairs.getAll(name).length > 1 ? pairs.getAll(name) : value]),
  );
}

function problemOf(text: string, earlier: readonly string[]): string | undefined {
  const found = placeholderOf(text);
  if (found === undefined)
    return `{{${text}}} is not a valid placeholder: expected one such as {{text}}, {{env.NAME}} or {{post-notes.body.id}}`;
  if (found.kind !== "link" || earlier.includes(found.step)) return undefined;
  return `{{${text}}} names no earlier request${didYouMean(found.step, earlier)}`;
}
