/**
 * Classifies the keywords of JSON Schema (drafts 4 and 2020-12) and OpenAPI: which contain schemas, and which
 * can be checked.
 */
import { reachableFrom } from "../../../engine/kernel/collections.ts";
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { type Fields, fieldsOf, isObject, listOf, mapFields } from "./json.ts";

const setOf = (words: string): ReadonlySet<string> => new Set(words.split(/\s+/));

/** The keywords whose value is a schema or a list of schemas. */
export const SUBSCHEMAS =
  setOf(`allOf anyOf oneOf not if then else items prefixItems additionalItems unevaluatedItems
  contains additionalProperties unevaluatedProperties propertyNames`);
/** The keywords whose value maps names to schemas. */
export const SUBSCHEMA_MAPS = setOf("properties patternProperties dependentSchemas dependencies");

/**
 * An internal keyword that maps each `discriminator` value to its schema. It is added when references are
 * resolved.
 */
export const SUBTYPES = "x-subtypes";

/** An internal keyword that says in how many out of 10 requests an optional field is sent. */
export const FREQUENCY = "x-frequency";

const TYPES: ReadonlySet<unknown> = setOf("null boolean integer number string array object");
const isSchema = (value: unknown): boolean => isObject(value) || typeof value === "boolean";
const areSchemas = (value: unknown): boolean => listOf(value).length > 0 && listOf(value).every(isSchema);
const areNames = (value: unknown): boolean =>
  Array.isArray(value) && value.every((each) => typeof each === "string");
const hasFields = (value: unknown, test: (field: unknown, name: string) => boolean): boolean =>
  isObject(value) && Object.entries(value).every(([name, field]) => test(field, name));

/** For each validation keyword, a test of whether its value is well-formed enough to be checked. */
const RULES: readonly (readonly [RegExp, (value: unknown) => boolean])[] = [
  [/^type$/, (value) => [value].flat().every((each) => TYPES.has(each))],
  [/^const$/, () => true],
  [/^enum$/, Array.isArray],
  [/^required$/, areNames],
  [/^uniqueItems$/, (value) => typeof value === "boolean"],
  [/^pattern$/, (value) => typeof value === "string" && patternOf(value) !== undefined],
  [/^multipleOf$/, (value) => typeof value === "number" && value > 0],
  [/^(?:min|max)(?:imum|Length|Items|Properties|Contains)$/, (value) => typeof value === "number"],
  [/^exclusiveM(?:in|ax)imum$/, (value) => typeof value === "number" || typeof value === "boolean"],
  [/^(?:allOf|anyOf|oneOf|prefixItems)$/, areSchemas],
  [/^items$/, (value) => [value].flat().every(isSchema)],
  [/^(?:not|if|then|else|contains|propertyNames|(?:additional|unevaluated)(?:Items|Properties))$/, isSchema],
  [/^(?:properties|dependentSchemas|dependencies)$/, isObject],
  [/^patternProperties$/, (value) => hasFields(value, (_, name) => patternOf(name) !== undefined)],
  [/^dependentRequired$/, (value) => hasFields(value, areNames)],
  // These keywords are never checked: JSON Schema treats them as annotations, and tools disagree about them.
  [/^(?:format|contentEncoding|contentMediaType|contentSchema|discriminator)$/, () => false],
  // Any remaining reference could not be resolved, so it cannot be checked.
  [/^\$(?:ref|dynamicRef|recursiveRef)$/, () => false],
];

const ruleOf = (keyword: string) => RULES.find(([name]) => name.test(keyword))?.[1];
export const isAssertion = (keyword: string): boolean => ruleOf(keyword) !== undefined;

/**
 * Rewrites a pattern for the regex flag `u`, which rejects `\_` and `[\w-.]`. Returns undefined if it is not
 * valid in JavaScript.
 */
export function patternOf(written: string): string | undefined {
  const escaped = (sign: string): string => `\\x${sign.codePointAt(0)?.toString(16)}`;
  const source = written.replaceAll(/\\(?:([ -/:-@[-`{-~])|([dsw])-)/gi, (_, sign?: string, set?: string) =>
    sign === undefined ? `\\${set}${escaped("-")}` : escaped(sign),
  );
  return tryOr(() => new RegExp(source, "u").source, undefined);
}

/** Whether the schema declares a custom dialect, in which any keyword may have a different meaning. */
const hasOwnDialect = ({ $schema }: Fields): boolean =>
  typeof $schema === "string" && !/^https?:\/\/(?:json-schema|spec\.openapis)\.org\//.test($schema);

const unreadable = (schema: Fields): string[] =>
  hasOwnDialect(schema)
    ? ["$schema", ...Object.keys(schema).filter(isAssertion)]
    : Object.keys(schema).filter((keyword) => ruleOf(keyword)?.(schema[keyword]) === false);

function subschemasOf(schema: Fields): Fields[] {
  const inside = ([keyword, value]: [string, unknown]): unknown[] => {
    if (SUBSCHEMAS.has(keyword)) return [value].flat();
    return SUBSCHEMA_MAPS.has(keyword) ? Object.values(fieldsOf(value)) : [];
  };
  return Object.entries(schema).flatMap(inside).filter(isObject);
}

const exact = new WeakSet<Fields>();

/** Whether every keyword in these schemas can be checked, so that a value that passes is certainly valid. */
function isExact(schemas: unknown): boolean {
  const reached = new Set([schemas].flat().filter(isObject));
  for (const schema of reached) {
    if (exact.has(schema)) continue;
    if (unreadable(schema).length > 0) return false;
    for (const each of subschemasOf(schema)) reached.add(each);
  }
  for (const schema of reached) exact.add(schema);
  return true;
}

const skipped = new WeakMap<Fields, readonly string[]>();

/**
 * The schema's keywords that are not checked. A partly checked subschema accepts too many values, so under
 * `not` it would reject valid ones. Keywords that depend on a partly checked subschema are therefore skipped
 * too.
 */
export function skippedKeywords(schema: Fields): readonly string[] {
  const known = skipped.get(schema);
  if (known !== undefined) return known;
  const own = unreadable(schema);
  const hidesFields = (part: Fields): boolean =>
    !isExact(part["if"]) || unreadable(part).some((keyword) => /^\$|properties|items|Of$/i.test(keyword));
  const dependents: Readonly<Record<string, () => boolean>> = {
    not: () => !isExact(schema["not"]),
    if: () => !isExact(schema["if"]),
    // Skip `oneOf` if there is a discriminator, because the alternatives often differ only in that unchecked
    // field.
    oneOf: () => own.includes("discriminator") || !isExact(schema["oneOf"]),
    maxContains: () => !isExact(schema["contains"]),
    items: () => own.includes("prefixItems"),
    additionalProperties: () => own.includes("patternProperties") || own.includes("properties"),
    unevaluatedItems: () => applicable([schema]).some(hidesFields),
    unevaluatedProperties: () => applicable([schema]).some(hidesFields),
  };
  const others = Object.entries(dependents).filter(([keyword, test]) => keyword in schema && test());
  const all = [...own, ...others.map(([keyword]) => keyword)];
  skipped.set(schema, all);
  return all;
}

/** Lists the unchecked keywords in these schemas and their subschemas, for a note to the user. */
export function uncheckedKeywords(schemas: readonly unknown[]): string[] {
  const found = new Set<string>();
  for (const schema of reachableFrom(schemas.filter(isObject), subschemasOf)) {
    for (const keyword of hasOwnDialect(schema) ? ["$schema"] : skippedKeywords(schema)) {
      const showsValue = /^(?:type|required|pattern|\$.*)$/.test(keyword);
      const value = showsValue ? `: ${JSON.stringify(schema[keyword])}` : "";
      const addition = keyword === "oneOf" ? " (counts as anyOf)" : value;
      // Unresolved references are reported in a separate note.
      if (keyword !== "$ref") found.add(keyword + addition);
    }
  }
  return [...found].sort((a, b) => a.length - b.length);
}

/** The schema and all schemas that its `allOf` includes, recursively. */
export function partsOf(schema: unknown, parts: Fields[] = []): Fields[] {
  if (!isObject(schema) || parts.includes(schema)) return parts;
  parts.push(schema);
  for (const each of listOf(schema["allOf"])) partsOf(each, parts);
  return parts;
}

/**
 * All schemas that may apply to the same value as `schemas`. If `schemas` contains one alternative, its
 * siblings are excluded.
 */
export function applicable(schemas: readonly unknown[]): Fields[] {
  return reachableFrom(schemas.filter(isObject), (schema) => {
    const { allOf, anyOf, oneOf, dependentSchemas } = schema;
    const open = [listOf(anyOf), listOf(oneOf), [schema["then"], schema["else"]].filter(isObject)].filter(
      (alternatives) => !alternatives.some((each) => schemas.includes(each)),
    );
    return [listOf(allOf), Object.values(fieldsOf(dependentSchemas)), ...open].flat().filter(isObject);
  });
}

/**
 * Whether the schema is `readOnly` or `writeOnly`: through any `allOf` part, or through all of its non-null
 * alternatives.
 */
export function isMarked(
  schema: unknown,
  mark: "readOnly" | "writeOnly",
  outer: readonly unknown[] = [],
): boolean {
  const haveMark = (alternatives: unknown): boolean => {
    const others = listOf(alternatives).filter((each) => fieldsOf(each)["type"] !== "null");
    return others.length > 0 && others.every((each) => isMarked(each, mark, [...outer, schema]));
  };
  return (
    !outer.includes(schema) &&
    partsOf(schema).some((part) => part[mark] === true || haveMark(part["anyOf"]) || haveMark(part["oneOf"]))
  );
}

/**
 * Maps each primitive inside a value. `change` also receives the schemas that may apply to the primitive, and
 * its path.
 */
export function mapLeaves(
  value: unknown,
  schema: unknown,
  change: (leaf: unknown, schemas: readonly Fields[], names: readonly string[]) => unknown,
  names: readonly string[] = [],
): unknown {
  const schemas = applicable([schema]);
  const below = (each: unknown, name: string, inner: (part: Fields) => unknown): unknown =>
    mapLeaves(each, { allOf: schemas.map(inner) }, change, [...names, name]);
  if (Array.isArray(value))
    return value.map((each, at) =>
      below(each, String(at), ({ prefixItems, items }) => listOf(prefixItems)[at] ?? items),
    );
  if (!isObject(value)) return change(value, schemas, names);
  return mapFields(value, (each, name) => below(each, name, ({ properties }) => fieldsOf(properties)[name]));
}
