/** What the final check makes of GraphQL responses that have both data and errors. */
import { buildSchema, graphql } from "graphql";
import { expect, test } from "vitest";
import type { Client, WorkloadCall } from "../../../sim/services/workloads/generated-workload.ts";
import { graphqlProcedures } from "../../../sim/services/workloads/graphql/graphql-procedures.ts";
import { measureBaseline } from "../../../sim/services/workloads/openapi/baseline.ts";
import { finalCheck } from "../../../sim/services/workloads/openapi/check-target.ts";
import { procedureRoutes } from "../../../sim/services/workloads/openapi/procedures.ts";
import { withCreations } from "../../../sim/services/workloads/openapi/routes.ts";
import { type Api, createSession } from "../../../sim/services/workloads/openapi/session.ts";
import { replyOf } from "../../../sim/services/workloads/recorded/response-parts.ts";

const DEADLINE_MS = 120_000;
const DOWN = "connect ECONNREFUSED";

const schema = buildSchema(`
  type Note { id: ID!, author: String }
  type Query { note(id: ID!): Note }
  type Mutation { addNote: Note }`);
const routes = withCreations(procedureRoutes(graphqlProcedures(schema, "/graphql"), new Set()));
const api: Api = {
  routes,
  allRoutes: routes,
  machines: ["api"],
  port: 80,
  values: new Map(),
  mismatchOf: () => undefined,
};

/** @param errorAt the error that the resolver of `author` throws at this time, if any */
function serviceWith(errorAt: (nowMs: number) => string | undefined) {
  let [nowMs, lastId] = [0, 0];
  function author(): string {
    const message = errorAt(nowMs);
    if (message !== undefined) throw new Error(message);
    return "ann";
  }
  const ids = new Set<string>();
  const rootValue = {
    addNote: () => (ids.add(String(++lastId)), { id: lastId, author }),
    note: ({ id }: { id: string }) => (ids.has(id) ? { id, author } : null),
  };
  const socket = {
    on: (event: string, call: () => void) => (event === "connect" && call(), socket),
    destroy() {},
  };
  const client = {
    instance: { builtIn: () => ({ connect: () => socket }) },
    declared: { $openapi: {} },
    nowMs: () => nowMs++,
    startCount: () => 1,
    timeout: () => new AbortController().signal,
    // The deadline of the final check never expires.
    sleep: (ms: number) =>
      ms === DEADLINE_MS * 0.99 ? new Promise(() => {}) : Promise.resolve(void (nowMs += ms)),
    async fetch(_: unknown, { body }: { body: string }) {
      const { query, variables } = JSON.parse(body) as { query: string; variables: Record<string, unknown> };
      return Response.json(await graphql({ schema, source: query, rootValue, variableValues: variables }));
    },
  };
  return { ids, session: createSession(api, client as unknown as Client) };
}

async function problemsOf(
  withoutFaults: string | undefined,
  afterFaults: (nowMs: number) => string | undefined,
  losesNotes = false,
) {
  const baseline = await measureBaseline(serviceWith(() => withoutFaults).session);
  const { ids, session } = serviceWith(afterFaults);
  const call = { id: "add", machine: "api", signal: new AbortController().signal };
  const add = routes.find(({ creates }) => creates !== undefined) as (typeof routes)[number];
  await session.send(add, {}, call);
  if (losesNotes) ids.clear();
  const final = { ...call, id: "final", deadlineMs: DEADLINE_MS } as WorkloadCall;
  return (await finalCheck(session, baseline, final)).problems;
}

test.each([undefined, "Forbidden"])(
  "a nested field that keeps failing violates no-lasting-5xx, if its error without faults is %s",
  async (withoutFaults) => {
    expect(await problemsOf(withoutFaults, () => DOWN)).toMatchObject([
      { check: "no-lasting-5xx", note: expect.stringContaining(`the field author failed: ${DOWN}`) },
    ]);
  },
);

test.each<[string, string | undefined, (nowMs: number) => string | undefined]>([
  ["is denied", undefined, () => "Forbidden"],
  ["also fails without faults", "Unexpected error.", () => "Unexpected error."],
  ["recovers", undefined, (nowMs) => (nowMs < 30_000 ? DOWN : undefined)],
])("a nested field that %s is no problem", async (_, withoutFaults, afterFaults) => {
  expect(await problemsOf(withoutFaults, afterFaults)).toEqual([]);
});

test("a mutation whose nested field failed is still acknowledged, so its resource must not vanish", async () => {
  const problems = await problemsOf(undefined, (nowMs) => (nowMs < 2 ? DOWN : undefined), true);
  expect(problems).toMatchObject([{ check: "created-stays-readable" }]);
});

test("the reply to a recorded GraphQL request succeeds, and lists its failed fields", () => {
  const request = { method: "POST", path: "/graphql", query: {}, headers: {}, body: { query: "{ notes }" } };
  const errors = [{ message: DOWN, path: ["notes", 0, "tags", 1] }];
  const text = JSON.stringify({ data: { notes: [{ id: 1, tags: ["a", null] }] }, errors });
  expect(replyOf(request, { status: 200, headers: [], text })).toMatchObject({
    status: 200,
    failedFields: [{ name: "tags", message: DOWN }],
  });
});
