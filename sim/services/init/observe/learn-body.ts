/** Finds a body that a route accepts: adds the fields that the program reads or asks for, and changes those that it complains of. */
import { fieldsOf, isObject, listOf, mapFields, plainName, textOf } from "../../workloads/openapi/json.ts";
import { REFERENCE } from "../../workloads/openapi/known-ids.ts";
import { partsOf } from "../../workloads/openapi/schema-keywords.ts";
import { FORMATS, type Shape } from "../../workloads/route-table.ts";
import { demandsIn } from "./validator-issues.ts";

export interface Answer {
  /** 0 without one. */
  readonly status: number;
  readonly text: string;
  readonly location?: string | undefined;
  /** See `withBodyReads`. */
  readonly reads: readonly string[];
}

export const isAccepted = ({ status }: Answer): boolean => status >= 200 && status < 300;
const isAboutBody = ({ status }: Answer): boolean => [0, 400, 406, 409, 412, 422, 500].includes(status);

const REQUESTS_MAX = 50;
const DEPTH_MAX = 4;
export const PASSWORD = "Simulated-1!";

/** How Joi, Yup, class-validator, Mongoose, Ajv, express-validator, Sequelize and the databases name a field. */
const COMPLAINTS = [
  /["'`]([a-z][\w.]*)["'`]? (?:is (?:a )?required|is missing|must |should |cannot be|can't be|doesn't have a default)/g,
  /"([A-Z][a-z]+(?: [A-Za-z]+)?) is required/g,
  /(?:required property|null value in column) ["'](\w+)/g,
  /"(?:param|path|field|property)":\[?"([a-z][\w.]*)"/g,
  /\b[A-Z]\w*\.(\w+) cannot be null/g,
  /"([a-z]\w*) is required|\bmissing (?:field:? )?"?(?!or\b|required|field|param)([a-z]\w*)/g,
];
const CHOICES =
  /(?:one of(?: the following values)?:?|enum value\. Expected) \[?((?:["']?[\w-]+["']?(?:, ?| ?\| ?))+["']?[\w-]+)/g;

const BY_NAME: readonly (readonly [RegExp, Shape])[] = [
  // The same in a field and in its confirmation.
  [/password/i, PASSWORD],
  [/(?:^|_)(?:amount|price|count|quantity|qty|total|age|cents|stock|year|rating|score|id)$/, "integer"],
  [/^(?:is|has)_|^(?:done|completed|published|active|enabled)$/, "boolean"],
  [/_ids$/, ["integer"]],
  [/(?:^|_)(?:items|lines)$/, [{}]],
  [/^tags$|_list$/, ["string"]],
];
const OTHERS: readonly (Shape | undefined)[] = [
  "string",
  "integer",
  "boolean",
  {},
  ["string"],
  [{}],
  "text",
  "uuid",
  "date-time",
  "email",
  "url",
  undefined,
];

/** An id is usually refused since there is no such resource, whatever its type is. */
const OF_IDS: typeof OTHERS = ["string", "uuid", ["string"], undefined];

function guess(path: string): Shape {
  const name = path
    .replace(/.*\./, "")
    .replaceAll(/(?<=[a-z])(?=[A-Z])/g, "_")
    .toLowerCase();
  return BY_NAME.find(([test]) => test.test(name))?.[1] ?? "string";
}

/** Undefined removes the field. */
function withField(
  shape: Shape | undefined,
  [name, ...rest]: readonly string[],
  field: Shape | undefined,
): Shape | undefined {
  if (name === undefined) return field;
  if (Array.isArray(shape) || name === "0") return [withField(listOf(shape)[0] as Shape, rest, field) ?? {}];
  const fields = { ...fieldsOf(shape), [name]: withField(fieldsOf(shape)[name] as Shape, rest, field) };
  return Object.fromEntries(Object.entries(fields).filter(([, each]) => each !== undefined)) as Shape;
}

/** A program that reads `items.map` wants a list. */
function withMissing(shape: Shape | undefined, path: string): Shape | undefined {
  const names = path.split(".");
  const isList =
    names.length > 1 && /^(?:map|forEach|filter|reduce|some|every|flatMap)$/.test(lastName(path));
  return isList ? withField(shape, names.slice(0, -1), [{}]) : withField(shape, names, guess(path));
}

function pathsIn(shape: unknown, prefix = ""): string[] {
  if (Array.isArray(shape)) return pathsIn(shape[0], `${prefix}0.`);
  return Object.entries(fieldsOf(shape)).flatMap(([name, each]) => [
    prefix + name,
    ...pathsIn(each, `${prefix}${name}.`),
  ]);
}

const lastName = (path: string): string => path.replace(/.*\./, "");
/** Without escapes, and without a stack trace, whose names are no fields. */
const plain = ({ text }: Answer): string =>
  text.replaceAll(/\\+"|&quot;|&#39;/g, '"').replaceAll(/(?:\\n|\n|<br>)(?: |&nbsp;)+at [^"\n]*/g, "");
const mentions = (answer: Answer, path: string): boolean =>
  new RegExp(
    `\\b${lastName(path)
      .split(/[\W_]|(?=[A-Z])/)
      .join("[ _]?")}\\b`,
    "i",
  ).test(plain(answer));
const camelCase = (words: string): string =>
  words
    .replace(/^./, (first) => first.toLowerCase())
    .replaceAll(/ (.)/g, (_, first: string) => first.toUpperCase());

/** The fields that an answer names. */
const complaintsIn = (answer: Answer): string[] =>
  (isAboutBody(answer) ? COMPLAINTS : [])
    .flatMap((pattern) => [...plain(answer).matchAll(pattern)])
    .map(([, one, path = one ?? ""]) => camelCase(path.replace(/^body\./, "")))
    .filter((path) => !/^(?:body|value|params|query)\b/.test(path));

/** Without the values that it quotes. */
const saidIn = ({ answer }: Attempt): string => plain(answer).replaceAll(/\d+|\b[a-z]{8}\b/g, "");

/** As `learnBody`. @param earlier its last result for this route. It stays if the service accepts it, or answers as it did then */
export async function learnAgain(
  earlier: Attempt | undefined,
  start: Shape,
  ask: (body: Shape) => Promise<Answer>,
): Promise<Attempt> {
  if (earlier === undefined) return learnBody(start, ask);
  const now = { shape: earlier.shape, answer: await ask(earlier.shape) };
  const isSame =
    now.answer.status === earlier.answer.status &&
    (isAccepted(now.answer) || saidIn(now) === saidIn(earlier));
  return isSame ? now : learnBody(start, ask);
}

export interface Attempt {
  readonly shape: Shape;
  readonly answer: Answer;
}

export async function learnBody(start: Shape, ask: (body: Shape) => Promise<Answer>): Promise<Attempt> {
  let requests = 0;
  const attempt = async (shape: Shape = {}) => (requests++, { shape, answer: await ask(shape) });
  const known = new Set(pathsIn(start));
  /** Such as `user.`, if a validator checks only that field, and so names its fields without it. */
  let envelope = "";
  const varied = new Set<string>();
  const demandedBefore = new Set<string>();

  function missingIn(answer: Answer): string[] {
    const names = new Set([...known, ...answer.reads].map(lastName).map(plainName));
    const named = complaintsIn(answer).filter((path) => !names.has(plainName(lastName(path))));
    const inEnvelope = (path: string): string => (`${path}.`.startsWith(envelope) ? path : envelope + path);
    const reads = answer.reads.map(inEnvelope);
    // A message may word a field otherwise than the code does.
    return (reads.some((path) => !known.has(path)) ? reads : named.map(inEnvelope)).filter(
      (path) => !known.has(path) && path.split(".").length <= DEPTH_MAX,
    );
  }

  /** Undefined if the answer demands nothing new. */
  function asDemanded({ shape, answer }: Attempt): Shape | undefined {
    let demanded: Shape | undefined = shape;
    for (const { path: whole, shape: field } of isAboutBody(answer) ? demandsIn(answer.text) : []) {
      // A middleware may validate all parts of a request at once.
      const isPart =
        whole.length > 1 &&
        /^(?:body|params|query)$/.test(whole[0] ?? "") &&
        !isObject(fieldsOf(shape)[whole[0] ?? ""]);
      if (isPart && whole[0] !== "body") continue;
      const path = isPart ? whole.slice(1) : whole;
      const name = path.join(".");
      const isPassword = guess(name) === PASSWORD && typeof field === "string";
      demanded = withField(demanded, path, isPassword ? PASSWORD : field);
      known.add(name);
      if (typeof field !== "object") varied.add(name);
    }
    const key = JSON.stringify(demanded);
    if (key === JSON.stringify(shape) || demandedBefore.has(key)) return undefined;
    demandedBefore.add(key);
    return demanded;
  }

  let now = await attempt(start);
  let accepted: typeof now | undefined;
  for (;;) {
    const { shape, answer } = now;
    if (isAccepted(answer)) accepted = now;
    const missing = missingIn(answer);
    if (requests >= REQUESTS_MAX) break;
    const demanded = asDemanded(now);
    if (demanded !== undefined) {
      now = await attempt(demanded);
      continue;
    }
    if (missing.length > 0) {
      for (const path of missing) known.add(path);
      now = await attempt(missing.reduce<Shape | undefined>((all, path) => withMissing(all, path), shape));
      continue;
    }
    const paths = pathsIn(shape);
    const open = paths.filter(
      (path) => !varied.has(path) && !paths.some((each) => each.startsWith(`${path}.`)),
    );
    const path = open.find((each) => mentions(answer, each)) ?? open[0];
    if (!isAboutBody(answer) || path === undefined) break;
    varied.add(path);
    const isNamed = mentions(answer, path);
    const choices = [...plain(answer).matchAll(CHOICES)].map(([, list = ""]) =>
      list
        .replace(/, received.*|",".*/, "")
        .match(/[\w-]+/g)
        ?.join("|"),
    );
    // Without a hint, only the likeliest are worth a request. A body with one field is often an envelope.
    for (const field of [
      ...choices,
      ...(REFERENCE.test(lastName(path))
        ? OF_IDS
        : isNamed
          ? OTHERS
          : ["integer", ...(paths.length === 1 ? [{}] : []), undefined]),
    ]) {
      const next = await attempt(withField(shape, path.split("."), field));
      const inner = paths.length === 1 && isObject(field) ? missingIn(next.answer) : [];
      if (inner.length > 0 && !inner.some((each) => each.includes("."))) envelope = `${path}.`;
      const isSolved =
        isNamed &&
        !mentions(next.answer, path) &&
        next.answer.status !== 0 &&
        next.answer.status <= Math.max(499, answer.status);
      if (
        isAccepted(next.answer) ||
        isSolved ||
        missingIn(next.answer).some((each) => each.startsWith(`${path}.`))
      ) {
        now = next;
        break;
      }
    }
  }
  return accepted ?? (await withFewestFields(now, ask)) ?? now;
}

const REQUIRED_MAX = 6;

/**
 * For a program that names only its first complaint, and in words of its own. Optional fields may be what it refuses, so this
 * begins with none, and adds one whenever that changes the answer.
 */
async function withFewestFields(
  { shape: full, answer }: Attempt,
  ask: (body: Shape) => Promise<Answer>,
): Promise<Attempt | undefined> {
  if (![400, 422].includes(answer.status)) return undefined;
  const [only, ...others] = Object.keys(fieldsOf(full));
  const outer = only !== undefined && others.length === 0 && isObject(fieldsOf(full)[only]) ? [only] : [];
  const open = new Map(Object.entries(fieldsOf(outer.length === 0 ? full : fieldsOf(full)[only ?? ""])));
  if ([...open.keys()].every((name) => REFERENCE.test(name))) return undefined;
  let requests = 0;
  const attempt = async (shape: Shape = {}) => (requests++, { shape, answer: await ask(shape) });
  let now = await attempt(withField({}, outer, {}));
  for (let count = 0; count < REQUIRED_MAX && !isAccepted(now.answer); count++) {
    const before = now;
    for (const name of complaintsIn(now.answer).map(lastName))
      if (!pathsIn(now.shape).map(lastName).includes(name)) open.set(name, open.get(name) ?? guess(name));
    const rank = (name: string): number => (mentions(before.answer, name) ? 0 : 1);
    for (const name of [...open.keys()].toSorted((a, b) => rank(a) - rank(b))) {
      if (requests >= REQUESTS_MAX) return undefined;
      const withValue = (field: unknown) =>
        attempt(withField(before.shape, [...outer, name], field as Shape));
      const first = await withValue(open.get(name));
      if (saidIn(first) === saidIn(before) && rank(name) > 0) continue;
      open.delete(name);
      const tried = [first];
      for (const field of ["string", "url", "email", "integer", "boolean", "date-time"])
        if (!tried.some((each) => isAccepted(each.answer))) tried.push(await withValue(field));
      // Most values are wrong in the same way, and the right one leads to another complaint.
      const rarity = (each: Attempt): number =>
        tried.filter((other) => saidIn(other) === saidIn(each)).length;
      const [next = before] = tried
        .filter(
          (each) => each.answer.status !== 0 && each.answer.status < 500 && saidIn(each) !== saidIn(before),
        )
        .toSorted(
          (a, b) =>
            Number(mentions(a.answer, name)) - Number(mentions(b.answer, name)) || rarity(a) - rarity(b),
        );
      now = tried.find((each) => isAccepted(each.answer)) ?? next;
      if (now !== before) break;
    }
    if (now === before) break;
  }
  return isAccepted(now.answer) ? now : undefined;
}

/** The required part of a JSON schema, or all of it if nothing is required. */
export function shapeOf(schema: unknown, name = "", depth = 0): Shape {
  const parts = partsOf(schema);
  const {
    type,
    format,
    items,
    enum: words,
    anyOf,
    oneOf,
    const: only,
  } = fieldsOf(Object.assign({}, ...parts));
  const [first] = listOf(anyOf ?? oneOf);
  if (depth > DEPTH_MAX) return {};
  if (only !== undefined) return only as Shape;
  if (first !== undefined) return shapeOf(first, name, depth + 1);
  if (Array.isArray(words)) return typeof words[0] === "string" ? words.join("|") : (words[0] as Shape);
  if (type === "array") return [shapeOf(items, name, depth + 1)];
  if (type === "number" || type === "integer") return "integer";
  if (type === "boolean") return type;
  if (depth > 0 && type !== "object")
    return FORMATS.includes(textOf(format)) ? textOf(format) : guess(name) === PASSWORD ? PASSWORD : "string";
  const required = parts.flatMap((part) => listOf(part["required"]));
  const fields = parts
    .flatMap(({ properties }) => Object.entries(fieldsOf(properties)))
    .filter(([key, each]) => isObject(each) && (required.length === 0 || required.includes(key)));
  return mapFields(Object.fromEntries(fields), (each, key) => shapeOf(each, key, depth + 1));
}
