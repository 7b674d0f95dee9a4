import { join } from "node:path";
import { buildSchema, execute, graphql, introspectionFromSchema, parse, validate } from "graphql";
import { expect, test } from "vitest";
import { graphqlProcedures } from "../../../sim/services/workloads/graphql/graphql-procedures.ts";
import { askForSchema, readSchema } from "../../../sim/services/workloads/graphql/read-schema.ts";
import { encodeRequest } from "../../../sim/services/workloads/openapi/encode-request.ts";
import { drawInput } from "../../../sim/services/workloads/openapi/inputs.ts";
import { procedureRoutes } from "../../../sim/services/workloads/openapi/procedures.ts";
import { writeProject } from "../../support/project.ts";

const schema = buildSchema(`
  scalar Upload
  interface Node { id: ID! }
  type NoteDto implements Node { id: ID!, title: String, tags: [Tag!]!, excerpt(length: Int!): String }
  type Tag implements Node { id: ID!, title: String!, rank: Int }
  type Page { items: [NoteDto!]!, total: Int! }
  type Payload { note: NoteDto, query: Query }
  union Found = NoteDto | Tag
  input Filter { title: String, or: [Filter!] }
  input Where { id: ID! }
  input Change { title: String, file: Upload }
  type TagMutations { create(title: String!): Tag, delete(id: ID!): Boolean }
  type Query {
    notes(filter: Filter): Page!
    note(id: ID, slug: String): NoteDto
    tagsOfNote(noteId: ID!): [Tag!]!
    search(text: String!): [Found!]!
    login(name: String!, password: String!): String
  }
  type Mutation {
    noteCreate(input: Change!): Payload
    updateOneNote(where: Where!, data: Change!): NoteDto
    deleteNotes(ids: [ID!]!): Int
    addTagToNote(noteId: ID!, tagId: ID!): NoteDto
    removeTagFromNote(noteId: ID!, tagId: ID!): NoteDto
    publishNote(id: ID!): Boolean
    clearDrafts: Int
    tag: TagMutations
  }`);
const routes = procedureRoutes(graphqlProcedures(schema, "/graphql"), new Set());

test("each GraphQL field is mapped to an equivalent REST method and path", () => {
  expect(Object.fromEntries(routes.map(({ label, method, path }) => [label, `${method} ${path}`]))).toEqual({
    "query notes": "GET /not",
    "query note": "GET /not/{id}",
    "query tagsOfNote": "GET /tag",
    "query search": "GET /search",
    "query login": "POST /login",
    "mutation noteCreate": "POST /not",
    "mutation updateOneNote": "PATCH /not/{id}",
    "mutation deleteNotes": "DELETE /not/{id}",
    "mutation addTagToNote": "POST /tag/{tagId}/addTagToNote",
    "mutation removeTagFromNote": "POST /tag/{tagId}/removeTagFromNote",
    "mutation publishNote": "POST /not/{id}/publishNote",
    "mutation clearDrafts": "DELETE /draft",
    "mutation tag.create": "POST /tag",
    "mutation tag.delete": "DELETE /tag/{id}",
  });
});

test("every generated GraphQL request is valid according to graphql-js", async () => {
  for (const route of routes) {
    for (const seed of [0, 1, 2, 3]) {
      const { body } = encodeRequest(route, drawInput(route, new Map(), seed));
      const { query, variables } = JSON.parse(body ?? "") as { query: string; variables: object };
      expect(validate(schema, parse(query))).toEqual([]);
      // Wrong variables give no `data`.
      const variableValues = { ...variables };
      expect(await execute({ schema, document: parse(query), variableValues })).toHaveProperty("data");
    }
  }
});

test.each(["has isOneOf", "lacks isOneOf", "is refused"])(
  "an input with @oneOf gets one field if the introspection %s",
  async (kind) => {
    const shop = buildSchema(`
      input Method @oneOf { card: String, transfer: String, voucher: String }
      type Query { count: Int }
      type Mutation { pay(method: Method!): Int }`);
    const served = await askForSchema(
      async (_, body) => {
        const source = String(Object(body).query);
        return kind === "is refused" || (kind === "lacks isOneOf" && source.includes("isOneOf"))
          ? { status: 400, text: '{"errors":[{"message":"no"}]}', location: undefined }
          : {
              status: 200,
              text: JSON.stringify(await graphql({ schema: shop, source })),
              location: undefined,
            };
      },
      "/graphql",
      {
        start: () => undefined,
        introspect: async () => (kind === "has isOneOf" ? undefined : introspectionFromSchema(shop)),
      },
    );
    const counts = procedureRoutes(graphqlProcedures(served, "/graphql"), new Set())
      .filter(({ label }) => label === "mutation pay")
      .flatMap((route) => [0, 1, 2, 3].map((seed) => encodeRequest(route, drawInput(route, new Map(), seed))))
      .map(({ body }) => Object.keys(Object(JSON.parse(body ?? "")).variables.method).length);
    expect(counts).toEqual([1, 1, 1, 1]);
  },
);

test("a GraphQL schema split across files is merged, and a syntax error is reported with its location", () => {
  const folder = writeProject({
    "a.graphql": "\uFEFFextend type Mutation { add: Int @auth }\r\ntype Query { a: Int }",
    "b.graphql": "type Query { b: Int }",
    "c.graphql": "\ntype {",
  });
  const read = (...files: string[]) => readSchema(files, join(folder, "a.sim.ts"));
  const names = graphqlProcedures(read("a.graphql", "b.graphql"), "/").map(({ name }) => name);
  expect(names).toEqual(["a", "b", "add"]);
  expect(() => read("a.graphql", "c.graphql")).toThrow("c.graphql:2:6: Syntax Error");
  expect(() => read("d.graphql")).toThrow("cannot read d.graphql: ENOENT");
});
