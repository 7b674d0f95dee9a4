/**
 * Observes which request fields a program reads, and which schemas it validates them with. Every framework
 * parses bodies with `JSON.parse`, so that function is patched to return a proxy for any text that ends with
 * `MARK`.
 */
import { replaceMethod } from "../../nodejs/replacement.ts";
import { type Fields, mapFields } from "../../workloads/openapi/json.ts";
import { schemaAt } from "./schema-shape.ts";

/**
 * Appended to a JSON request body so that the patched `JSON.parse` recognizes it. It is whitespace, so the
 * body stays valid.
 */
export const MARK = " \t \t";
/**
 * The name of an extra field that holds its object's path, so that copies of the object and the parsed query
 * can be recognized.
 */
export const PROBE = "simulatedProbe";

/** Matches properties that libraries read from any object, and that are therefore not request fields. */
const NO_FIELD =
  /^[_$@]|^(?:then|length|inspect|nodeType|prototype|(?:to|as)[A-Z]\w*|is(?:Joi|Immutable|Mongoose|Sequelize|Raw)\w*)$|\W/;
/** Generated strings are at least this long, so they can be recognized without accidental matches. */
const DISTINCT_LENGTH = 8;

/** The fields that the program read and the schemas that it applied while handling one request. */
export interface Observed {
  /** The fields that the program read but the request lacked, such as `user.email`. */
  readonly reads: readonly string[];
  /**
   * The JSON Schemas that parts of the request were validated against. `prefix` is the part's path, such as
   * `user.`, or empty.
   */
  readonly schemas?: readonly { readonly prefix: string; readonly schema: Fields }[];
  /** Whether a validator received an object that could not be traced to a part of the request. */
  readonly hasUnknownInput?: boolean;
}

export interface RequestWatch {
  /** Discards the observations. Call this before each request. */
  clear(): void;
  observed(): Observed;
}

const newRequest = () => ({
  reads: new Set<string>(),
  schemas: [] as { prefix: string; schema: Fields }[],
  hasUnknownInput: false,
  /** Maps each object and string in the request body to its path. */
  prefixes: new Map<unknown, string>(),
});
let request = newRequest();

export const noteRead = (path: string): void => void request.reads.add(path);

/** Reads an own property without triggering the program's getters. */
const ownValue = (owner: unknown, name: string): unknown =>
  Object.getOwnPropertyDescriptor(Object(owner), name)?.value;

function prefixOf(value: unknown): string | undefined {
  const probe = ownValue(value, PROBE);
  return request.prefixes.get(value) ?? (typeof probe === "string" ? probe.slice(1) : undefined);
}

/**
 * Records that a validator is about to check `value`: part of the request, a wrapper around such parts, or
 * something else.
 *
 * @param convert returns the validator's JSON Schema
 */
export function noteValidation(value: unknown, convert: () => unknown): void {
  const names = typeof value === "object" && !ArrayBuffer.isView(value) ? Object.keys(value ?? {}) : [];
  function note(prefix: string | undefined, path: readonly string[]): boolean {
    if (prefix === undefined) return false;
    const schema = schemaAt(convert(), path);
    // If the program validates a copy of the body, it may have added fields that clients do not send.
    const isCopy = path.length === 0 && !request.prefixes.has(value);
    const added = isCopy ? names.filter((name) => ownValue(value, name) !== undefined) : [];
    if (schema !== undefined) request.schemas.push({ prefix, schema: withoutFields(schema, added, prefix) });
    return true;
  }
  if (note(prefixOf(value), [])) return;
  for (const name of names) note(prefixOf(ownValue(value, name)), [name]);
  request.hasUnknownInput ||= typeof value === "object" && value !== null;
}

/** Marks the fields in `names` that the request did not contain as `readOnly`. */
function withoutFields(schema: Fields, names: readonly string[], prefix: string): Fields {
  const [sent] = [...request.prefixes].find(([, each]) => each === prefix) ?? [];
  const others = names.filter((name) => name !== PROBE && ownValue(sent, name) === undefined);
  return {
    allOf: [schema, { properties: Object.fromEntries(others.map((name) => [name, { readOnly: true }])) }],
  };
}

function watched(value: unknown, prefix: string): unknown {
  const { prefixes } = request;
  if (typeof value === "string" && value.length >= DISTINCT_LENGTH && !prefix.includes(PROBE))
    prefixes.set(value, prefix);
  if (typeof value !== "object" || value === null) return value;
  const noteMissing = (name: string): void => void (NO_FIELD.test(name) || noteRead(prefix + name));
  const result = Array.isArray(value)
    ? value.map((each) => watched(each, `${prefix}0.`))
    : watchMissingFields(
        mapFields(value, (each, name) => watched(each, `${prefix}${name}.`)),
        noteMissing,
      );
  prefixes.set(result, prefix);
  return result;
}

/** Returns a proxy for `fields` that reports each read of a field that does not exist. */
export function watchMissingFields(fields: Fields, noteMissing: (name: string) => void): Fields {
  return new Proxy(fields, {
    get(target, name): unknown {
      if (typeof name === "string" && !(name in target)) noteMissing(name);
      return Reflect.get(target, name);
    },
  });
}

/** Runs `work`, during which `change` can replace each result of `JSON.parse`. */
export async function withParseHook<T>(
  change: (value: unknown, text: unknown) => unknown,
  work: () => Promise<T>,
): Promise<T> {
  const replacement = replaceMethod<typeof JSON.parse>(
    JSON,
    "parse",
    (parse) =>
      (text, reviver): unknown =>
        change(parse(text, reviver), text),
  );
  replacement.install();
  try {
    return await work();
  } finally {
    replacement.remove();
  }
}

export function withBodyReads<T>(work: (watch: RequestWatch) => Promise<T>): Promise<T> {
  const clear = (): void => void (request = newRequest());
  const observed = (): Observed => ({
    reads: [...request.reads],
    schemas: [...request.schemas],
    hasUnknownInput: request.hasUnknownInput,
  });
  return withParseHook(
    (value, text) => (String(text).endsWith(MARK) ? watched(value, "") : value),
    () => work({ clear, observed }),
  ).finally(clear);
}
