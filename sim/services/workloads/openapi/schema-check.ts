/** Validates a value against a schema of OpenAPI 3.0 or 3.1. Where tools disagree about a keyword, the value passes. */
import { type Schema, validate } from "@cfworker/json-schema";
import { type Fields, fieldsOf, isObject, listOf, mapFields } from "./json.ts";
import { JSON_TYPE, type Route } from "./routes.ts";

const TYPES: ReadonlySet<unknown> = new Set([
  "null",
  "boolean",
  "integer",
  "number",
  "string",
  "array",
  "object",
]);
const LIMITS = /^(?:(?:min|max)(?:imum|Length|Items|Properties)|exclusiveM..imum)$/;

/** Undefined if the description has no JSON schema for this status. */
export function responseSchema({ responses }: Route, status: number): unknown {
  // Beside a documented success, `default` describes errors. Alone, it describes success.
  const isDefault = status >= 400 === Object.keys(responses).some((each) => each.startsWith("2"));
  const response =
    responses[status] ?? responses[`${Math.floor(status / 100)}XX`] ?? (isDefault && responses["default"]);
  const schemas = Object.entries(fieldsOf(fieldsOf(response)["content"]))
    .filter(([type]) => JSON_TYPE.test(type))
    .map(([, media]) => fieldsOf(media)["schema"]);
  return schemas.length > 1 ? { anyOf: schemas } : schemas[0];
}

export function createSchemaCheck(): (schema: unknown, value: unknown) => string | undefined {
  const converted = new WeakMap<Fields, Schema>();

  function nested(schema: unknown): Schema | boolean {
    if (!isObject(schema)) return schema !== false;
    const known = converted.get(schema);
    if (known !== undefined) return known;
    const result = {};
    converted.set(schema, result);
    return Object.assign(result, convert(schema, []));
  }

  function isWriteOnly(schema: unknown, name: unknown, seen: readonly unknown[] = []): boolean {
    const { properties, allOf } = fieldsOf(schema);
    if (fieldsOf(fieldsOf(properties)[String(name)])["writeOnly"] === true) return true;
    return !seen.includes(schema) && listOf(allOf).some((each) => isWriteOnly(each, name, [...seen, schema]));
  }

  /** @param outer the schemas that apply to the same value. With a discriminator, parent and child refer to each other. */
  function convert(schema: unknown, outer: readonly unknown[]): Fields {
    if (!isObject(schema) || outer.includes(schema)) return {};
    const { type, pattern, items, prefixItems, additionalProperties, patternProperties } = schema;
    const all = [...outer, schema];
    const parts = (keyword: string): Fields[] => listOf(schema[keyword]).map((each) => convert(each, all));
    const choices = [parts("anyOf"), parts("oneOf")].flatMap((anyOf) => (anyOf.length > 0 ? { anyOf } : []));
    const result = {
      ...Object.fromEntries(
        Object.entries(schema).filter(([name, value]) => LIMITS.test(name) && typeof value === "number"),
      ),
      ...(schema["exclusiveMinimum"] === true && { exclusiveMinimum: schema["minimum"] }),
      ...(schema["exclusiveMaximum"] === true && { exclusiveMaximum: schema["maximum"] }),
      ...([type].flat().every((each) => TYPES.has(each)) && { type }),
      ...(listOf(schema["enum"]).length > 0 && { enum: schema["enum"] }),
      ...(isPattern(pattern) && { pattern }),
      ...(Array.isArray(prefixItems) && { prefixItems: prefixItems.map(nested) }),
      ...(patternProperties === undefined && { additionalProperties: nested(additionalProperties) }),
      const: schema["const"],
      uniqueItems: schema["uniqueItems"],
      items: nested(items),
      properties: mapFields(schema["properties"], nested),
      required: listOf(schema["required"]).filter((name) => !all.some((each) => isWriteOnly(each, name))),
      allOf: [...parts("allOf"), ...choices],
    };
    return schema["nullable"] === true ? { if: { type: "null" }, else: result } : result;
  }

  return (schema, value) => {
    const { errors } = validate(value, nested(schema), "2020-12", {});
    const error =
      errors.find(({ keyword }) => !/^(?:properties|items|prefixItems|allOf|if)$/.test(keyword)) ?? errors[0];
    return error && `body${decodeURI(error.instanceLocation.slice(1))}: ${error.error}`;
  };
}

function isPattern(pattern: unknown): boolean {
  try {
    return typeof pattern === "string" && new RegExp(pattern, "u").unicode;
  } catch {
    return false;
  }
}
