/** Validates a response against its schema of OpenAPI 3.0 or 3.1, by translating that into JSON Schema 2020-12. */
import { type Schema, validate } from "@cfworker/json-schema";
import { type Fields, fieldsOf, isObject, listOf, mapFields, textOf } from "./json.ts";
import { JSON_TYPE, type Route } from "./routes.ts";
import {
  applicable,
  isAssertion,
  isMarked,
  patternOf,
  skippedKeywords,
  SUBSCHEMAS,
} from "./schema-keywords.ts";

const jsonSchemas = (response: unknown): unknown[] =>
  Object.entries(fieldsOf(fieldsOf(response)["content"]))
    .filter(([type]) => JSON_TYPE.test(type))
    .map(([, media]) => fieldsOf(media)["schema"]);

/** Those of all statuses that are checked. */
export const responseSchemas = ({ responses }: Route): unknown[] =>
  Object.entries(responses).flatMap(([status, response]) =>
    status.startsWith("5") ? [] : jsonSchemas(response),
  );

/** Undefined if the description has no JSON schema for this status. */
export function responseSchema({ responses }: Route, status: number): unknown {
  // Beside a documented success, `default` describes errors. Alone, it describes success.
  const isDefault = status >= 400 === Object.keys(responses).some((each) => each.startsWith("2"));
  const schemas = jsonSchemas(
    responses[status] ?? responses[`${Math.floor(status / 100)}XX`] ?? (isDefault && responses["default"]),
  );
  return schemas.length > 1 ? { anyOf: schemas.map((each) => each ?? true) } : schemas[0];
}

interface Context {
  /** The schemas that have led here, for the same value. With a discriminator, parent and child refer to each other. */
  readonly outer: readonly unknown[];
  /** Other schemas for the same value, from other parts of the enclosing schema. */
  readonly peers: readonly unknown[];
  /** In a condition, `required` asks whether a field is there, also of one that is `writeOnly`. */
  readonly isCondition: boolean;
}

/** Translated when the validator first reaches it: schemas that refer to each other have no end. */
function lazily(schema: unknown, context: Context): Schema | boolean {
  if (!isObject(schema) || context.outer.includes(schema)) return schema !== false;
  let parts: Schema[] | undefined;
  return {
    get allOf() {
      return (parts ??= [translate(schema, context)]);
    },
  };
}

function translate(schema: Fields, context: Context): Schema {
  const skipped = skippedKeywords(schema);
  const own = Object.fromEntries(
    Object.entries(schema).filter(([keyword]) => isAssertion(keyword) && !skipped.includes(keyword)),
  );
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
        return typeof value === "number" ? value : value === true ? own["minimum"] : undefined;
      case "exclusiveMaximum":
        return typeof value === "number" ? value : value === true ? own["maximum"] : undefined;
      default:
        return SUBSCHEMAS.has(keyword)
          ? each((item) =>
              below(
                item,
                around.map((part) => part[keyword]),
              ),
            )
          : value;
    }
  }

  const { oneOf, allOf, ...result } = mapFields(own, valueOf);
  const alternatives = { anyOf: listOf(skipped.includes("$schema") ? [] : schema["oneOf"]).map(here) };
  // Alternatives that differ only in `writeOnly` fields all fit a response.
  const choice =
    oneOf === undefined
      ? alternatives
      : context.isCondition
        ? { oneOf }
        : { if: { anyOf: oneOf }, then: { oneOf }, else: alternatives };
  const whole = { ...result, allOf: [...listOf(allOf), ...(alternatives.anyOf.length > 0 ? [choice] : [])] };
  return (schema["nullable"] === true ? { if: { type: "null" }, else: whole } : whole) as Schema;
}

/** The validator reports these before the error that is their cause. */
const WRAPPERS = /^(?:properties|patternProperties|items|prefixItems|allOf|if|dependentSchemas)$/;

export function createSchemaCheck(): (schema: unknown, value: unknown) => string | undefined {
  const translated = new WeakMap<object, Schema | boolean>();
  return (schema, value) => {
    const key = fieldsOf(schema);
    const root = translated.get(key) ?? lazily(schema, { outer: [], peers: [], isCondition: false });
    translated.set(key, root);
    const { errors } = validate(value, root, "2020-12", {});
    const error = errors.find(({ keyword }) => !WRAPPERS.test(keyword)) ?? errors[0];
    return error && `body${decodeURI(error.instanceLocation.slice(1))}: ${error.error}`;
  };
}
