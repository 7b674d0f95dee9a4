import { Ajv } from "ajv";
import { expect, test } from "vitest";
import { z } from "zod";
import { MARK, noteValidation, withBodyReads } from "../../../sim/services/init/observe/body-reads.ts";
import { learnAgain } from "../../../sim/services/init/observe/learn-body.ts";
import { shapeOf } from "../../../sim/services/init/observe/schema-shape.ts";
import { drawInput } from "../../../sim/services/workloads/openapi/inputs.ts";
import { type Route, routesOf } from "../../../sim/services/workloads/openapi/routes.ts";
import { descriptionOf, routes, schemaOf } from "../../../sim/services/workloads/route-table.ts";
import { inputSchema } from "../../../sim/services/workloads/trpc/input-schema.ts";

/** @param complain null if the body is valid */
function learn(complain: (body: unknown) => unknown) {
  return withBodyReads((watch) =>
    learnAgain(undefined, {}, (shape) => {
      const { body } = drawInput(routesOf(descriptionOf({ "POST /": shape }))[0] as Route, new Map(), 0);
      watch.clear();
      const errors = complain(JSON.parse(JSON.stringify(body) + MARK)) ?? null;
      return Promise.resolve({
        status: errors === null ? 201 : 400,
        text: JSON.stringify(errors),
        ...watch.observed(),
      });
    }),
  );
}

/** As a program whose validator is watched, and that does not say what is wrong. */
function refuses(schema: z.ZodType, value: unknown): string | null {
  noteValidation(value, () => inputSchema(schema));
  return schema.safeParse(value).success ? null : "Bad input";
}

test("a nested body is learned from Zod", async () => {
  const schema = z.object({
    order: z.object({
      contact: z.email(),
      speed: z.enum(["slow", "fast"]),
      gift: z.boolean(),
      lines: z.array(z.object({ pieces: z.int() })),
    }),
  });
  expect(await learn((body) => refuses(schema, body))).toMatchObject({
    answer: { status: 201 },
    shape: {
      order: { contact: "email", speed: "slow|fast", gift: "boolean", lines: [{ pieces: "integer" }] },
    },
  });
});

test("init learns minimums, enums and nested fields from a zod schema, even if the service validates a copy of the body", async () => {
  const schema = z.object({
    body: z.string(),
    cents: z.int().min(500),
    rights: z.array(z.enum(["a:read", "a:write"])).min(1),
    type: z.enum(["made", "changed"]),
    data: z.object({ id: z.string(), plan: z.enum(["monthly", "yearly"]) }),
  });
  const { shape } = await learn((body) => refuses(schema, { ...(body as object) }));
  expect(shape).toEqual({
    body: "string",
    cents: "integer(500..)",
    rights: ["a:read|a:write"],
    type: "made|changed",
    data: { id: "string", plan: "monthly|yearly" },
  });
});

test("init learns a body with only the required field from a service that reports one validation error at a time", async () => {
  const { shape } = await learn((body) => {
    const { expiry, target, domain } = body as Record<string, unknown>;
    if (target === undefined) return "Target is missing.";
    if (!URL.canParse(target as string)) return "URL is not valid.";
    return (expiry ?? domain) === undefined ? null : "Invalid value";
  });
  expect(shape).toEqual({ target: "url" });
});

test("a nested body is learned when the service validates a copy of the inner object", async () => {
  const { shape } = await learn((body) => {
    const { user } = body as { user?: object };
    return typeof user === "object" ? refuses(z.object({ nick: z.string() }), { ...user }) : "No data";
  });
  expect(shape).toEqual({ user: { nick: "string" } });
});

test("init learns the body's schema when the service validates it inside a wrapper object, under any field name", async () => {
  const schema = z.object({ body: z.object({}), sent: z.object({ pages: z.int().max(9) }) });
  const { shape } = await learn((sent) => refuses(schema, { body: {}, sent }));
  expect(shape).toEqual({ pages: "integer(..9)" });
});

test("a schema that validates something other than the request body is ignored", async () => {
  const { shape } = await learn(() => refuses(z.object({ port: z.int().optional() }), {}));
  expect(shape).toEqual({});
});

test("fields that the service adds to the body before validating it are not sent", async () => {
  const schema = z.object({ title: z.string(), owner: z.uuid() });
  const { shape } = await learn((body) =>
    refuses(schema, { ...(body as object), owner: crypto.randomUUID() }),
  );
  expect(shape).toEqual({ title: "string" });
});

test("a body field is learned even if the service renames it before validation", async () => {
  const schema = z.object({ state: z.enum(["new", "old"]) });
  const { shape } = await learn((body) =>
    refuses(schema, { state: (body as { age?: string; kind?: string }).kind }),
  );
  expect(shape).toEqual({ kind: "new|old" });
});

test("an optional field is kept only if the service accepts its generated value", async () => {
  const schema = z.object({
    title: z.string(),
    coupon: z
      .string()
      .refine(() => false)
      .optional(),
    stars: z.int().min(1).max(5).optional(),
  });
  const { shape } = await learn((body) => refuses(schema, body));
  expect(shape).toEqual({ title: "string", $optional: { stars: "integer(1..5)" } });
});

test("optional fields become required if the service needs at least one of them", async () => {
  const schema = z.object({ done: z.boolean().optional() }).refine(({ done }) => done !== undefined);
  expect((await learn((body) => refuses(schema, body))).shape).toEqual({ done: "boolean" });
});

test("a valid body is learned from a recursive schema", async () => {
  const schema: z.ZodType = z.object({ name: z.string(), children: z.array(z.lazy(() => schema)) });
  expect((await learn((body) => refuses(schema, body))).answer.status).toBe(201);
});

test("the shape learned from a recursive schema with 100 fields stays under 5000 characters", () => {
  const properties: Record<string, object> = {};
  for (let at = 0; at < 100; at++)
    properties[`field${at}`] = { anyOf: [{ properties }, { type: "integer" }] };
  expect(JSON.stringify(shapeOf({ properties })).length).toBeLessThan(5000);
});

test('enum values that look like shape syntax, such as "email", are kept as literals', async () => {
  const schema = z.object({ by: z.literal("email"), sign: z.enum(["a|b", "c"]), size: z.literal([1, 2]) });
  expect((await learn((body) => refuses(schema, body))).shape).toEqual({
    by: { $schema: { enum: ["email"] } },
    sign: { $schema: { enum: ["a|b", "c"] } },
    size: { $schema: { enum: [1, 2] } },
  });
});

test('the field firstName is learned from the message "First name is required"', async () => {
  const { shape } = await learn((body) =>
    "firstName" in (body as object) ? null : ["First name is required"],
  );
  expect(shape).toEqual({ firstName: "string" });
});

test("a required body field is learned under the name that the service reads, not as its error message spells it", async () => {
  const { shape } = await learn((body) =>
    (body as { title?: string }).title ? null : ["Title field is required"],
  );
  expect(shape).toEqual({ title: "string" });
});

test("routes() rejects a malformed route key", () => {
  expect(() => routes({ "get notes": null })).toThrow('such as "GET /notes/:id", got "get notes"');
});

test("keys and strings that only resemble the request body shorthand are treated as literal values", () => {
  expect(schemaOf({ $schema: "v1", $optional: true, "done?": "string(x)" })).toEqual({
    type: "object",
    properties: { $schema: { enum: ["v1"] }, $optional: { const: true }, "done?": { enum: ["string(x)"] } },
    required: ["$schema", "$optional", "done?"],
  });
});

test("a request body's formats, minimums and allowed values are learned from Ajv validation errors", async () => {
  const check = new Ajv({ formats: { amount: /^\d+\.\d\d$/ } }).compile({
    type: "object",
    required: ["price", "seats", "size"],
    properties: {
      price: { type: "string", format: "amount" },
      seats: { type: "integer", exclusiveMinimum: 500 },
      size: { enum: ["s", "m"] },
    },
  });
  const { shape } = await learn((body) => (check({ ...(body as object) }) ? null : check.errors));
  expect(shape).toEqual({ price: "10.00", seats: 501, size: "s|m" });
});

test("a request body's minimums and allowed values are learned from Zod validation errors", async () => {
  const schema = z.object({
    cents: z.int().min(500),
    data: z.object({ plan: z.enum(["monthly", "yearly"]) }),
  });
  const { shape } = await learn((body) => schema.safeParse({ ...(body as object) }).error?.issues);
  expect(shape).toEqual({ cents: 500, data: { plan: "monthly|yearly" } });
});
