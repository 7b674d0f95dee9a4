/**
 * Converts a Swagger 2.0 description to OpenAPI 3.0. Only the parts that requests and checks use are
 * converted.
 */
import { type Fields, fieldsOf, isObject, listOf, mapFields, textOf } from "./json.ts";

const STYLES: Fields = { ssv: "spaceDelimited", pipes: "pipeDelimited" };
const FORM = /form-data|urlencoded/;

/**
 * Converts the two schema keywords that differ in OpenAPI 3.0, `discriminator` and `x-nullable`. Call before
 * resolving references.
 */
export function withKeywordsOf3(root: Fields): Fields {
  const copy = JSON.parse(JSON.stringify(root), (_, value: unknown): unknown => {
    const { discriminator, "x-nullable": nullable } = fieldsOf(value);
    if (typeof discriminator !== "string" && nullable !== true) return value;
    return {
      ...fieldsOf(value),
      ...(nullable === true && { nullable }),
      ...(typeof discriminator === "string" && { discriminator: { propertyName: discriminator } }),
    };
  }) as Fields;
  return { ...copy, openapi: "3.0.3", components: { schemas: copy["definitions"] } };
}

/** Converts the paths and operations. Call after resolving references. */
export function fromSwagger(document: Fields): Fields {
  const paths = mapFields(document["paths"], (item) => {
    const { parameters: shared, ...operations } = fieldsOf(item);
    return mapFields(operations, (operation) => operationOf(fieldsOf(operation), listOf(shared), document));
  });
  return { servers: [{ url: textOf(document["basePath"]) }], paths };
}

function operationOf(operation: Fields, shared: readonly unknown[], document: Fields): Fields {
  const all = [...shared, ...listOf(operation["parameters"])].map(fieldsOf);
  const [consumes = [], produces = []] = ["consumes", "produces"].map((name) =>
    listOf(operation[name] ?? document[name]).map(String),
  );
  const contentOf = (types: readonly string[], media: Fields): Fields =>
    Object.fromEntries((types.length > 0 ? types : ["application/json"]).map((type) => [type, media]));
  const body = all.findLast((each) => each["in"] === "body");
  const fields = all.filter((each) => each["in"] === "formData");
  return {
    operationId: operation["operationId"],
    parameters: all
      .filter((each) => each["in"] !== "body" && each["in"] !== "formData")
      .map((each) => ({ ...each, ...styleOf(each), schema: schemaOf(each) })),
    requestBody: {
      content: body ? contentOf(consumes, { schema: body["schema"] }) : formContent(fields, consumes),
    },
    responses: mapFields(operation["responses"], (response) => {
      const { schema } = fieldsOf(response);
      return isObject(schema) && schema["type"] !== "file"
        ? { content: contentOf(produces, { schema }) }
        : {};
    }),
  };
}

function formContent(fields: readonly Fields[], consumes: readonly string[]): Fields {
  if (fields.length === 0) return {};
  const type = fields.some((each) => each["type"] === "file")
    ? "multipart/form-data"
    : (consumes.find((each) => FORM.test(each)) ?? "application/x-www-form-urlencoded");
  const byName = (change: (field: Fields) => Fields): Fields =>
    Object.fromEntries(fields.map((each) => [textOf(each["name"]), change(each)]));
  const required = fields.filter((each) => each["required"] === true).map(({ name }) => name);
  return {
    [type]: { schema: { type: "object", properties: byName(schemaOf), required }, encoding: byName(styleOf) },
  };
}

/** In Swagger 2.0, schema keywords such as `type` are written directly on the parameter. */
function schemaOf(parameter: Fields): Fields {
  const { required: _, schema, ...keywords } = parameter;
  return keywords["type"] === "file" ? { type: "string", format: "binary" } : fieldsOf(schema ?? keywords);
}

function styleOf({ type, collectionFormat }: Fields): Fields {
  if (type !== "array") return {};
  return { style: STYLES[textOf(collectionFormat)] ?? "form", explode: collectionFormat === "multi" };
}
