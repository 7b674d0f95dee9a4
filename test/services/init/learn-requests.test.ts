import { expect, test } from "vitest";
import { noteValidation, withBodyReads } from "../../../sim/services/init/observe/body-reads.ts";
import { type Caller, createCaller } from "../../../sim/services/init/observe/caller.ts";
import { findLogin } from "../../../sim/services/init/observe/find-login.ts";
import { routesOfTable } from "../../../sim/services/init/observe/given-operations.ts";
import { learnRequests } from "../../../sim/services/init/observe/learn-requests.ts";
import { watchMethods } from "../../../sim/services/init/observe/served-methods.ts";
import { withCreations } from "../../../sim/services/workloads/openapi/routes.ts";
import { passwordLogin } from "../../../sim/services/workloads/password-login.ts";
import type { Shape } from "../../../sim/services/workloads/route-table.ts";
import { defined } from "../../support/defined.ts";

function createDatabase(isNumeric: boolean) {
  const rows: { table: string; id: string }[] = [{ table: "leute", id: "leute_0" }];
  const [queries, changes]: [object[], object[]] = [[], []];
  const since = (all: object[]) => () => {
    const { length } = all;
    return () => all.slice(length);
  };
  const change = (table: string) => changes.push({ place: table, target: table, isInDatabase: true });
  function has(table: string, id: unknown) {
    queries.push({ text: `SELECT $1 [${String(id)}]`, tables: [table], isInsert: false });
    return rows.some((row) => row.table === table && row.id === String(id));
  }
  return {
    has,
    references(table: string, id: unknown, body: object) {
      const isFound = rows.some((row) => row.table === table && row.id === String(id));
      if (!isFound)
        queries.push({ text: JSON.stringify(body), tables: ["paare"], isInsert: true, missingIn: table });
      return isFound;
    },
    update: (table: string, id: unknown) => has(table, id) && change(table) > 0,
    insert(table: string) {
      const count = rows.filter((row) => row.table === table).length + 101;
      rows.push({ table, id: isNumeric ? String(count) : `${table}_${count}` });
      queries.push({ text: "INSERT", tables: [table], isInsert: true });
      change(table);
      return { id: rows.at(-1)?.id };
    },
    watchQueries: since(queries),
    watchChanges: since(changes),
  };
}

/** It returns a status, or a body. False is 404. */
type Handler = (request: {
  db: ReturnType<typeof createDatabase>;
  id: string;
  body: Record<string, unknown>;
  headers: Record<string, string>;
}) => unknown;
type Service = Record<string, readonly [Shape, Handler]>;

function withCaller<T>(service: Service, isNumeric: boolean, work: (caller: Caller) => Promise<T>) {
  const db = createDatabase(isNumeric);
  function fetch(url: string, { method = "", body = "", headers = {} }) {
    const request = `${method} ${new URL(url).pathname}`;
    const [, handle] = service[request] ?? service[request.replace(/[^/]*$/, ":id")] ?? [];
    const id = request.split("/").at(-1) ?? "";
    const result = handle?.({ db, id, body: JSON.parse(body || "{}"), headers }) || 404;
    return Promise.resolve(
      typeof result === "number" ? new Response("", { status: result }) : Response.json(result),
    );
  }
  return withBodyReads((reads) =>
    work(createCaller({ ...db, fetch, timeout() {} } as never, "api", 80, reads)),
  );
}

async function learned(service: Service, { isNumeric = false, isDescribed = false, ids = {} } = {}) {
  const table = Object.fromEntries(Object.entries(service).map(([request, [shape]]) => [request, shape]));
  return withCaller(service, isNumeric, (caller) =>
    learnRequests(caller, withCreations(routesOfTable(table, "")), {
      table: isDescribed ? {} : table,
      written: new Set(),
      given: { table: undefined, ids },
      learned: new Map(),
      account: ["ann@example.com"],
      methods: watchMethods(caller, [], ""),
      sockets: { visited() {} },
    }),
  );
}

const CREATIONS: Service = {
  "POST /a/neu": [{}, ({ db }) => db.insert("hunde")],
  "POST /b/neu": [{}, ({ db }) => db.insert("katzen")],
};

test.each([true, false])(
  "an id parameter is linked to the route that fills the table it is looked up in (numeric: %s)",
  async (isNumeric) => {
    const { ids } = await learned(
      {
        ...CREATIONS,
        "PUT /c/:id": [{}, ({ db, id }) => db.update("katzen", id)],
        "PUT /d/:id": [{}, ({ db, id }) => ({ isFound: db.update("hunde", id) })],
        "PUT /e/:id": [{}, ({ db, id }) => db.update("junge", id)],
        "POST /f/:id": [{}, ({ db, id }) => db.has("katzen", id) && db.insert("junge")],
        "POST /g": [
          { x: "string", y: "string" },
          ({ db, body }) => db.has("katzen", body["x"]) && db.update("hunde", body["y"]),
        ],
      },
      { isNumeric },
    );
    expect(ids).toEqual({
      "PUT /c/:id": { id: "POST /b/neu" },
      "PUT /d/:id": { id: "POST /a/neu" },
      "PUT /e/:id": { id: "POST /f/:id" },
      "POST /f/:id": { id: "POST /b/neu" },
      "POST /g": { x: "POST /b/neu", y: "POST /a/neu" },
    });
  },
);

test("init learns which route creates each id field of a request from the tables named in foreign key errors", async () => {
  const handle: Handler = ({ db, body }) =>
    db.references("katzen", body["y"], body) && db.references("hunde", body["x"], body) && db.insert("paare");
  const service: Service = {
    ...CREATIONS,
    "POST /c": [{ n: "integer", x: "integer", y: "integer" }, handle],
  };
  expect((await learned(service, { isNumeric: true })).ids).toEqual({
    "POST /c": { x: "POST /a/neu", y: "POST /b/neu" },
  });
});

test("init links the same id field name in two routes to the different routes that create their rows", async () => {
  const below = (parent: string, table: string): Service[string] => [
    { wo: "string" },
    ({ db, body }) => db.has(parent, body["wo"]) && db.insert(table),
  ];
  const { ids } = await learned({
    ...CREATIONS,
    "POST /c": below("katzen", "junge"),
    "POST /d": below("junge", "enkel"),
  });
  expect(ids).toEqual({ "POST /c": { wo: "POST /b/neu" }, "POST /d": { wo: "POST /c" } });
});

test("init does not take a route for the source of an id if using that id is accepted but changes no row", async () => {
  const handle: Handler = ({ db, id }) => (id.includes("_") ? { isFound: db.update("fische", id) } : 400);
  expect((await learned({ ...CREATIONS, "PUT /c/:id": [{}, handle] })).ids).toEqual({});
});

test.each([
  ["bob@example.com", { "PUT /c/:id": { id: "GET /alle" } }],
  ["ann@example.com", {}],
])(
  "init takes ids from a listing only if they belong to another user: a listing with %s gives %j",
  async (email, expected) => {
    const { ids } = await learned({
      "GET /alle": [null, () => [{ id: "leute_0", email }]],
      "PUT /c/:id": [{}, ({ db, id }) => db.update("leute", id)],
    });
    expect(ids).toEqual(expected);
  },
);

test("an id source configured by the user is not overwritten", async () => {
  const ids = { "PUT /c/:id": { id: "POST /a/neu" } };
  const service: Service = { ...CREATIONS, "PUT /c/:id": [{}, ({ db, id }) => db.update("katzen", id)] };
  expect((await learned(service, { ids })).ids).toEqual(ids);
});

test.each([400, 401])(
  "when a validator responds %i, init learns a new body only for the route whose body was rejected",
  async (status) => {
    const validated =
      (minLength: number): Handler =>
      ({ db, body }) => {
        noteValidation({ ...body }, () => ({ properties: { text: { minLength } }, required: ["text"] }));
        return String(body["text"]).length >= minLength ? db.insert("hunde") : status;
      };
    const { bodies } = await learned(
      { "POST /a": [{ text: "string" }, validated(40)], "POST /b": [{ text: "string" }, validated(2)] },
      { isDescribed: true },
    );
    expect(bodies).toEqual({ "POST /a": { text: "string(40..)" } });
  },
);

const BASIC = `Basic ${btoa("ann:pw")}`;

test.each([
  ["checks it", (header?: string) => (header === BASIC ? [] : 401), { authorization: BASIC }],
  ["only refuses it otherwise", (header?: string) => (header ? 403 : 401), undefined],
])(
  "init chooses Basic authentication only if it succeeds: a service that %s",
  async (_, answer, expected) => {
    const routes = routesOfTable({ "GET /a": null }, "");
    const leads = { accounts: [{ name: "ann", password: "pw" }], variables: {}, texts: [] };
    const login = await withCaller(
      { "GET /a": [null, ({ headers }) => answer(headers["authorization"])] },
      false,
      (caller) => findLogin(caller, routes, routes, leads as never),
    );
    expect({ ...login }.headers).toEqual(expected);
  },
);

test.each(["rejects", "ignores"])(
  "an optional id array is linked to the route that creates the ids when the service %s unknown ids",
  async (reaction) => {
    const handle: Handler = ({ db, body }) => {
      const properties = {
        text: { type: "string" },
        wo: { type: "array", minItems: 2, items: { type: "integer" } },
      };
      noteValidation(body, () => ({ properties, required: ["text"] }));
      if (body["text"] === undefined) return 400;
      const wanted = [body["wo"] ?? []].flat().slice(-1);
      const found = wanted.filter((id) => db.has("katzen", id));
      if (found.length < wanted.length && reaction === "rejects") return 404;
      if (found.length > 0) db.insert("paare");
      return db.insert("junge");
    };
    const { ids } = await learned({ ...CREATIONS, "POST /c": [{}, handle] }, { isNumeric: true });
    expect(ids).toEqual({ "POST /c": { wo: "POST /b/neu" } });
  },
);

test.each(["nummer", "username"])(
  "two distinct users can sign up and sign in when the field %s must match a pattern",
  async (name) => {
    const pattern = /^K[1-4]{6}$/;
    const users = new Set<unknown>();
    const validated = (handle: (user: unknown) => unknown): Service[string] => [
      {},
      ({ body }) => {
        noteValidation(body, () => ({
          properties: { [name]: { pattern: pattern.source } },
          required: [name, "password"],
        }));
        return pattern.test(String(body[name])) ? handle(body[name]) : 400;
      },
    ];
    const service: Service = {
      "POST /signup": validated((user) => (users.has(user) ? 409 : users.add(user))),
      "POST /login": validated((user) => (users.has(user) ? { token: user } : 401)),
      "GET /a": [null, ({ headers }) => (users.has(headers["authorization"]?.slice(7)) ? [] : 401)],
    };
    const routes = routesOfTable({ "POST /signup": {}, "POST /login": {}, "GET /a": null }, "");
    await withCaller(service, false, async (caller) => {
      const login = await findLogin(caller, routes, routes, {
        accounts: [],
        variables: {},
        texts: [],
      } as never);
      users.clear();
      for (const user of [1, 2]) await passwordLogin(defined(login?.settings))({ ...caller, user } as never);
    });
    expect(users.size).toBe(2);
  },
);
