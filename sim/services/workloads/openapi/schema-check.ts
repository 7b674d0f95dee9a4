/**
 * Validates a response against its OpenAPI 3.0 or 3.1 schema, by translating the schema to JSON Schema
 * 2020-12.
 */
import { type Schema, validate } from "@cfworker/json-schema";
import { type Fields, fieldsOf, filterFields, isObject, listOf, mapFields, textOf } from "./json.ts";
import { JSON_TYPE, type Route } from "./routes.ts";
import {
  applicable,
  isAssertion,
  isMarked,
  patternOf,
  skippedKeywords,
  SUBSCHEMAS,
} from "./schema-keywords.ts";
import { memoized } from "../../../engine/kernel/collections.ts";

const jsonSchemas = (response: unknown): unknown[] =>
  Object.entries(fieldsOf(fieldsOf(response)["content"]))
    .filter(([type]) => JSON_TYPE.test(type))
    .map(([, media]) => fieldsOf(media)["schema"]);

/** The route's JSON response schemas, except those for 5xx statuses, which are not checked. */
export const responseSchemas = ({ responses }: Route): unknown[] =>
  Object.entries(responses).flatMap(([status, response]) =>
    status.startsWith("5") ? [] : jsonSchemas(response),
  );

/** The route's JSON schema for this status, or undefined if the description has none. */
export function responseSchema({ responses }: Route, status: number): unknown {
  // If a 2xx response is documented, `default` describes errors. Otherwise it describes success.
  const isDefault = status >= 400 === Object.keys(responses).some((each) => each.startsWith("2"));
  const schemas = jsonSchemas(
    responses[status] ?? responses[`${Math.floor(status / 100)}XX`] ?? (isDefault && responses["default"]),
  );
  return schemas.length > 1 ? { anyOf: schemas.map((each) => each ?? true) } : schemas[0];
}

interface SchemaContext {
  /**
   * The enclosing schemas for the same value, used to detect cycles such as between a discriminator's parent
   * and child.
   */
  readonly outer: readonly unknown[];
  /** Other schemas that apply to the same value, from other parts of the enclosing schema. */
  readonly peers: readonly unknown[];
  /**
   * True inside `if`, `not` or `oneOf`, where `required` tests for a field's presence even if the field is
   * `writeOnly`.
   */
  readonly isCondition: boolean;
}

/**
 * Translates a schema only when the validator first reaches it, because recursive schemas would expand
 * forever.
 */
function lazily(schema: unknown, context: SchemaContext): Schema | boolean {
  if (!isObject(schema) || context.outer.includes(schema)) return schema !== false;
  let parts: Schema[] | undefined;
  return {
    get allOf() {
      return (parts ??= [translate(schema, context)]);
    },
  };
}

function translate(schema: Fields, context: SchemaContext): Schema {
  const skipped = skippedKeywords(schema);
  const own = filterFields(schema, (_, keyword) => isAssertion(keyword) && !skipped.includes(keyword));
  const outer = [...context.outer, schema];
  const around = context.isCondition ? [] : applicable([...outer, ...context.peers]);
  const declarations = (name: string): unknown[] =>
    around.map(({ properties }) => fieldsOf(properties)[name]);
  const sent = (names: unknown): unknown[] =>
    listOf(names).filter((name) => !isMarked({ allOf: declarations(String(name)) }, "writeOnly"));
  const here = (each: unknown) => lazily(each, { ...context, outer });
  const condition = (each: unknown) => lazily(each, { ...context, outer, isCondition: true });
  const below = (each: unknown, peers: readonly unknown[]) => lazily(each, { ...context, outer: [], peers });

  function valueOf(value: unknown, keyword: string): unknown {
    const each = (change: (item: unknown) => unknown): unknown =>
      Array.isArray(value) ? value.map(change) : change(value);
    switch (keyword) {
      case "allOf":
      case "anyOf":
      case "then":
      case "else":
        return each(here);
      case "oneOf":
      case "not":
      case "if":
        return each(condition);
      case "required":
        return sent(value);
      case "dependencies":
      case "dependentRequired":
      case "dependentSchemas":
        return mapFields(value, (field) => (Array.isArray(field) ? sent(field) : here(field)));
      case "properties":
        return mapFields(value, (field, name) => below(field, declarations(name)));
      case "patternProperties":
        return Object.fromEntries(
          Object.entries(fieldsOf(value)).map(([name, field]) => [patternOf(name), below(field, [])]),
        );
      case "pattern":
        return patternOf(textOf(value));
      case "exclusiveMinimum":
      case "exclusiveMaximum":
        if (value === true) return own[keyword === "exclusiveMinimum" ? "minimum" : "maximum"];
        return typeof value === "number" ? value : undefined;
      default: {
        if (!SUBSCHEMAS.has(keyword)) return value;
        const peers = around.map((part) => part[keyword]);
        return each((item) => below(item, peers));
      }
    }
  }

  const { oneOf, allOf, ...result } = mapFields(own, valueOf);
  const alternatives = { anyOf: listOf(skipped.includes("$schema") ? [] : schema["oneOf"]).map(here) };
  // Enforce `oneOf` only if an alternative matches with all its required fields, since `writeOnly` ones may
  // be absent.
  const exactlyOne = context.isCondition
    ? { oneOf }
    : { if: { anyOf: oneOf }, then: { oneOf }, else: alternatives };
  const choice = oneOf === undefined ? alternatives : exactlyOne;
  const whole = { ...result, allOf: [...listOf(allOf), ...(alternatives.anyOf.length > 0 ? [choice] : [])] };
  return (schema["nullable"] === true ? { if: { type: "null" }, else: whole } : whole) as Schema;
}

/** Keywords whose errors only wrap a more specific error, which the validator lists later. */
const WRAPPERS = /^(?:properties|patternProperties|items|prefixItems|allOf|if|dependentSchemas)$/;

export function createSchemaCheck(): (schema: unknown, value: unknown) => string | undefined {
  const translated = new WeakMap<object, Schema | boolean>();
  return (schema, value) => {
    const context = { outer: [], peers: [], isCondition: false };
    const root = memoized(translated, fieldsOf(schema), () => lazily(schema, context));
    const { errors } = validate(value, root, "2020-12", {});
    const error = errors.find(({ keyword }) => !WRAPPERS.test(keyword)) ?? errors[0];
    return error && `body${decodeURI(error.instanceLocation.slice(1))}: ${error.error}`;
  };
}
