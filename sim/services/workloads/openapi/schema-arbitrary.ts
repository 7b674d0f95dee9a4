/** Converts a JSON schema to a fast-check arbitrary (a random value generator). */
import { isDeepStrictEqual } from "node:util";
import fc, { type Arbitrary } from "fast-check";
import { type Fields, fieldsOf, filterFields, isObject, listOf, mapFields, textOf } from "./json.ts";
import { numberArbitrary, numberOr, textArbitrary } from "./scalar-arbitraries.ts";
import { FREQUENCY, isMarked, partsOf, SUBTYPES } from "./schema-keywords.ts";

export interface Generation {
  /** The values that the user configured, by field name. */
  readonly values: ReadonlyMap<string, readonly unknown[]>;
  /**
   * Whether to use the schema's examples. They satisfy undocumented rules, but collide where a value must be
   * unique.
   */
  readonly usesExamples: boolean;
  readonly numbersFrom: number;
  /** How many numbers there are to choose from. Default: 100. */
  readonly numberCount?: number;
  /** Omits optional fields, unless their schema sets `x-frequency`. */
  readonly isMinimal?: boolean;
  /** The names of optional fields that are always present. */
  readonly included?: Pick<ReadonlySet<string>, "has"> | undefined;
}

/**
 * Depth limits that end recursive schemas: from `optional` on, only required fields are generated, and beyond
 * `max` only null.
 */
const DEPTH = { optional: 3, max: 10 };
const ITEMS_MAX = 100;

export function schemaArbitrary(
  given: unknown,
  name: string,
  how: Generation,
  depth = 0,
): Arbitrary<unknown> {
  const own = how.values.get(name);
  if (own !== undefined) return fc.constantFrom(...own);
  if (depth > DEPTH.max) return fc.constant(null);

  function choose(parts: readonly Fields[], decided: readonly unknown[]): Arbitrary<unknown> {
    const open = parts
      .flatMap((part) => [listOf(part["oneOf"]), listOf(part["anyOf"]), childrenOf(part)])
      .find(
        (list) =>
          list.length > 0 && !decided.includes(list) && !list.some((each) => parts.includes(each as Fields)),
      );
    if (open === undefined) return plainArbitrary(merged([...parts, ...tagsOf(parts)]), name, how, depth);
    const useful = open.filter((each) => fieldsOf(each)["type"] !== "null");
    return fc
      .nat(Math.max(0, useful.length - 1))
      .chain((index) => choose(partsOf(useful[index] ?? open[0], [...parts]), [...decided, open]));
  }
  return choose(partsOf(given), []);
}

/**
 * The subtypes of a schema with a `discriminator`. A request must use one of them, unless the mapping also
 * lists the parent.
 */
const childrenOf = (part: Fields): readonly unknown[] =>
  (part["oneOf"] ?? part["anyOf"]) ? [] : Object.values(fieldsOf(part[SUBTYPES]));

/**
 * For each `discriminator` in `parts`, builds a schema that fixes the discriminator field to the chosen
 * subtype's name.
 */
function tagsOf(parts: readonly Fields[]): Fields[] {
  return parts.flatMap((part) => {
    const field = textOf(fieldsOf(part["discriminator"])["propertyName"]);
    if (field === "") return [];
    const own = merged(parts.flatMap(({ properties }) => partsOf(fieldsOf(properties)[field])));
    const value = [...parts.filter((each) => each !== part), part]
      .flatMap((each) => Object.entries(fieldsOf(part[SUBTYPES])).filter(([, subtype]) => subtype === each))
      .map(([key]) => key)
      // The subtype's own `const` or `enum` takes precedence over its schema name.
      .find((key) => !("const" in own) && listOf(own["enum"] ?? [key]).includes(key));
    return { required: [field], properties: value === undefined ? {} : { [field]: { const: value } } };
  });
}

/**
 * Merges schemas into one that has all their constraints. The outermost schema's examples take precedence.
 */
export function merged(parts: readonly Fields[]): Fields {
  const result = new Map<string, unknown>();
  for (const [keyword, value] of parts.flatMap((part) => Object.entries(part))) {
    const isOutermost = /^(?:examples?|default)$/.test(keyword) && keyword in fieldsOf(parts[0]);
    if (!result.has(keyword)) result.set(keyword, value);
    else if (!isOutermost) result.set(keyword, both(keyword, result.get(keyword), value));
  }
  result.delete("allOf");
  return Object.fromEntries(result);
}

function both(keyword: string, a: unknown, b: unknown): unknown {
  if (typeof a === "number" && typeof b === "number") {
    if (keyword === "multipleOf") return b % a === 0 ? b : a % b === 0 ? a : a * b;
    return /min/i.test(keyword) ? Math.max(a, b) : /max/i.test(keyword) ? Math.min(a, b) : b;
  }
  if (keyword === "required") return [...listOf(a), ...listOf(b)];
  if (keyword === "items" && isObject(a) && isObject(b)) return { allOf: [a, b] };
  if (keyword === "properties") {
    const earlier = fieldsOf(a);
    const later = mapFields(b, (each, name) =>
      Object.hasOwn(earlier, name) ? { allOf: [earlier[name], each] } : each,
    );
    return { ...earlier, ...later };
  }
  if (keyword !== "enum" && keyword !== "type") return b;
  const [these, those] = [[a].flat(), [b].flat()];
  const common = those.filter((each) => these.some((other) => isDeepStrictEqual(each, other)));
  // The only distinct types that overlap are `number` and `integer`, in which case `integer` wins.
  return common.length > 0 ? common : keyword === "type" && these.includes("integer") ? a : b;
}

/** Removes `readOnly` fields from an example, which has them if requests and responses share the schema. */
export function withoutReadOnly(example: unknown, schema: unknown): unknown {
  const { properties, items } = merged(partsOf(schema));
  if (Array.isArray(example)) return example.map((each) => withoutReadOnly(each, items));
  if (!isObject(example)) return example;
  const sent = filterFields(example, (_, name) => !isMarked(fieldsOf(properties)[name], "readOnly"));
  return mapFields(sent, (each, name) => withoutReadOnly(each, fieldsOf(properties)[name]));
}

function plainArbitrary(schema: Fields, name: string, how: Generation, depth: number): Arbitrary<unknown> {
  if ("const" in schema) return fc.constant(schema["const"]);
  const allowed = listOf(schema["enum"]).filter((each) => each !== null);
  if (allowed.length > 0) return fc.constantFrom(...allowed);
  const example = schema["example"] ?? listOf(schema["examples"])[0] ?? schema["default"] ?? null;
  const type = typeOf(schema, depth);
  const exampleType = Array.isArray(example) ? "array" : typeof example;
  if (how.usesExamples && example !== null && (schema["type"] === undefined || exampleType === type))
    return fc.constant(withoutReadOnly(example, schema));
  if (type === "object") return objectArbitrary(schema, how, depth);
  if (type === "array") return arrayArbitrary(schema, name, how, depth);
  if (type === "number") return numberArbitrary(schema, how.numbersFrom, how.numberCount);
  if (type === "boolean") return fc.boolean();
  return type === "null" ? fc.constant(null) : textArbitrary(schema, name);
}

function typeOf({ type, properties, items }: Fields, depth: number): unknown {
  if (type !== undefined) {
    const first = [type].flat().find((each) => each !== "null") ?? "null";
    return first === "integer" ? "number" : first;
  }
  if (items !== undefined) return "array";
  return depth === 0 || Object.keys(fieldsOf(properties)).length > 0 ? "object" : "string";
}

function objectArbitrary(schema: Fields, how: Generation, depth: number): Arbitrary<unknown> {
  const required = listOf(schema["required"]).map(String);
  const properties = {
    ...Object.fromEntries(required.map((name) => [name, schema["additionalProperties"]])),
    ...fieldsOf(schema["properties"]),
  };
  const names = Object.keys(properties).filter(
    (name) => fieldsOf(schema["properties"])[name] !== false && !isMarked(properties[name], "readOnly"),
  );
  const needed = new Set(required);
  for (const name of names) if (needed.size < numberOr(schema["minProperties"], 0)) needed.add(name);
  for (const name of names) if (depth < DEPTH.optional && how.included?.has(name) === true) needed.add(name);
  // Send optional fields more often if a small schema has no `required` list, because many descriptions just
  // omit it.
  const usual = required.length === 0 && names.length <= 8 ? 9 : 5;
  const weightOf = (name: string): number =>
    numberOr(fieldsOf(properties[name])[FREQUENCY], how.isMinimal ? 0 : usual);
  return recordOf(
    names
      .filter((name) => needed.has(name) || (depth < DEPTH.optional && weightOf(name) > 0))
      .map((name) => {
        // Build the generator lazily, because mutually recursive schemas would otherwise expand
        // exponentially.
        const value = fc.constant(null).chain(() => schemaArbitrary(properties[name], name, how, depth + 1));
        return [name, needed.has(name) ? value : sometimes(value, weightOf(name))];
      }),
  );
}

function arrayArbitrary(schema: Fields, name: string, how: Generation, depth: number): Arbitrary<unknown> {
  const item = (each: unknown): Arbitrary<unknown> => schemaArbitrary(each, name, how, depth + 1);
  const tuple = listOf(schema["prefixItems"] ?? schema["items"]);
  if (tuple.length > 0) return fc.tuple(...tuple.map(item));
  const most = Math.min(numberOr(schema["maxItems"], 3), depth <= DEPTH.optional ? 3 : 0);
  const minLength = Math.ceil(
    Math.min(ITEMS_MAX, Math.max(0, numberOr(schema["minItems"], 0), Math.min(1, most))),
  );
  return fc
    .array(item(schema["items"]), { minLength, maxLength: Math.max(minLength, Math.floor(most)) })
    .map((items) =>
      schema["uniqueItems"] === true
        ? [...new Map(items.map((each) => [JSON.stringify(each), each])).values()]
        : items,
    );
}

/**
 * Generates the value in `weight` out of 10 cases, and otherwise undefined. Shrinking tries undefined first.
 */
export function sometimes(arbitrary: Arbitrary<unknown>, weight: number): Arbitrary<unknown> {
  return fc.oneof(
    { withCrossShrink: true },
    { arbitrary: fc.constant(undefined), weight: 10 - weight },
    { arbitrary, weight },
  );
}

/** Generates an object from its fields' generators, omitting the fields that are undefined. */
export function recordOf(fields: readonly (readonly [string, Arbitrary<unknown>])[]): Arbitrary<Fields> {
  return fc
    .tuple(...fields.map(([name, arbitrary]) => arbitrary.map((value) => [name, value] as const)))
    .map((entries) => Object.fromEntries(entries.filter(([, value]) => value !== undefined)));
}
