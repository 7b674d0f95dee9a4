import { Ajv } from "ajv";
import { expect, test } from "vitest";
import { z } from "zod";
import { MARK, noteMissing, withBodyReads } from "../../../sim/services/init/observe/body-reads.ts";
import { learnBody } from "../../../sim/services/init/observe/learn-body.ts";
import { drawInput } from "../../../sim/services/workloads/openapi/inputs.ts";
import { type Route, routesOf } from "../../../sim/services/workloads/openapi/routes.ts";
import { descriptionOf, routes } from "../../../sim/services/workloads/route-table.ts";

/** @param complain null if the body is valid */
function learn(complain: (body: unknown) => unknown) {
  return withBodyReads((reads) =>
    learnBody({}, (shape) => {
      const { body } = drawInput(routesOf(descriptionOf({ "POST /": shape }))[0] as Route, new Map(), 0);
      reads.clear();
      const errors = complain(JSON.parse(JSON.stringify(body) + MARK)) ?? null;
      return Promise.resolve({
        status: errors === null ? 201 : 400,
        text: JSON.stringify(errors),
        reads: [...reads],
      });
    }),
  );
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
  expect(await learn((body) => schema.safeParse(body).error?.issues)).toMatchObject({
    answer: { status: 201 },
    shape: {
      order: { contact: "email", speed: "slow|fast", gift: "boolean", lines: [{ pieces: "integer" }] },
    },
  });
});

test("the issues of Zod give bounds, the choices in a list, and a field called body", async () => {
  const schema = z.object({
    body: z.string(),
    cents: z.int().min(500),
    rights: z.array(z.enum(["a:read", "a:write"])).min(1),
    type: z.enum(["made", "changed"]),
    data: z.object({ id: z.string(), plan: z.enum(["monthly", "yearly"]) }),
  });
  const { shape } = await learn((body) => schema.safeParse({ ...(body as object) }).error?.issues);
  expect(shape).toEqual({
    body: "string",
    cents: 500,
    rights: ["a:read|a:write"],
    type: "made|changed",
    data: { id: "string", plan: "monthly|yearly" },
  });
});

test("optional fields are left out if the program names only its first complaint", async () => {
  const { shape } = await learn((body) => {
    const { expiry, target, domain } = body as Record<string, unknown>;
    if (target === undefined) return "Target is missing.";
    if (!URL.canParse(target as string)) return "URL is not valid.";
    return (expiry ?? domain) === undefined ? null : "Invalid value";
  });
  expect(shape).toEqual({ target: "url" });
});

test("a validator that checks a copy names the fields", async () => {
  const check = new Ajv().compile({
    type: "object",
    required: ["title", "pages"],
    properties: { pages: { type: "integer" } },
  });
  const { shape } = await learn((body) => (check({ ...(body as object) }) ? null : check.errors));
  expect(shape).toEqual({ title: "string", pages: "integer" });
});

test("a validator that checks only an envelope names its fields without it", async () => {
  const { shape } = await learn((body) => {
    const { user } = body as { user?: object };
    if (typeof user !== "object") return "No data";
    if ("nick" in user) return null;
    noteMissing([{ property: "nick" }]);
    return "Validation failed";
  });
  expect(shape).toEqual({ user: { nick: "string" } });
});

test("a message for people may name a field", async () => {
  const { shape } = await learn((body) =>
    "firstName" in (body as object) ? null : ["First name is required"],
  );
  expect(shape).toEqual({ firstName: "string" });
});

test("a field that is read keeps its own name", async () => {
  const { shape } = await learn((body) =>
    (body as { title?: string }).title ? null : ["Title field is required"],
  );
  expect(shape).toEqual({ title: "string" });
});

test("a mistyped request of routes() is refused", () => {
  expect(() => routes({ "get notes": null })).toThrow('such as "GET /notes/:id", got "get notes"');
});

test("the errors of Ajv give formats, bounds and choices", async () => {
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
