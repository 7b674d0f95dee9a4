import { describe, expect, test } from "vitest";
import { isErrorBody } from "../../../sim/services/calls/error-body.ts";
import { createApiRequests } from "../../../sim/services/workloads/openapi/colliding-requests.ts";
import { encodeRequest } from "../../../sim/services/workloads/openapi/encode-request.ts";
import { drawInput } from "../../../sim/services/workloads/openapi/inputs.ts";
import { type Fields, fieldsOf, jsonOf } from "../../../sim/services/workloads/openapi/json.ts";
import { KnownIds } from "../../../sim/services/workloads/openapi/known-ids.ts";
import { checkOverrides, withIdSources } from "../../../sim/services/workloads/openapi/overrides.ts";
import { readDescription } from "../../../sim/services/workloads/openapi/read-description.ts";
import { type Route, routesOf, withCreations } from "../../../sim/services/workloads/openapi/routes.ts";
import { findDescription } from "../../../sim/services/workloads/openapi/served-description.ts";
import { USUAL_CHOICE, withReferencesResolved } from "../../../sim/services/workloads/request-source.ts";
import { descriptionOf, type Shape } from "../../../sim/services/workloads/route-table.ts";
import type { Data } from "../../../sim/engine/contract/history.ts";

const firstRoute = (description: object): Route =>
  routesOf(readDescription(description, "/a.sim.ts").document)[0] as Route;
const posting = (content: object, schemas = {}): Route =>
  firstRoute({
    openapi: "3.0.3",
    paths: { "/a": { post: { requestBody: { content } } } },
    components: { schemas },
  });

describe("an OpenAPI discriminator", () => {
  const to = (name: string) => ({ $ref: `#/components/schemas/${name}` });
  const kind = { type: "string" };
  const schemas = {
    Card: { required: ["last4"], properties: { kind } },
    Bank: { required: ["iban"], properties: { kind } },
    Cash: { required: ["coins"], properties: { kind: { enum: ["cash"] } } },
    Pet: { properties: { kind }, discriminator: { propertyName: "kind", mapping: { hound: "Dog" } } },
    Cat: { allOf: [to("Pet"), { required: ["lives"] }] },
    Dog: { allOf: [to("Pet"), { required: ["bark"] }] },
  };
  const discriminator = { propertyName: "kind", mapping: { card: to("Card").$ref, gone: to("Gone").$ref } };
  test.each([
    [{ oneOf: ["Card", "Bank", "Cash"].map(to), discriminator }, ["Bank iban", "card last4", "cash coins"]],
    [to("Pet"), ["Cat lives", "hound bark"]],
    [to("Dog"), ["hound bark"]],
  ])("is set to the name of the chosen schema for %j", (schema, expected) => {
    const route = posting({ "application/json": { schema } }, schemas);
    const bodies = Array.from({ length: 20 }, (_, seed) => fieldsOf(drawInput(route, new Map(), seed).body));
    const seen = bodies.map(({ kind: own, ...rest }) => `${String(own)} ${Object.keys(rest).join()}`);
    expect([...new Set(seen)].sort()).toEqual(expected);
  });
});

// The examples of the specification.
test.each([
  ["matrix", false, ["blue", "black"], ";color=blue,black"],
  ["matrix", true, ["blue", "black"], ";color=blue;color=black"],
  ["matrix", true, { R: 100, G: 200 }, ";R=100;G=200"],
  ["label", false, { R: 100, G: 200 }, ".R,100,G,200"],
  ["label", true, ["blue", "black"], ".blue.black"],
  ["simple", true, { R: 100, G: 200 }, "R=100,G=200"],
])("a path parameter is serialized in the style %s, with explode: %s", (style, explode, color, expected) => {
  const parameters = [{ name: "color", in: "path", style, explode }];
  const route = firstRoute({ openapi: "3.1.0", paths: { "/{color}": { get: { parameters } } } });
  expect(encodeRequest(route, { path: { color } }).target).toBe(`/${expected}`);
});

test.each([
  ["text/*", "text/plain"],
  ["image/*", "image/png"],
  ["application/*", "application/octet-stream"],
])("the media type range %s is sent as %s", (range, type) => {
  const route = posting({ [range]: { schema: { type: "string", format: "binary" } } });
  expect(encodeRequest(route, { body: "a" })).toMatchObject({ headers: { "content-type": type }, body: "a" });
});

test("form fields are serialized according to their OpenAPI encoding", async () => {
  const media = {
    schema: { properties: { photo: { type: "string", format: "binary" } } },
    encoding: {
      photo: { contentType: "image/jpeg, image/png" },
      about: { contentType: "application/json" },
      tags: { explode: false },
    },
  };
  const [multipart, plain] = await Promise.all(
    ["multipart/form-data", "application/x-www-form-urlencoded"].map(async (type) => {
      const input = { body: { photo: "a", about: { b: 1 }, tags: ["c", "d"] } };
      const { body, headers } = encodeRequest(posting({ [type]: media }), input);
      return Object.fromEntries(await new Response(body, { headers }).formData());
    }),
  );
  expect(plain).toEqual({ photo: "a", about: '{"b":1}', tags: "c,d" });
  expect(multipart).toMatchObject({ ...plain, photo: { name: "file.jpg", type: "image/jpeg" } });
});

test("an id above 2^53 is sent as it was received", () => {
  const { id, text } = fieldsOf(jsonOf('{"id":9007199254740993,"text":"\\" 9007199254740993"}'));
  expect(text).toBe('" 9007199254740993');
  const route = firstRoute(descriptionOf({ "POST /a/:id": { ids: ["integer"], name: "string" } }));
  expect(encodeRequest(route, { path: { id }, body: { ids: [id], name: id } })).toMatchObject({
    target: "/a/9007199254740993",
    body: '{"ids":[9007199254740993],"name":"9007199254740993"}',
  });
});

test("Swagger 2 gives the same requests as OpenAPI 3", () => {
  const parameters = [
    {
      name: "tags",
      in: "query",
      required: true,
      type: "array",
      minItems: 2,
      maxItems: 2,
      items: { enum: ["a"] },
    },
    { name: "note", in: "body", schema: { $ref: "#/definitions/Note" } },
  ];
  const definitions = { Note: { required: ["stars"], properties: { stars: { enum: [5] } } } };
  const route = firstRoute({
    swagger: "2.0",
    basePath: "/v1",
    paths: { "/notes": { post: { parameters } } },
    definitions,
  });
  expect(encodeRequest(route, drawInput(route, new Map(), 1))).toMatchObject({
    target: "/v1/notes?tags=a%2Ca",
    body: '{"stars":5}',
  });
});

describe("findDescription", () => {
  const description = { openapi: "3.0.0", paths: { "/notes": { get: {} } } };
  const json = JSON.stringify(description);
  test.each<[string, Record<string, string>]>([
    [
      "the script of swagger-ui-express",
      {
        "/docs": "to /docs/",
        "/docs/":
          '<div id="swagger-ui"></div><script src="./swagger-ui-bundle.js"> </script><script src="./swagger-ui-init.js"> </script>',
        "/docs/swagger-ui-init.js": `window.onload = function() { var options = { "swaggerDoc": ${json} }; };`,
      },
    ],
    [
      "a link of Swagger UI",
      { "/docs": "<script>SwaggerUIBundle({ url: 'https://shop.example/v3' })</script>", "/v3": json },
    ],
    [
      "an element of Scalar",
      { "/docs": `<script id="api-reference" type="application/json">${json}</script>` },
    ],
    [
      "an attribute of Scalar",
      {
        "/docs": `<script id="api-reference" data-configuration="{&quot;content&quot;:${json.replaceAll('"', "&#34;")}}"></script>`,
      },
    ],
    [
      "a call of Scalar",
      { "/docs": `<script>Scalar.createApiReference('#app', { content: ${JSON.stringify(json)} })</script>` },
    ],
    ["the state of Redoc", { "/docs": `<script>const __redoc_state = {"spec":{"data":${json}}};</script>` }],
    ["a link of Redoc", { "/docs": '<redoc spec-url="spec"></redoc>', "/spec": json }],
  ])("finds the OpenAPI document in %s", async (_, pages) => {
    const found = await findDescription((target) => {
      const text = pages[target] ?? "";
      const status = text === "" ? 404 : text.startsWith("to ") ? 301 : 200;
      return Promise.resolve({ status, text, location: text.slice("to ".length) });
    }, "/docs");
    expect(jsonOf(String(fieldsOf(found)["description"]))).toEqual(description);
  });
});

describe("requests generated for a search", () => {
  /** @param answers the body for each operation that the service accepts */
  async function prepared(table: Record<string, Shape>, answers: Fields, ids = {}) {
    const routes = withIdSources(withCreations(routesOf(descriptionOf(table))), ids);
    const source = createApiRequests({ routes, values: new Map() } as never, false);
    const outputs = new Map<string, Data>();
    await source.prepare(({ f }) => {
      const accepted = { id: `${f}-${outputs.size}`, output: { body: answers[f] } as Data };
      outputs.set(accepted.id, accepted.output);
      return Promise.resolve(f in answers ? accepted : null);
    });
    return (f: string, choice = {}): Fields =>
      fieldsOf(
        fieldsOf(
          withReferencesResolved(source.request(f, { ...USUAL_CHOICE, ...choice })?.input ?? null, outputs),
        )["body"],
      );
  }

  test("create the accounts that a transfer names, although no route reads them", async () => {
    const table = {
      "POST /accounts": {},
      "POST /transfers": { fromAccountId: "string", toAccountId: "string" },
    } as const;
    const bodyOf = await prepared(table, { "post-accounts": { id: "a1" } });
    expect(bodyOf("post-transfers")).toEqual({ fromAccountId: "a1", toAccountId: "a1" });
  });

  const seeds = [
    { id: "p1", name: "Tea", variants: [{ id: "v1" }] },
    { id: "p2", name: "Cup" },
  ];

  test.each<[string, Record<string, Shape>, Shape, object, number?]>([
    [
      "that only administrators create",
      { "POST /products": {} },
      { productId: "string" },
      { productId: "p1" },
    ],
    ["inside other data", {}, { productVariantId: "string" }, { productVariantId: "v1" }],
    ["in a list of another name", {}, { articleId: "string" }, { articleId: "p1" }, 1],
    [
      "by its fields",
      { "POST /reviews": { productId: "string" } },
      { lines: [{ _id: "string", name: "string" }] },
      { lines: [{ _id: "p1" }] },
    ],
  ])("use ids from the service's seed data (case: %s)", async (_, others, shape, expected, style = 0) => {
    const table = { ...others, "GET /products": null, "POST /orders": shape };
    const bodyOf = await prepared(table, { "get-products": seeds });
    expect(bodyOf("post-orders", { style })).toMatchObject(expected);
  });

  test("use the first product's id instead of the second's when that product is marked as shared", async () => {
    const table = { "GET /products": null, "POST /orders": { productId: "string" } } as const;
    const bodyOf = await prepared(table, { "get-products": seeds });
    expect(bodyOf("post-orders", { resource: 1 })).toEqual({ productId: "p2" });
    expect(bodyOf("post-orders", { resource: 1, shares: ["get-products-0"] })).toEqual({ productId: "p1" });
  });

  test("take their ids from the routes configured in the ids option", async () => {
    const bodyOf = await prepared(
      {
        "POST /a/neu": {},
        "POST /b/neu": {},
        "GET /waren": null,
        "PUT /c": { x: "string", y: ["string"], z: "string" },
      },
      { "post-a-neu": { id: "a1" }, "post-b-neu": { id: "b1" }, "get-waren": seeds },
      { "PUT /c": { x: "POST /b/neu", y: "POST /a/neu", z: "GET /waren" } },
    );
    expect(bodyOf("put-c")).toEqual({ x: "b1", y: ["a1"], z: "p1" });
  });

  test("can post two articles with the same tag but different titles", async () => {
    const bodyOf = await prepared(
      { "POST /articles": { article: { title: "string", tagList: ["string"] } } },
      {},
    );
    const [a = {}, b = {}] = [0, 1].map((half) =>
      fieldsOf(bodyOf("post-articles", { half, values: half })["article"]),
    );
    expect(a["tagList"]).toHaveLength(1);
    expect(b).toEqual({ tagList: a["tagList"], title: expect.any(String) });
    expect(a).toEqual({ tagList: b["tagList"], title: expect.any(String) });
    expect(new Set([a["title"], b["title"]]).size).toBe(2);
  });
});

const tableRoutes = (table: Record<string, Shape>): ((label: string) => Route) => {
  const routes = withCreations(routesOf(descriptionOf(table)));
  return (label) => routes.find((each) => each.label === label) as Route;
};

test.each([
  [{ bodies: { "POST /ad": {} } }, /^bodies: there is no operation "POST \/ad".*POST \/add/],
  [{ ids: { "PUT /edit/:id": { id: "POST /new" } } }, /^ids: there is no operation "POST \/new"/],
  [{ ids: { "PUT /edit/{id}": { key: "POST /add" } } }, /has no parameter or field "key"/],
  [{ ids: { "POST /add": { parent: "PUT /edit/:id" } } }, /cannot give ids/],
])("the invalid override %j is rejected", (given, message) => {
  const routes = routesOf(descriptionOf({ "POST /add": { parent: "string" }, "PUT /edit/:id": {} }));
  expect(() => checkOverrides(routes, { bodies: {}, ids: {}, ...given })).toThrow(message);
});

test("a generated JSON Patch replaces a field from the resource's creation body", () => {
  const route = tableRoutes({
    "POST /notes": { slug: "string", done: "boolean" },
    "PATCH /notes/:id": [{ op: "add|remove", path: "string" }],
  })("PATCH /notes/{id}");
  expect(drawInput(route, new Map(), 1).body).toEqual([
    { op: "replace", path: "/done", value: expect.any(Boolean) },
  ]);
});

test("a client-chosen collection name is reused in later requests", () => {
  const routeOf = tableRoutes({
    "POST /classes/:className": {},
    "GET /classes/:className/:objectId": null,
    "PUT /classes/:className/:objectId": {},
  });
  const ids = new KnownIds();
  const [route, input] = [routeOf("POST /classes/{className}"), { path: { className: "games" } }];
  const body = { objectId: "x7" };
  ids.learn({ operation: "a", route, input, path: "", startMs: 0, endMs: 0, status: 201, body });
  const put = routeOf("PUT /classes/{className}/{objectId}");
  expect(ids.fill(put, drawInput(put, new Map(), 1), "b").path).toEqual({ className: "games", ...body });
});

test.each([
  [{ errno: 401, errmsg: "no" }, true],
  [{ errno: 0, errmsg: "" }, false],
  [{ code: 1, message: "no such pad", data: null }, true],
  [{ code: 0, message: "done", data: null }, false],
  [{ code: 1, msg: "success", data: null }, false],
])(
  "the body %j is classified correctly as an error or a success, despite a success status",
  (body, isError) => {
    expect(isErrorBody(body)).toBe(isError);
  },
);
