import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { Ajv2020 } from "ajv/dist/2020.js";
import { describe, expect, onTestFinished, test } from "vitest";
import { encodeRequest, pathOf } from "../../../sim/services/workloads/openapi/encode-request.ts";
import type { Exchange } from "../../../sim/services/workloads/openapi/exchange.ts";
import { expectationsOf } from "../../../sim/services/workloads/openapi/expectations.ts";
import { drawInput } from "../../../sim/services/workloads/openapi/inputs.ts";
import { KnownIds } from "../../../sim/services/workloads/openapi/known-ids.ts";
import { readDescription } from "../../../sim/services/workloads/openapi/read-description.ts";
import {
  type Input,
  type Route,
  routesOf,
  withCreations,
} from "../../../sim/services/workloads/openapi/routes.ts";
import { createSchemaCheck } from "../../../sim/services/workloads/openapi/schema-check.ts";
import { writeProject } from "../../support/project.ts";

const routeOf = (post: object): Route => routesOf({ paths: { "/a": { post } } })[0] as Route;
const taking = (schema: unknown, type = "application/json"): Route =>
  routeOf({ requestBody: { content: { [type]: { schema } } } });

describe("an OpenAPI document", () => {
  test("is loaded from several files in UTF-8 or UTF-16", () => {
    const folder = writeProject({
      "my api/main.yaml": '\uFEFFopenapi: 3.0.0\r\npaths: { $ref: "pâths.yml#/all" }\r\n',
    });
    writeFileSync(join(folder, "my api/pâths.yml"), "\uFEFFall: { /é: { get: {} } }", "utf16le");
    const { document } = readDescription("./my api/main.yaml", join(folder, "a.sim.ts"));
    expect(document["paths"]).toEqual({ "/é": { get: {} } });
  });

  test("never triggers a download, and cannot reference local files if a service supplied it", async () => {
    let requests = 0;
    const server = createServer((_, response) => response.end(String(++requests)));
    await new Promise<void>((listening) => void server.listen(0, "127.0.0.1", listening));
    onTestFinished(() => void server.close());
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/a.json`;
    const file = join(writeProject({ "b.json": JSON.stringify({ $ref: url }) }), "a.sim.ts");
    const given = { openapi: "3.1.0", a: { $ref: url }, b: { $ref: "b.json" } };
    expect(readDescription(given, file).unfollowed).toEqual([url]);
    expect(readDescription(Buffer.from(JSON.stringify(given)), file).unfollowed).toEqual(["b.json", url]);
    expect(() => readDescription(url, file)).toThrow("never downloaded");
    expect(requests).toBe(0);
  });

  test.each([
    ["", "is not OpenAPI 3"],
    ['swagger: "1.2"', "is not OpenAPI 3 or Swagger 2"],
    ["openapi: 3.0.0\na: [1\nb: 2", "at line 3"],
    ['openapi: 3.0.0\na: { $ref: "#/nothing" }', "#/nothing"],
    ["openapi: 3.0.0\na: { $ref: other.yaml }", "cannot read other.yaml"],
    ['openapi: 3.0.0\na: { $ref: "#/a" }', "leads back to itself"],
  ])("with the invalid content %j is rejected", (text, message) => {
    expect(() => readDescription("api.yaml", join(writeProject({ "api.yaml": text }), "a.ts"))).toThrow(
      message,
    );
  });
});

describe("generated request inputs", () => {
  test.each<object>([
    { type: "string", minLength: 20, maxLength: 22 },
    { type: "string", pattern: "^[A-Z]{3}-\\d+$", maxLength: 12 },
    { type: "integer", exclusiveMinimum: 1000, multipleOf: 7 },
    { type: "integer", maximum: -5 },
    { type: "number", exclusiveMinimum: 0, exclusiveMaximum: 1 },
    { type: "array", minItems: 4, items: { type: ["null", "boolean"] } },
    { type: "array", prefixItems: [{ const: 1 }, { enum: ["a", "b"] }], items: false },
    {
      allOf: [
        { required: ["a"] },
        { properties: { a: { oneOf: [{ type: "integer" }, { type: "array" }] } } },
      ],
    },
  ])("vary and are valid for the schema %j according to Ajv", (schema) => {
    const fits = new Ajv2020({ strict: false, validateSchema: false }).compile(schema);
    const bodies = Array.from({ length: 30 }, (_, seed) => drawInput(taking(schema), new Map(), seed).body);
    expect(bodies.filter((body) => !fits(body))).toEqual([]);
    expect(new Set(bodies.map((body) => JSON.stringify(body))).size).toBeGreaterThan(1);
  });

  test("are finite for recursive schemas, omit readOnly fields, and use user-supplied values", () => {
    const node = {
      required: ["id", "unit", "children"],
      properties: { id: { readOnly: true }, unit: {}, children: {} },
    };
    node.properties.children = { type: "array", items: node };
    const { body } = drawInput(taking(node), new Map([["unit", ["kg"]]]), 1);
    expect(body).toMatchObject({ unit: "kg" });
    expect(body).not.toHaveProperty("id");
  });

  test.each([
    [{}, ["a", "b c"], "q=a&q=b c"],
    [{ explode: false }, ["a", "b"], "q=a,b"],
    [{ style: "pipeDelimited" }, [1, 2], "q=1|2"],
    [{ style: "deepObject" }, { R: 1 }, "q[R]=1"],
    [{}, { R: 1 }, "R=1"],
  ])("are serialized in the query style %j", (style, q, query) => {
    const route = routeOf({ parameters: [{ name: "q", in: "query", ...style }] });
    expect(decodeURIComponent(encodeRequest(route, { query: { q } }).target)).toBe(`/a?${query}`);
  });

  test.each(["multipart/form-data", "application/x-www-form-urlencoded"])(
    "round-trip when encoded as %s",
    async (type) => {
      const { body, headers } = encodeRequest(taking({}, type), { body: { a: "é&", b: 1 } });
      expect(Object.fromEntries(await new Response(body, { headers }).formData())).toEqual({
        a: "é&",
        b: "1",
      });
    },
  );
});

test("response validation honours nullable, writeOnly, exclusiveMinimum and recursive oneOf", () => {
  const check = createSchemaCheck();
  expect(check({ type: "string", nullable: true }, null)).toBeUndefined();
  expect(check({ required: ["a"], properties: { a: { writeOnly: true } } }, {})).toBeUndefined();
  expect(check({ minimum: 1, exclusiveMinimum: true }, 1)).toBeDefined();
  expect(check({ items: { properties: { a: { type: "string" } } } }, [{ a: 1 }])).toMatch(/^body\/0\/a: /);
  const pet = { oneOf: [] as object[] };
  pet.oneOf.push({ allOf: [pet, { required: ["lives"] }] });
  expect(check(pet, { lives: 9 })).toBeUndefined();
  expect(check(pet, {})).toBeDefined();
});

describe("the OpenAPI workload", () => {
  const item = { get: {}, patch: {}, delete: {} };
  const links = { read: { operationId: "job", parameters: { code: "$response.body#/a/b" } } };
  const paths = {
    "/categories": { post: {}, delete: {} },
    "/categories/{id}": item,
    "/categories/{category}/notes": { post: {} },
    "/categories/{category}/notes/{noteSlug}": item,
    "/submit": { post: { responses: { 201: { links } } } },
    "/jobs/{code}": { get: { operationId: "job" } },
  };
  const routes = withCreations(routesOf({ paths }));
  const named = (label: string): Route => routes.find((each) => each.label === label) as Route;
  type Step = readonly [label: string, input: Input, answer: Partial<Exchange>];

  function after(...steps: readonly Step[]) {
    const ids = new KnownIds();
    const exchanges = steps.map(([label, input, answer], ms): Exchange => {
      const route = named(label);
      return {
        operation: `c1#${ms}`,
        route,
        input,
        path: pathOf(route, input),
        startMs: ms,
        endMs: ms + 0.5,
        status: 201,
        body: "",
        ...answer,
      };
    });
    for (const exchange of exchanges) ids.learn(exchange);
    const all = expectationsOf(exchanges, () => true);
    return {
      ids,
      expected: all.map(({ creation, deletion }) => `${deletion ? "no " : ""}${creation.created.path}`),
    };
  }
  const category: Step = ["POST /categories", {}, { body: { data: { id: 7 } } }];
  const note: Step = [
    "POST /categories/{category}/notes",
    { path: { category: 7 } },
    { body: { id: 3, slug: "hi" } },
  ];
  const deletion = (answer = {}): Step => ["DELETE /categories/{id}", { path: { id: 7 } }, answer];

  test("uses the ids of created resources in later paths and bodies", () => {
    const filled = after(category, note).ids.fill(
      named("PATCH /categories/{category}/notes/{noteSlug}"),
      { body: { category_id: 1 } },
      "",
    );
    expect(filled).toEqual({ path: { category: 7, noteSlug: "hi" }, body: { category_id: 7 } });
  });

  test("checks created resources in time linear in the number of requests", () => {
    const readsWith = (count: number): number => {
      let reads = 0;
      const exchanges = Array.from({ length: count }, (_, at): Exchange => {
        const route = {
          ...named("POST /categories"),
          creates: { kind: `k${at}`, read: undefined, links: {} },
        };
        const [path, id] = [`/k${at}`, `x${at}`];
        const created = { id, read: {}, path: `${path}/${id}` };
        const exchange = {
          operation: "",
          route,
          input: {},
          path,
          startMs: at,
          endMs: at,
          status: 201,
          body: { id },
          created,
        };
        return new Proxy(exchange, { get: (target, key) => (reads++, Reflect.get(target, key) as unknown) });
      });
      expect(expectationsOf(exchanges, () => true)).toHaveLength(count);
      return reads;
    };
    expect(readsWith(200) / readsWith(20)).toBeLessThan(11);
  });

  test.each<[string, Step[], string[]]>([
    ["creations", [category, note], ["/categories/7", "/categories/7/notes/hi"]],
    ["a Location header", [["POST /categories", {}, { location: "/categories/9" }]], ["/categories/9"]],
    ["a link", [["POST /submit", {}, { body: { a: { b: "x" } } }]], ["/jobs/x"]],
    ["a deletion that may cascade", [category, note, deletion()], ["no /categories/7"]],
    ["a deletion without an answer", [category, note, deletion({ status: 0, endMs: Infinity })], []],
    ["a deletion of all", [category, note, ["DELETE /categories", {}, {}]], []],
    ["an update that may rename", [category, ["PATCH /categories/{id}", { path: { id: 7 } }, {}]], []],
    [
      "an update that finds nothing",
      [category, ["PATCH /categories/{id}", { path: { id: 7 } }, { status: 404 }]],
      ["/categories/7"],
    ],
    ["a reused id", [category, deletion(), category], ["/categories/7"]],
    ["a time to live", [["POST /categories", {}, { body: { id: 1, expiresIn: 90 } }]], []],
  ])("knows which created resources must still be readable after %s", (_, steps, expected) => {
    expect(after(...steps).expected).toEqual(expected);
  });
});
