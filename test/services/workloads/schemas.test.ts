import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { encodeRequest } from "../../../sim/services/workloads/openapi/encode-request.ts";
import { drawInput } from "../../../sim/services/workloads/openapi/inputs.ts";
import { readDescription } from "../../../sim/services/workloads/openapi/read-description.ts";
import { type Route, routesOf } from "../../../sim/services/workloads/openapi/routes.ts";
import { createSchemaCheck, responseSchema } from "../../../sim/services/workloads/openapi/schema-check.ts";
import { uncheckedKeywords } from "../../../sim/services/workloads/openapi/schema-keywords.ts";
import { writeProject } from "../../support/project.ts";

const ref = (name: string) => ({ $ref: `#/components/schemas/${name}` });
const schemas = {
  Item: {
    type: "object",
    required: ["title"],
    properties: { title: { type: "string", maxLength: 5 } },
    example: { title: "a" },
  },
  Text: { type: "string" },
  Secret: { type: "string", writeOnly: true },
  Id: { type: "integer", readOnly: true },
  Account: { properties: { password: ref("Secret") } },
  Anchored: { $anchor: "whole", type: "integer" },
  Named: {
    $id: "https://example.com/named",
    properties: { a: { $ref: "#/$defs/a" }, b: ref("Text") },
    $defs: { a: { type: "null" } },
  },
  List: { $id: "list", items: { $dynamicRef: "#item" }, $defs: { any: { $dynamicAnchor: "item" } } },
  File: { type: "string", format: "binary" },
};

/** An operation that takes and returns the schema. */
function described(schema: unknown, openapi = "3.1.0", type = "application/json") {
  const content = { [type]: { schema } };
  const post = { requestBody: { content }, responses: { 200: { content } } };
  const description = readDescription(
    { openapi, paths: { "/a": { post } }, components: { schemas } },
    "/api/a.sim.ts",
  );
  const route = routesOf(description.document)[0] as Route;
  const response = responseSchema(route, 200);
  return {
    ...description,
    route,
    response,
    fits: (value: unknown) => createSchemaCheck()(response, value) === undefined,
  };
}

const needs = (name: string) => ({ required: [name] });
const book = { ...ref("Item"), required: ["isbn"], properties: { title: { maxLength: 9 } } };

test.each<[string, object, unknown, unknown]>([
  ["required beside a $ref", book, { title: "a", isbn: 1 }, { title: "a" }],
  ["required behind a $ref", book, { title: "a", isbn: 1 }, { isbn: 1 }],
  ["a limit behind a $ref", book, { title: "a", isbn: 1 }, { title: "abcdef", isbn: 1 }],
  ["a field called example", { properties: { example: ref("Text") } }, { example: "" }, { example: 1 }],
  ["a field called $ref", { properties: { $ref: ref("Text") } }, { $ref: "" }, { $ref: 1 }],
  ["a $ref that is data", { enum: [ref("Text")] }, ref("Text"), { type: "string" }],
  ["$anchor", { $ref: "#whole" }, 1, ""],
  ["$id", { $ref: "https://example.com/named" }, { a: null }, { a: 1 }],
  ["a $ref to the file, below an $id", ref("Named"), { b: "" }, { b: 1 }],
  [
    "$dynamicRef",
    { $id: "texts", $ref: "list", $defs: { text: { $dynamicAnchor: "item", type: "string" } } },
    [""],
    [1],
  ],
  ["false in allOf", { properties: { a: { allOf: [false] } } }, {}, { a: 1 }],
  ["oneOf", { oneOf: [needs("a"), needs("b")] }, { a: 1 }, { a: 1, b: 1 }],
  ["not", { not: needs("a") }, {}, { a: 1 }],
  ["if", { if: needs("a"), else: needs("b") }, { a: 1 }, {}],
  ["multipleOf", { multipleOf: 0.01 }, 19.99, 0.001],
  ["contains", { contains: { const: 1 }, maxContains: 1 }, [1, 2], [1, 1]],
  ["a tuple of draft 4", { items: [{ const: 1 }], additionalItems: false }, [1], [1, 1]],
  [
    "patternProperties",
    { patternProperties: { "^a": {} }, additionalProperties: false },
    { ab: 1 },
    { b: 1 },
  ],
  ["propertyNames", { propertyNames: { maxLength: 1 } }, { a: 1 }, { ab: 1 }],
  ["dependentRequired", { dependentRequired: { a: ["b"] } }, { b: 1 }, { a: 1 }],
  [
    "unevaluatedProperties",
    { ...ref("Item"), unevaluatedProperties: false },
    { title: "" },
    { title: "", a: 1 },
  ],
  ["a pattern with needless escapes", { pattern: String.raw`^[\w-.]+\@\\d$` }, String.raw`a-b@\d`, "a b@1"],
])("schema validation enforces %s", (_, schema, good, bad) => {
  const { fits, response } = described(schema);
  expect([fits(good), fits(bad)]).toEqual([true, false]);
  expect(uncheckedKeywords([response])).toEqual([]);
});

test("in OpenAPI 3.0, keywords next to a $ref are ignored and reported", () => {
  const { fits, ignored } = described({ ...book, nullable: true }, "3.0.3");
  expect([{ title: "a" }, null, { isbn: 1 }].map(fits)).toEqual([true, true, false]);
  expect(ignored).toEqual(["properties", "required"]);
});

test("a local reference in a schema from another file resolves within that file", () => {
  const folder = writeProject({ "in/b.yaml": "A: { $ref: '#/B', minimum: 1 }\nB: { type: integer }" });
  const { document } = readDescription(
    { openapi: "3.1.0", schema: { $ref: "in/b.yaml#/A" } },
    join(folder, "a.ts"),
  );
  expect(document["schema"]).toEqual({ minimum: 1, allOf: [{ type: "integer" }] });
});

test("a long chain of schemas does not exhaust the stack", () => {
  const chain = Array.from({ length: 5000 }, (_, at) => ({
    type: "object",
    properties: { next: ref(String((at + 1) % 5000)) },
  }));
  const { document } = readDescription(
    { openapi: "3.1.0", schema: ref("0"), components: { schemas: chain } },
    "/a.ts",
  );
  expect(createSchemaCheck()(document["schema"], { next: { next: 1 } })).toMatch(/^body\/next\/next: /);
});

test.each<[object, unknown, string[]]>([
  [{ format: "email" }, "a", ["format"]],
  [{ type: "file", pattern: "(?P<a>b)" }, "a", ['type: "file"', 'pattern: "(?P<a>b)"']],
  [{ $schema: "https://example.com/dialect", minimum: 1 }, 0, ['$schema: "https://example.com/dialect"']],
  [{ not: { $ref: "https://example.com/a" } }, 1, ["not"]],
  [{ $ref: "https://example.com/a", unevaluatedProperties: false }, { a: 1 }, ["unevaluatedProperties"]],
  [{ oneOf: [{ format: "date" }, { format: "uuid" }] }, "2040-01-01", ["format", "oneOf (counts as anyOf)"]],
  [
    { oneOf: [{}, {}], discriminator: { propertyName: "a" } },
    {},
    ["discriminator", "oneOf (counts as anyOf)"],
  ],
])("unsupported keywords in %j are listed, and do not fail validation", (schema, value, unchecked) => {
  const { fits, response } = described(schema);
  expect(fits(value)).toBe(true);
  expect(uncheckedKeywords([response])).toEqual(unchecked);
});

describe("a response", () => {
  const having = (password: object) => ({ ...needs("password"), properties: { password } });

  test.each<object>([
    having({ allOf: [ref("Secret")] }),
    having({ ...ref("Secret"), description: "" }),
    having({ ...ref("Text"), writeOnly: true }),
    having({ anyOf: [ref("Secret"), { type: "null" }] }),
    { allOf: [ref("Account"), needs("password")] },
    { allOf: [needs("password"), { oneOf: [ref("Account")] }] },
    { ...ref("Account"), oneOf: [needs("password"), needs("token")] },
    { ...ref("Account"), not: needs("password") },
  ])("is valid without the writeOnly field of %j", (schema) => {
    expect([described(schema).fits({}), described(schema, "3.0.3").fits({})]).toEqual([true, true]);
  });

  test("is valid without a nested required field that another allOf branch marks as writeOnly", () => {
    const allOf = [ref("Account"), needs("password")].map((items) => ({ properties: { users: { items } } }));
    expect(described({ allOf }).fits({ users: [{}] })).toBe(true);
  });

  test.each<object>([
    having(ref("Id")),
    { anyOf: [{ ...ref("Account"), ...needs("name") }, needs("password")] },
  ])("that is an empty object does not fit the schema %j, which requires a field", (schema) => {
    expect(described(schema).fits({})).toBe(false);
  });
});

describe("a generated request", () => {
  const bodiesOf = (route: Route) =>
    Array.from({ length: 12 }, (_, seed) => drawInput(route, new Map(), seed).body);

  test.each<object>([
    { ...book, example: { title: "b", isbn: 1 } },
    {
      allOf: [
        { type: "integer", minimum: 500 },
        { type: "number", minimum: 1, exclusiveMinimum: 0 },
      ],
    },
    { allOf: [{ enum: ["a", "b"] }, { enum: ["b", "c", "d"] }] },
    { allOf: [{ items: { type: "integer" } }, { items: { minimum: 200 } }] },
  ])("satisfies every subschema of %j", (schema) => {
    const { route, fits } = described(schema);
    expect(bodiesOf(route).filter((body) => !fits(body))).toEqual([]);
  });

  test.each<object>([
    { allOf: [ref("Id")] },
    { ...ref("Text"), readOnly: true },
    { oneOf: [ref("Id"), { type: "null" }] },
  ])("includes writeOnly fields and omits the readOnly field %j, even if an example has it", (id) => {
    const schema = {
      required: ["id", "password"],
      properties: { id, password: ref("Secret") },
      example: { id: 1, password: "a" },
    };
    for (const body of bodiesOf(described(schema).route))
      expect(body).toEqual({ password: expect.any(String) });
  });

  test("sends a file for a $ref to a binary schema that has a description next to it", () => {
    const { route } = described(
      { properties: { a: { ...ref("File"), description: "" } } },
      "3.1.0",
      "multipart/form-data",
    );
    expect(encodeRequest(route, { body: { a: "" } }).body).toContain("filename=");
  });
});
