import { createServer } from "node:http";
import { GraphQLError, NoSchemaIntrospectionCustomRule } from "graphql";
import { createSchema, createYoga } from "graphql-yoga";
import { accounts, addProject, addTask, all, get, removeTask, updateProject } from "./store.mjs";

const typeDefs = `
  enum Colour { RED GREEN }
  type Project { id: ID!, name: String!, colour: Colour }
  type Task { id: ID!, title: String!, project: Project }
  type ProjectEdge { node: Project! }
  type ProjectConnection { edges: [ProjectEdge!]! }
  type FullError { message: String! }
  union TaskResult = Task | FullError
  type ProjectPayload { project: Project, query: Query }
  type Session { token: String! }
  input ProjectInput { name: String!, colour: Colour }
  input Account { email: String!, password: String! }
  type Query { projects(first: Int): ProjectConnection!, project(id: ID!): Project, task(id: ID!): Task }
  type Mutation {
    signUp(input: Account!): Boolean!
    login(input: Account!): Session!
    logout: Boolean
    createProject(input: ProjectInput!): ProjectPayload!
    updateProject(id: ID!, input: ProjectInput!): Project
    addTaskToProject(projectId: ID!, title: String!): TaskResult!
    deleteTask(id: ID!): Boolean!
  }`;

function refuse(code) {
  throw new GraphQLError("Refused", { extensions: { code } });
}
const guarded =
  (resolve) =>
  (_, input, { request }) =>
    accounts.of(request.headers.get("authorization")) ? resolve(input) : refuse("UNAUTHENTICATED");

const resolvers = {
  TaskResult: { __resolveType: ({ id }) => (id ? "Task" : "FullError") },
  Task: { project: ({ projectId }) => get("projects", projectId) },
  Query: {
    projects: guarded(() => ({ edges: all("projects").map((node) => ({ node })) })),
    project: guarded(({ id }) => get("projects", id)),
    task: guarded(({ id }) => get("tasks", id)),
  },
  Mutation: {
    signUp: (_, { input }) => accounts.signUp(input) || refuse("CONFLICT"),
    login: (_, { input }) => ({ token: accounts.logIn(input) ?? refuse("UNAUTHENTICATED") }),
    logout: () => true,
    createProject: guarded(({ input }) => ({ project: addProject(input) })),
    updateProject: guarded(({ id, input }) => updateProject(id, input)),
    addTaskToProject: guarded(async (input) =>
      get("projects", input.projectId)
        ? ((await addTask(input)) ?? { message: "Full" })
        : refuse("NOT_FOUND"),
    ),
    deleteTask: guarded(({ id }) => removeTask(id)),
  },
};

const plugins = [
  { onValidate: ({ addValidationRule }) => addValidationRule(NoSchemaIntrospectionCustomRule) },
];
createServer(createYoga({ schema: createSchema({ typeDefs, resolvers }), plugins })).listen(80);
