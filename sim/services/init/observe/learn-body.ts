/**
 * Finds a request body that a route accepts. It uses the schemas that the program validates the request
 * against. If the program validates by hand, it adds the fields that the program reads or demands, and varies
 * those that are rejected.
 */
import { REFERENCE } from "../../workloads/openapi/ids.ts";
import {
  definedFields,
  fieldsOf,
  isObject,
  listOf,
  mapFields,
  plainName,
} from "../../workloads/openapi/json.ts";
import { sortedBy } from "../../workloads/ranking.ts";
import { hasFields, type Shape } from "../../workloads/route-table.ts";
import {
  type ObservedResponse,
  choicesIn,
  complaintsIn,
  isAboutBody,
  isAccepted,
  lastName,
  mayBeInvalid,
  mentions,
  unescapedText,
} from "./answer.ts";
import { PROBE } from "./body-reads.ts";
import { PASSWORD, schemaAt, shapeOf as wholeShapeOf } from "./schema-shape.ts";
import { demandsIn } from "./validator-issues.ts";

const REQUESTS_MAX = 50;
const DEPTH_MAX = 4;
const PROBES_MAX = 3;
/** The maximum number of optional fields to try individually. */
const OPTIONAL_MAX = 16;

const BY_NAME: readonly (readonly [RegExp, Shape])[] = [
  // Use a constant, so that a password and its confirmation field match.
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

/**
 * The value types to try for an id field. There are few, since an id is usually rejected for a missing row
 * and not for its type.
 */
const OF_IDS: typeof OTHERS = ["string", "uuid", ["string"], undefined];

function guess(path: string): Shape {
  const name = lastName(path)
    .replaceAll(/(?<=[a-z])(?=[A-Z])/g, "_")
    .toLowerCase();
  return BY_NAME.find(([test]) => test.test(name))?.[1] ?? "string";
}

/** Returns the shape with the field at the given path set, or removed if `field` is undefined. */
function withField(
  shape: Shape | undefined,
  [name, ...rest]: readonly string[],
  field: Shape | undefined,
): Shape | undefined {
  if (name === undefined) return field;
  if (Array.isArray(shape) || name === "0") return [withField(listOf(shape)[0] as Shape, rest, field) ?? {}];
  const fields = { ...fieldsOf(shape), [name]: withField(fieldsOf(shape)[name] as Shape, rest, field) };
  return definedFields(fields) as Shape;
}

/**
 * Adds a field that the program tried to read. A read such as `items.map` means that `items` must be an
 * array.
 */
function withMissing(shape: Shape | undefined, path: string): Shape | undefined {
  const names = path.split(".");
  const isList =
    names.length > 1 && /^(?:map|forEach|filter|reduce|some|every|flatMap)$/.test(lastName(path));
  return isList ? withField(shape, names.slice(0, -1), [{}]) : withField(shape, names, guess(path));
}

function pathsIn(shape: unknown, prefix = ""): string[] {
  if (Array.isArray(shape)) return pathsIn(shape[0], `${prefix}0.`);
  return Object.entries(hasFields(shape) ? shape : {})
    .filter(([name]) => !name.startsWith("$"))
    .flatMap(([name, each]) => [prefix + name, ...pathsIn(each, `${prefix}${name}.`)]);
}

const namesOf = (prefix: string): string[] => prefix.split(".").slice(0, -1);
const shapeAt = (shape: unknown, names: readonly string[]): unknown =>
  names.reduce((at, name) => (name === "0" ? listOf(at)[0] : fieldsOf(at)[name]), shape);

type Optional = readonly [path: readonly string[], shape: Shape];

/**
 * Removes the optional fields from a body template and adds them to `found`. Without `found`, makes them
 * required instead.
 */
function withoutOptional(shape: Shape, found?: Optional[], path: readonly string[] = []): Shape {
  if (Array.isArray(shape)) return shape.map((each: Shape) => withoutOptional(each, found, [...path, "0"]));
  if (!hasFields(shape)) return shape;
  const { $optional, ...needed } = shape;
  for (const [name, each] of Object.entries(fieldsOf($optional)))
    found?.push([[...path, name], each as Shape]);
  return mapFields({ ...needed, ...(found === undefined && fieldsOf($optional)) }, (each, name) =>
    withoutOptional(each as Shape, found, [...path, name]),
  );
}

/** Converts the required part of a JSON Schema to a shape, or the whole schema if nothing is required. */
export function shapeOf(schema: unknown): Shape {
  const whole = wholeShapeOf(schema);
  const needed = withoutOptional(whole, []);
  return pathsIn(needed).length > 0 ? needed : withoutOptional(whole);
}

/**
 * Returns the response text without numbers and generated strings, so that error messages can be compared.
 */
const saidIn = ({ answer }: Attempt): string => unescapedText(answer).replaceAll(/\d+|\b[a-z]{8}\b/g, "");

type SendBody = (shape: Shape) => Promise<ObservedResponse>;

/**
 * Like `learnBody`, but also adds the optional fields that the service accepts.
 *
 * @param earlier the previous result for this route. It is reused if the service accepts it or responds as it
 * did before
 */
export async function learnAgain(
  earlier: Attempt | undefined,
  start: Shape,
  send: SendBody,
): Promise<Attempt> {
  if (earlier !== undefined) {
    const now = { ...earlier, answer: await send(earlier.shape) };
    if (
      now.answer.status === earlier.answer.status &&
      (isAccepted(now.answer) || saidIn(now) === saidIn(earlier))
    )
      return now;
  }
  const optional: Optional[] = [];
  return withOptional(await learnBody(start, send, optional), optional, send);
}

/**
 * Adds the optional fields. Each is tested against the service first, because a schema does not show every
 * rule.
 */
async function withOptional(least: Attempt, all: readonly Optional[], send: SendBody): Promise<Attempt> {
  const open = all.filter(
    ([path]) =>
      shapeAt(least.shape, path) === undefined && hasFields(shapeAt(least.shape, path.slice(0, -1))),
  );
  const withAll = (fields: readonly Optional[], isRequired: boolean): Shape =>
    fields.reduce(
      (shape: Shape, [path, field]) =>
        (isRequired
          ? withField(shape, path, withoutOptional(field))
          : withField(shape, path.toSpliced(-1, 0, "$optional"), field)) ?? {},
      least.shape,
    );
  if (open.length === 0) return least;
  let [kept, answer] = [open, await send(withAll(open, true))];
  if (!isAccepted(answer)) {
    // The request failed for a reason other than its body, such as a missing resource, so the fields cannot
    // be tested.
    if (!isAboutBody(answer) && !isAccepted(least.answer)) return { shape: withAll(open, false), answer };
    [kept, answer] = [[], least.answer];
    for (const each of open.slice(0, OPTIONAL_MAX)) {
      const next = await send(withAll([...kept, each], true));
      if (isAccepted(next)) [kept, answer] = [[...kept, each], next];
    }
  }
  // If the minimal body was rejected, the service may need at least one of these fields, so none is reported
  // as optional.
  const optional = (isAccepted(least.answer) ? open : [])
    .slice(0, OPTIONAL_MAX)
    .map((each): OptionalField => {
      const [path, field] = each;
      return {
        names: [path.at(-1) ?? "", ...pathsIn(withoutOptional(field)).map(lastName)],
        isRejected: !kept.includes(each),
        required: withAll([each], true),
        addTo: (shape) => withField(shape, path.toSpliced(-1, 0, "$optional"), field) ?? {},
      };
    });
  return { shape: withAll(kept, !isAccepted(least.answer)), answer, optional };
}

/** An optional schema field, which may turn out to hold the id of another resource. */
export interface OptionalField {
  /** The field's name, and the names of its nested fields. */
  readonly names: readonly string[];
  readonly isRejected: boolean;
  /** The smallest body that includes the field. */
  readonly required: Shape;
  readonly addTo: (shape: Shape) => Shape;
}

export interface Attempt {
  readonly optional?: readonly OptionalField[];
  readonly shape: Shape;
  readonly answer: ObservedResponse;
}

/**
 * Finds a body that the route accepts, beginning with `start` (null for no body). Optional fields go into
 * `optional`, unsent.
 */
export async function learnBody(start: Shape, send: SendBody, optional: Optional[] = []): Promise<Attempt> {
  let requests = 0;
  const known = new Set(pathsIn(start));
  const varied = new Set<string>();
  /** The schemas seen so far, keyed by the path prefix of the object that each describes. */
  const schemas = new Map<string, unknown>();
  const probed = new Set<string>();
  const demandedBefore = new Set<string>();
  const isDescribed = (prefix: string): boolean =>
    [...schemas].some(
      ([outer, schema]) =>
        prefix.startsWith(outer) &&
        (outer !== "" || !prefix.startsWith("$query.")) &&
        schemaAt(schema, namesOf(prefix.slice(outer.length))) !== undefined,
    );

  /**
   * Updates the shape from the schemas that the program applied to the request. Returns undefined if none of
   * them is new.
   */
  function asDescribed(shape: Shape, answer: ObservedResponse): Shape | undefined {
    let described: Shape | undefined;
    for (const { prefix, schema } of answer.schemas ?? []) {
      const path = namesOf(prefix);
      const whole = wholeShapeOf(schema, path.at(-1), path.length);
      if (path[0] === "$query" && Array.isArray(described ?? shape)) continue;
      if (isDescribed(prefix) || ["{}", '"string"'].includes(JSON.stringify(whole))) continue;
      schemas.set(prefix, schema);
      const { $query } = fieldsOf(described ?? shape);
      described = withField(described ?? shape, path, withoutOptional(whole, optional, path));
      if (prefix === "" && $query !== undefined && !Array.isArray(described))
        described = withField(described, ["$query"], $query as Shape);
    }
    return described;
  }

  /**
   * Resends the request with a marker field in the query and each object without a schema, to see which one
   * gets validated.
   */
  async function probe({ shape, answer }: Attempt): Promise<Shape | undefined> {
    const open = ["$query.", "", ...pathsIn(shape).map((path) => `${path}.`)].filter(
      (prefix) =>
        !isDescribed(prefix) && (prefix === "$query." || hasFields(shapeAt(shape, namesOf(prefix)))),
    );
    // Do not repeat an accepted request that has fields, because it could create a duplicate.
    const isWanted = isAccepted(answer) ? pathsIn(shape).length === 0 : mayBeInvalid(answer);
    if (!isWanted || answer.hasUnknownInput !== true || probed.has(open.join()) || probed.size >= PROBES_MAX)
      return undefined;
    probed.add(open.join());
    const marked = open
      .filter((prefix) => prefix !== "$query." || shape === null || hasFields(shape))
      .reduce((all: Shape, prefix) => withField(all, [...namesOf(prefix), PROBE], `/${prefix}`) ?? {}, shape);
    return asDescribed(shape, await send(marked));
  }

  async function attempt(shape: Shape = {}): Promise<Attempt> {
    requests++;
    const now = { shape, answer: await send(shape) };
    const described = asDescribed(shape, now.answer) ?? (await probe(now));
    if (described === undefined || JSON.stringify(described) === JSON.stringify(shape)) return now;
    for (const path of pathsIn(described)) known.add(path);
    const next = await attempt(described);
    return isAccepted(now.answer) && !isAccepted(next.answer) ? now : next;
  }

  function missingIn(answer: ObservedResponse): string[] {
    const names = new Set([...known, ...answer.reads].map(lastName).map(plainName));
    const named = complaintsIn(answer).filter((path) => !names.has(plainName(lastName(path))));
    const isNew = (path: string): boolean =>
      !known.has(path) && !isDescribed(`${path}.`) && !isDescribed(`$query.${path}.`);
    // Prefer the names that the code read, because an error message may spell a field differently.
    return (answer.reads.some(isNew) ? answer.reads : named).filter(
      (path) => isNew(path) && path.split(".").length <= DEPTH_MAX,
    );
  }

  /**
   * Updates the shape from validation errors, for validators that cannot be hooked (bundled ones). Undefined
   * if nothing changes.
   */
  function asDemanded({ shape, answer }: Attempt): Shape | undefined {
    let demanded: Shape | undefined = shape;
    for (const { path: whole, shape: field } of isAboutBody(answer) && schemas.size === 0
      ? demandsIn(answer.text)
      : []) {
      // Middleware may validate the body, params and query as one object, so the path may start with one of
      // those names.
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
  if (start === null) return now;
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
    const path = open.find((each) => mentions(answer, each)) ?? open.find((each) => !isDescribed(`${each}.`));
    if (!isAboutBody(answer) || path === undefined) break;
    varied.add(path);
    const isNamed = mentions(answer, path);
    for (const field of [...choicesIn(answer), ...shapesToTry(path, isNamed, paths.length === 1)]) {
      const schemaCount = schemas.size;
      const next = await attempt(withField(shape, path.split("."), field));
      const isSolved =
        isNamed &&
        !mentions(next.answer, path) &&
        next.answer.status !== 0 &&
        next.answer.status <= Math.max(499, answer.status);
      const hasNewSchema = schemas.size > schemaCount;
      const isNested = missingIn(next.answer).some((each) => each.startsWith(`${path}.`));
      if (isAccepted(next.answer) || isSolved || hasNewSchema || isNested) {
        now = next;
        break;
      }
    }
  }
  return accepted ?? (schemas.has("") ? undefined : await withFewestFields(now, send)) ?? now;
}

/**
 * If the error does not name the field, only the likeliest shapes are tried. A body's only field is often a
 * wrapper object.
 */
function shapesToTry(path: string, isNamed: boolean, isOnlyField: boolean): typeof OTHERS {
  if (REFERENCE.test(lastName(path))) return OF_IDS;
  return isNamed ? OTHERS : ["integer", ...(isOnlyField ? [{}] : []), undefined];
}

const REQUIRED_MAX = 6;

/**
 * A fallback for programs that report only their first validation error, in free text. An optional field may
 * be the cause, so this starts with an empty body and keeps each field that changes the response.
 */
async function withFewestFields(
  { shape: full, answer }: Attempt,
  send: SendBody,
): Promise<Attempt | undefined> {
  if (![400, 422].includes(answer.status)) return undefined;
  const [only, ...others] = Object.keys(fieldsOf(full));
  const outer = only !== undefined && others.length === 0 && isObject(fieldsOf(full)[only]) ? [only] : [];
  const open = new Map(Object.entries(fieldsOf(outer.length === 0 ? full : fieldsOf(full)[only ?? ""])));
  if ([...open.keys()].every((name) => REFERENCE.test(name))) return undefined;
  let requests = 0;
  const attempt = async (shape: Shape = {}) => (requests++, { shape, answer: await send(shape) });
  let now = await attempt(withField({}, outer, {}));
  for (let count = 0; count < REQUIRED_MAX && !isAccepted(now.answer); count++) {
    const before = now;
    for (const name of complaintsIn(now.answer).map(lastName))
      if (!pathsIn(now.shape).map(lastName).includes(name)) open.set(name, open.get(name) ?? guess(name));
    const rank = (name: string): number => (mentions(before.answer, name) ? 0 : 1);
    for (const name of sortedBy([...open.keys()], (each) => [rank(each)])) {
      if (requests >= REQUESTS_MAX) return undefined;
      const withValue = (field: unknown) =>
        attempt(withField(before.shape, [...outer, name], field as Shape));
      const first = await withValue(open.get(name));
      if (saidIn(first) === saidIn(before) && rank(name) > 0) continue;
      open.delete(name);
      const tried = [first];
      for (const field of ["string", "url", "email", "integer", "boolean", "date-time"])
        if (!tried.some((each) => isAccepted(each.answer))) tried.push(await withValue(field));
      // Most wrong values cause the same error and the right one causes a different error, so prefer the
      // rarest response.
      const rarity = (each: Attempt): number =>
        tried.filter((other) => saidIn(other) === saidIn(each)).length;
      const changed = tried.filter(
        (each) => each.answer.status !== 0 && each.answer.status < 500 && saidIn(each) !== saidIn(before),
      );
      const [next = before] = sortedBy(changed, (each) => [mentions(each.answer, name), rarity(each)]);
      now = tried.find((each) => isAccepted(each.answer)) ?? next;
      if (now !== before) break;
    }
    if (now === before) break;
  }
  return isAccepted(now.answer) ? now : undefined;
}
