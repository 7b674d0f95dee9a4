/** Converts a JSON Schema to a shape, the short notation for request bodies that `routes()` uses. */
import fc from "fast-check";
import { tryOr } from "../../../engine/kernel/try-or.ts";
import {
  type Fields,
  fieldsOf,
  filterFields,
  isObject,
  listOf,
  mapFields,
} from "../../workloads/openapi/json.ts";
import { numberOr, textArbitrary } from "../../workloads/openapi/scalar-arbitraries.ts";
import { merged } from "../../workloads/openapi/schema-arbitrary.ts";
import { applicable, isMarked, partsOf } from "../../workloads/openapi/schema-keywords.ts";
import { FORMATS, schemaOf, type Shape } from "../../workloads/route-table.ts";

export const PASSWORD = "Simulated-1!";
/**
 * Optional fields are omitted beyond depth `optional`, and all fields beyond `max`. This cuts off recursive
 * schemas.
 */
const DEPTH = { optional: 3, max: 8 };
/** Generated strings are shorter than this, so a higher `maxLength` can be omitted. */
const LENGTH_MAX = 99;
/**
 * The total number of optional fields and union alternatives to keep for one body, so that the machine file
 * stays readable.
 */
const FIELD_BUDGET = 1000;
const ALTERNATIVES_MAX = 8;

/**
 * Returns the schema of the field at a path, or undefined if there is none. The path segment `0` selects an
 * array's items.
 */
export function schemaAt(schema: unknown, [name, ...rest]: readonly string[]): Fields | undefined {
  if (name === undefined) return isObject(schema) ? schema : undefined;
  return applicable([schema])
    .map(({ properties, items }) => schemaAt(name === "0" ? items : fieldsOf(properties)[name], rest))
    .find((each) => each !== undefined);
}

export function shapeOf(given: unknown, name = "", depth = 0, budget = FIELD_BUDGET): Shape {
  const { anyOf, oneOf, ...schema } = merged(partsOf(given));
  if (depth > DEPTH.max) return {};
  const alternatives = listOf(anyOf ?? oneOf).filter((each) => fieldsOf(each)["type"] !== "null");
  if (alternatives.length > 0) {
    const members = alternatives.map((each) => merged(partsOf(each)));
    if (members.every((each) => "const" in each)) return choiceOf(members.map((each) => each["const"]));
    const shapes = alternatives
      .slice(0, depth < DEPTH.optional && budget >= alternatives.length ? ALTERNATIVES_MAX : 1)
      .map((each) => shapeOf({ allOf: [schema, each] }, name, depth, budget / alternatives.length));
    const distinct = [...new Map(shapes.map((each) => [JSON.stringify(each), each])).values()];
    return distinct.length === 1 ? (distinct[0] as Shape) : { $anyOf: distinct };
  }
  const choices =
    "const" in schema ? [schema["const"]] : listOf(schema["enum"]).filter((each) => each !== null);
  if (choices.length > 0) return choiceOf(choices);
  const isObjectLike = depth === 0 || Object.keys(fieldsOf(schema["properties"])).length > 0;
  const type =
    [schema["type"]].flat().find((each) => each !== "null") ?? (isObjectLike ? "object" : "string");
  if (type === "object") return objectShape(schema, depth, budget);
  if (type === "array") return listShape(schema, name, depth, budget);
  if (type === "number" || type === "integer") return numberShape(schema, type);
  return type === "boolean" ? type : textShape(schema, name);
}

/**
 * Returns the shorthand `plain` if it means the same as `schema`. It may not: the string `email` denotes a
 * format, not a literal.
 */
function orSchema(plain: Shape, schema: Fields): Shape {
  const written = JSON.stringify(schema);
  return JSON.stringify(schemaOf(plain)) === written ? plain : { $schema: JSON.parse(written) as Shape };
}

function choiceOf(values: readonly unknown[]): Shape {
  const [first] = values;
  if (values.length === 1 && typeof first !== "string") return orSchema(first as Shape, { const: first });
  return orSchema(values.join("|"), { enum: values });
}

function objectShape({ properties, required }: Fields, depth: number, budget: number): Shape {
  const needed = listOf(required).map(String);
  const all = { ...Object.fromEntries(needed.map((name) => [name, {}])), ...fieldsOf(properties) };
  const count = Object.keys(all).length;
  const shapesOf = (isNeeded: boolean): Record<string, Shape> =>
    mapFields(
      filterFields(
        all,
        (each, name) => needed.includes(name) === isNeeded && each !== false && !isMarked(each, "readOnly"),
      ),
      (each, name) => shapeOf(each, name, depth + 1, budget / count),
    );
  const $optional = depth < DEPTH.optional && budget >= count ? shapesOf(false) : {};
  return { ...shapesOf(true), ...(Object.keys($optional).length > 0 && { $optional }) };
}

/** Uses the `[item]` shorthand, which generates one to three items, if the schema allows those lengths. */
function listShape(
  { prefixItems, items, minItems, maxItems, uniqueItems }: Fields,
  name: string,
  depth: number,
  budget: number,
): Shape {
  const item = (each: unknown): Shape => shapeOf(each, name, depth + 1, budget);
  const tuple = listOf(prefixItems ?? items).map((each) => schemaOf(item(each)));
  if (tuple.length > 0) return orSchema([], { type: "array", prefixItems: tuple });
  if (depth > DEPTH.optional && numberOr(minItems, 0) === 0) return [];
  if (numberOr(minItems, 0) <= 1 && numberOr(maxItems, 3) >= 3 && uniqueItems !== true) return [item(items)];
  return orSchema([], { type: "array", items: schemaOf(item(items)), minItems, maxItems, uniqueItems });
}

function numberShape(schema: Fields, type: string): Shape {
  const bound = (name: string): number | undefined =>
    typeof schema[name] === "number" && Math.abs(schema[name]) < Number.MAX_SAFE_INTEGER
      ? schema[name]
      : undefined;
  const [minimum, maximum, exclusiveMinimum, exclusiveMaximum, multipleOf] = [
    "minimum",
    "maximum",
    "exclusiveMinimum",
    "exclusiveMaximum",
    "multipleOf",
  ].map(bound);
  const low = Math.max(Math.ceil(minimum ?? -Infinity), Math.floor(exclusiveMinimum ?? -Infinity) + 1);
  const high = Math.min(Math.floor(maximum ?? Infinity), Math.ceil(exclusiveMaximum ?? Infinity) - 1);
  if (!Number.isInteger(1 / (multipleOf ?? 1)) || (type === "number" && high - low <= 1))
    return orSchema([], { type, minimum, maximum, exclusiveMinimum, exclusiveMaximum, multipleOf });
  const range = [low, high].map((each) => (Number.isFinite(each) ? each : "")).join("..");
  return range === ".." ? "integer" : `integer(${range})`;
}

function textShape({ format: given, pattern, minLength, maxLength }: Fields, name: string): Shape {
  const format = given === "uri" ? "url" : given;
  const [min, max] = [numberOr(minLength, 0), numberOr(maxLength, Infinity)];
  const fits = (text: string): boolean =>
    text.length >= min && text.length <= max && (typeof pattern !== "string" || matches(pattern, text));
  // Use a constant, so that a password and its confirmation field match.
  if (/password/i.test(name) && format === undefined && fits(PASSWORD)) return PASSWORD;
  if (typeof format === "string" && FORMATS.includes(format))
    if (fc.sample(textArbitrary({ format }, ""), { seed: 1, numRuns: 3 }).every(fits)) return format;
  const range = `${min > 1 ? min : ""}..${max <= LENGTH_MAX ? max : ""}`;
  if (format !== undefined || (typeof pattern === "string" && range !== ".."))
    return orSchema([], { type: "string", format, pattern, minLength, maxLength });
  if (typeof pattern === "string") return `string(/${pattern}/)`;
  return range === ".." ? "string" : `string(${range})`;
}

function matches(pattern: string, text: string): boolean {
  return tryOr(() => new RegExp(pattern, pattern.includes("\\p{") ? "u" : "").test(text), true);
}
