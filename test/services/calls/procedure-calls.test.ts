import { expect, test } from "vitest";
import { graphqlAccess, graphqlStatus, trpcStatus } from "../../../sim/services/calls/procedure-calls.ts";

test.each([
  [{ query: "{ notes { id } }" }, "read"],
  [{ query: '# mutation\nquery { find(text: "} mutation") }' }, "read"],
  [{ query: "fragment F on Note { id } mutation { add { ...F } }" }, "write"],
  [{ query: "query A { a } mutation B { b }", operationName: "A" }, "read"],
  [{ query: "query A { a } mutation B { b }", operationName: "B" }, "write"],
  [[{ query: "{ a }" }, { query: "mutation { b }" }], "write"],
  [{ query: "query planning" }, undefined],
  [{ query: { match: "all" } }, undefined],
])("the GraphQL request %j is classified as %s", (body, access) => {
  expect(graphqlAccess(JSON.stringify(body))).toBe(access);
});

const failed = (message: string, extensions?: object, path = ["add"]) => ({
  data: null,
  errors: [{ message, extensions, path }],
});
const INTERNAL = { code: "INTERNAL_SERVER_ERROR" };

test.each([
  [{ data: { notes: [] } }, 200],
  [{ data: { note: null } }, 200],
  [{ data: { add: { id: 1, owner: null } }, errors: [{ message: "Forbidden" }] }, 200],
  [{ data: { add: { note: { id: 1 }, userErrors: [] } } }, 200],
  [{ data: { add: { note: null, userErrors: [{ message: "Too long" }] } } }, 400],
  [{ data: { add: { __typename: "InsufficientStockError", quantityAvailable: 0 } } }, 400],
  [{ data: { remove: [{ result: "NOT_DELETED" }] } }, 400],
  [failed("No"), 400],
  [failed("No", { code: "UNAUTHENTICATED" }), 401],
  [failed("No", { code: "ENTITY_NOT_FOUND" }), 404],
  [failed("No", { ...INTERNAL, originalError: { statusCode: 409 } }), 409],
  [failed("Out of stock", INTERNAL), 400],
  [failed("No", INTERNAL), 500],
  [failed("Unexpected error."), 500],
  [failed("Connection terminated unexpectedly"), 500],
  [failed("Cannot read properties of undefined"), 500],
  [failed("Forbidden", {}, ["add", "owner"]), 500],
])("the GraphQL response %j maps to HTTP status %d", (body, status) => {
  expect(graphqlStatus(200, body)).toBe(status);
});

test("a tRPC batch gets the worst status of its calls", () => {
  const error = { data: { httpStatus: 409 } };
  expect(trpcStatus(207, [{ result: {} }, { error }])).toBe(409);
  expect(trpcStatus(200, [{ error: { json: error } }])).toBe(409);
  expect(trpcStatus(200, [{ result: {} }])).toBe(200);
});
