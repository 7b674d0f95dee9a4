import { expect, test } from "vitest";
import { optionsFor, planOf } from "../../../sim/engine/registry/registry.ts";
import { run } from "../../support/run-drawn.ts";
import { loadedScenario } from "../../support/scenario-files.ts";
import { createServiceFiles, runCalls } from "../../support/service-files.ts";
import { defined } from "../../support/defined.ts";

const { fileOf, load } = createServiceFiles();

// The first database of an installation takes many seconds on a busy machine.
const SCHEMA = `create table stock (id int primary key, n int not null check (n >= 0));
insert into stock values (1, 10);
create table orders (id serial primary key, at timestamptz default now(), key uuid default gen_random_uuid());`;

/** Clients that talk SQL themselves, each step with the name of a connection. */
const talking = (settings: string): string => `import pg from "pg";
import { defineSystem, postgres } from "cache-sim/node";
const connections = new Map();
async function connect(name) {
  const client = new pg.Client("postgres://shop:secret@db/shop" + (name.startsWith("?") ? name : ""));
  const told = [];
  client.on("error", (error) => told.push(error.code)).on("notification", ({ channel, payload }) => told.push([channel, payload]));
  connections.set(name, { client, told });
  await client.connect();
}
export const system = defineSystem({
  machines: { db: postgres({ server: "pglite", schema: ${JSON.stringify(SCHEMA)}, ...{ ${settings} } }) },
  operations: {
    talk: {
      async run({ input: [name, ...statement] }) {
        if (statement[0] === "end") return connections.get(name).client.end();
        if (statement[0] === "told") return connections.get(name).told;
        try {
          if (!connections.has(name)) await connect(name);
          const { rows, rowCount } = await connections.get(name).client.query(...statement);
          return rows.length > 0 ? rows.map((row) => Object.values(row).join()).join("; ") : rowCount;
        } catch (error) {
          return \`\${error.code} \${error.message}\`;
        }
      },
    },
    order: {
      async run() {
        const client = new pg.Client("postgres://db");
        client.on("error", () => {});
        await client.connect();
        const { rows } = await client.query("insert into orders default values returning *, random()");
        await client.end();
        return rows;
      },
    },
  },
});
`;

async function talk(name: string, settings: string, steps: readonly (readonly unknown[])[]) {
  const file = fileOf(`${name}.sim.ts`, talking(settings));
  const calls = steps.map((input) => ({ f: "talk", input: input as string[] }));
  const { outcome } = await runCalls(await load(file), file, calls, 400);
  return outcome.record.history.map(({ output, error }) => output ?? error);
}

/** The installed server shows what PostgreSQL itself responds to the same statements. */
test.each([
  ["default", ""],
  ["installed", 'server: "installed",'],
])(
  "each PostgreSQL client has its own transactions, statements, settings and errors: %s",
  async (name, server) => {
    const outputs = await talk(name, `${server} connectionsMax: 2`, [
      ["a", "begin"],
      ["a", "update stock set n = n - 1"],
      ["a", "commit"],
      ["a", "select n from stock where id = $1", [1]],
      ["a", "set search_path to pg_catalog"],
      ["b", "select n from stock"],
      ["a", "show search_path"],
      ["a", { name: "same", text: "select 1" }],
      ["b", { name: "same", text: "select 2" }],
      ["a", { name: "same", text: "select 1" }],
      ["a", "set shop.tenant = 'one'"],
      ["a", "create role clerk"],
      ["a", "set role clerk"],
      ["b", "select current_user, current_setting('shop.tenant', true)"],
      ["a", "select current_user, current_setting('shop.tenant', true)"],
      ["a", "reset role"],
      ["b", "listen sold"],
      ["a", "notify sold, 'one'"],
      ["b", "told"],
      ["a", "told"],
      ["b", "insert into stock values (1, 1)"],
      ["b", "selec"],
      ["b", "deallocate all"],
      ["b", { name: "same", text: "select 2" }],
      ["c", "select 1"],
    ]);
    expect(outputs).toEqual([
      null,
      1,
      null,
      "9",
      null,
      "9",
      "pg_catalog",
      "1",
      "2",
      "1",
      null,
      null,
      null,
      "postgres,",
      "clerk,one",
      null,
      null,
      null,
      [["sold", "one"]],
      [],
      '23505 duplicate key value violates unique constraint "stock_pkey"',
      '42601 syntax error at or near "selec"',
      null,
      '26000 prepared statement "same" does not exist',
      "53300 sorry, too many clients already",
    ]);
  },
);

test("custom settings stay private to their session, whichever syntax sets them", async () => {
  const a = "?options=-c%20app.first%3D1";
  const all = ["app.first", "app.bound", "app.quoted", "app.two.dots"].map(
    (name) => `current_setting('${name}', true)`,
  );
  const outputs = await talk("default", "", [
    [a, "select set_config($2, $1, false)", ["2", "app.bound"]],
    [a, 'set "app.quoted" = 3'],
    [a, "set app.two.dots to 4"],
    ["b", `select ${all.map((each, place) => `${each} as c${place}`).join()}`],
    [a, `select concat_ws(',', ${all.join()})`],
  ]);
  expect(outputs.slice(-2)).toEqual([",,,", "1,2,3,4"]);
});

test("switching PGlite between sessions with equal settings costs one extra statement", async () => {
  // PostgreSQL numbers the transactions of its one session.
  const number = "select split_part(virtualxid, '/', 2) from pg_locks where locktype = 'virtualxid'";
  const outputs = await talk("default", "", [
    // The first session that leaves has found the server's own settings.
    ["b", "set timezone = 'Europe/Rome'"],
    ["a", "set timezone = 'Asia/Tokyo'"],
    ["b", "set timezone = 'Asia/Tokyo'"],
    ["a", "select 1"],
    ["b", number],
    ["b", number],
    ["a", number],
    ["b", "set timezone = 'Europe/Rome'"],
    ["a", "show timezone"],
    ["b", "show timezone"],
  ]);
  expect(outputs.slice(4, 7).map((each) => Number(each) - Number(outputs[4]))).toEqual([0, 1, 3]);
  expect(outputs.slice(8)).toEqual(["Asia/Tokyo", "Europe/Rome"]);
});

test("a PostgreSQL setting changed inside a function affects only the calling session", async () => {
  const outputs = await talk("default", "", [
    ["a", "select 1"],
    ["b", "create function widen() returns void language plpgsql as $$ begin set work_mem = '9MB'; end $$"],
    ["a", "select widen()"],
    ["b", "show work_mem"],
    ["a", "show work_mem"],
  ]);
  expect(outputs.slice(-2)).toEqual(["4MB", "9MB"]);
});

test.each([
  ["discard all", []],
  ["deallocate all", [["sold", "one"]]],
])("%s does not affect the prepared statements or LISTENs of other clients", async (statement, reported) => {
  const prepared = { name: "one", text: "select 1" };
  const outputs = await talk("default", "", [
    ["a", prepared],
    ["b", prepared],
    ["a", "listen sold"],
    ["b", "listen sold"],
    ["b", statement],
    ["b", "notify sold, 'one'"],
    ["a", prepared],
    ["a", "deallocate all"],
    ["b", prepared],
    ["a", "told"],
    ["b", "told"],
  ]);
  expect(outputs.slice(6)).toEqual([
    "1",
    null,
    '26000 prepared statement "one" does not exist',
    [["sold", "one"]],
    reported,
  ]);
});

test("an open PGlite transaction blocks other clients, and is rolled back when its connection ends", async () => {
  const outputs = await talk("turns", "", [
    ["a", "begin"],
    ["a", "update stock set n = 0"],
    ["b", "select n from stock"],
    ["a", "end"],
    ["c", "select n, now() from stock"],
    ["c", "select pg_advisory_lock(1)"],
  ]);
  expect(outputs).toEqual([
    null,
    1,
    "no answer within 1000 ms",
    null,
    expect.stringMatching(/^10,Thu Jan 01 2026 00:00:0/) as string,
    "0A000 this PostgreSQL has one session, so advisory locks of sessions would keep nobody out",
  ]);
});

test("clients blocked by a transaction continue as soon as it commits", async () => {
  const file = fileOf(
    "next.sim.ts",
    `import pg from "pg";
import { defineSystem, postgres } from "cache-sim/node";
async function connect() {
  const client = new pg.Client("postgres://db");
  await client.connect();
  return client;
}
export const system = defineSystem({
  machines: { db: postgres({ server: "pglite", schema: "create table stock (n int); insert into stock values (10)" }) },
  operations: {
    buy: {
      async run() {
        const [first, ...others] = await Promise.all([connect(), connect(), connect()]);
        await first.query("begin");
        await first.query("update stock set n = n - 1");
        const found = others.map((client) => client.query("select n from stock"));
        await first.query("commit");
        return (await Promise.all(found)).map(({ rows }) => rows[0].n);
      },
    },
  },
});
`,
  );
  const { outcome } = await runCalls(await load(file), file, [{ f: "buy", input: null }]);
  expect(outcome.record.history.map(({ output, error }) => output ?? error)).toEqual([[9, 9]]);
});

test("a search_path set by the schema script, as pg_dump does, does not affect clients", async () => {
  const file = fileOf(
    "dumped.sim.ts",
    talking("").replace(
      JSON.stringify(SCHEMA),
      JSON.stringify(`select pg_catalog.set_config('search_path', '', false);
create table public.stock (n int);
insert into public.stock values (7);`),
    ),
  );
  const calls = [{ f: "talk", input: ["a", "select n from stock"] }];
  const { outcome } = await runCalls(await load(file), file, calls);
  expect(outcome.record.history.map(({ output }) => output)).toEqual(["7"]);
});

/** Clients that speak the protocol themselves: what each sends, and what it has been told 100 ms later. */
const speaking = (server: string): string => `import { connect } from "node:net";
import { defineSystem, postgres } from "cache-sim/node";
const message = (type, body) => {
  const head = Buffer.alloc(type.length + 4);
  head.write(type);
  head.writeInt32BE(body.length + 4, type.length);
  return Buffer.concat([head, Buffer.from(body, "latin1")]);
};
function messagesOf(bytes) {
  const told = [];
  for (let at = 0; at < bytes.length; at += 1 + bytes.readInt32BE(at + 1)) {
    const type = String.fromCharCode(bytes[at]);
    const body = bytes.subarray(at + 5, at + 1 + bytes.readInt32BE(at + 1)).toString("latin1");
    if (type === "D") told.push(body.slice(6));
    else if (type === "E") told.push(/\\0C(\\w+)/.exec(body)[1]);
    else if (type === "Z") told.push(type);
  }
  return told;
}
const sockets = {};
async function open(name) {
  const socket = (sockets[name] = connect(5432, "db"));
  socket.write(message("", "\\0\\x03\\0\\0user\\0shop\\0\\0"));
  await new Promise((resolve) => setTimeout(resolve, 100));
  socket.read();
}
export const system = defineSystem({
  machines: { db: postgres({ server: "${server}" }) },
  operations: {
    speak: {
      async run({ input: [name, ...messages] }) {
        if (!(name in sockets)) await open(name);
        if (messages[0] === "end") return sockets[name].destroy() && [];
        sockets[name].write(Buffer.concat(messages.map((each) => message(each[0], each.slice(1)))));
        await new Promise((resolve) => setTimeout(resolve, 100));
        return messagesOf(sockets[name].read() ?? Buffer.alloc(0));
      },
    },
  },
});
`;

async function speak(name: string, steps: readonly (readonly string[])[], server = "pglite") {
  const file = fileOf(`${name}.sim.ts`, speaking(server));
  const calls = steps.map((input) => ({ f: "speak", input }));
  const { outcome } = await runCalls(await load(file), file, calls, 400);
  return outcome.record.history.map(({ output, error }) => output ?? error);
}

const prepare = (statement: string): readonly string[] => [`P\0${statement}\0\0\0`, "H"];
const EXECUTE = [`B${"\0".repeat(8)}`, `E${"\0".repeat(5)}`, "S"];

test("a client that prepares a statement and goes idle blocks nobody, and can execute it later", async () => {
  const outputs = await speak("prepared", [
    ["a", ...prepare("select 'a is here'")],
    ["b", ...prepare("select 'b is here'")],
    ["b", ...EXECUTE],
    ["a", ...EXECUTE],
  ]);
  expect(outputs).toEqual([[], [], ["b is here", "Z"], ["a is here", "Z"]]);
});

test.each(["pglite", "installed"])(
  "a client that disconnects after a syntax error does not block others: %s",
  async (server) => {
    const steps = [
      ["a", ...prepare("selec")],
      ["a", "end"],
      ["b", "Qselect 1\0"],
    ];
    expect(await speak(`mistaken-${server}`, steps, server)).toEqual([["42601"], [], ["1", "Z"]]);
  },
);

test("a client that times out behind a transaction gets 55P03 for each queued query", async () => {
  const waits = Array.from({ length: 14 }, () => ["c", "S"]);
  const outputs = await speak("refused", [
    ["a", "Qbegin\0"],
    ["b", "Qselect 1\0", "Qselect 2\0", ...prepare("select 3")],
    ...waits,
    ["b", ...EXECUTE],
  ]);
  expect(outputs.at(-1)).toEqual(["55P03", "Z", "55P03", "Z", "55P03", "Z"]);
});

test("a PGlite run is unaffected by earlier runs in the same process", async () => {
  const file = fileOf("same.sim.ts", talking(""));
  const extended = await load(file);
  const digestOf = async (scenario: string, seed: number) => {
    const drawn = planOf(extended, { scenario: loadedScenario(scenario), policy: file }, seed);
    const plan = { ...drawn, operations: drawn.operations.filter(({ f }) => f === "order") };
    const { digest, record } = await run(plan, optionsFor(extended, plan));
    const orders = record.history.flatMap(({ output }) => (output as { readonly id: number }[] | null) ?? []);
    return { digest, orders };
  };
  const first = await digestOf("crash-restart", 1);
  const other = await digestOf("calm", 2);
  expect(await digestOf("crash-restart", 1)).toEqual(first);
  // What was committed before a crash is there after it, so that no number comes twice.
  expect(new Set(first.orders.map(({ id }) => id)).size).toBe(first.orders.length);
  expect(first.orders.length).toBeGreaterThan(20);
  expect(other.orders[0]).toMatchObject({ id: 1 });
  expect(defined(other.orders[0])).not.toEqual(first.orders[0]);
});

test.each([
  ["selec", /system\.machines\.db: schema:2: syntax error at or near "selec"/],
  ["./nowhere.sql", /system\.machines\.db: schema: there is no \/.*nowhere\.sql; paths are relative to/],
])("an invalid schema is rejected with the location of the error: %s", async (schema, problem) => {
  const text = schema.startsWith(".") ? schema : `create table a (b int);\n${schema} 1;`;
  const file = fileOf(
    `schema-${schema.length}.sim.ts`,
    `import { defineSystem, postgres } from "cache-sim/node";
export const system = defineSystem({
  machines: { db: postgres({ server: "pglite", schema: ${JSON.stringify(text)} }) },
  operations: { look: { run: () => 1 } },
});
`,
  );
  await expect(load(file)).rejects.toThrow(problem);
});

test("PGlite enforces statement and lock timeouts, and sleeps in virtual time", async () => {
  const outputs = await talk("turns", "", [
    ["a", "set statement_timeout = 100"],
    ["a", "update stock set n = 0 where pg_sleep(0.06)::text || pg_sleep_for('60 ms')::text = ''"],
    ["b", "select n, round(extract(epoch from clock_timestamp() - now()), 1) from stock, pg_sleep(0.3)"],
    ["b", "begin; update stock set n = 1"],
    ["a", "update stock set n = 2"],
    ["?lock_timeout=50", "update stock set n = 3"],
    ["b", "select pg_sleep(2)"],
  ]);
  const statement = "57014 canceling statement due to statement timeout";
  expect(outputs.slice(1, 3)).toEqual([statement, "10,0.3"]);
  expect(outputs.slice(4)).toEqual([
    statement,
    "55P03 canceling statement due to lock timeout",
    "no answer within 1000 ms",
  ]);
});

test.each([
  ["idle_in_transaction_session_timeout = 500", "select 1", "25P03", "10"],
  ["transaction_timeout = '1s'", "select 1", "25P04", "10"],
  ["idle_session_timeout = 500", "commit", "57P05", "0"],
])("PGlite ends a session with %s", async (setting, last, code, left) => {
  const outputs = await talk("default", "", [
    ["a", `set ${setting}`],
    ["a", "begin"],
    ["a", "update stock set n = 0"],
    ["a", last],
    ["b", "select n from stock"],
    ["a", "told"],
  ]);
  expect(outputs.slice(4)).toEqual([left, expect.arrayContaining([code])]);
});

test("PGlite keeps temporary objects private to each session, and rejects what it cannot isolate", async () => {
  const like = (pattern: RegExp): unknown => expect.stringMatching(pattern);
  const steps = [
    ["a", "create temp table stock (id serial primary key, n int)", null],
    ["a", "insert into stock (n) values (1)", 1],
    ["b", "select lastval()", like(/^55000/)],
    ["b", "select n from stock", "10"],
    ["b", "create temp table stock (id serial primary key)", null],
    ["b", "discard all", null],
    ["a", "select n from stock", "1"],
    ["a", "prepare one as select 1", null],
    ["b", "execute one", like(/^0A000 .* "one"/)],
    ["a", "execute one", "1"],
    ["a", "set session authorization pg_monitor", null],
    ["b", "select session_user", "postgres"],
    ["a", "select session_user", "pg_monitor"],
    ["a", "end", null],
    ["b", "prepare one as select 2", null],
    ["b", "select count(*) from pg_class where relpersistence = 't'", "0"],
    ["b", "select pg_terminate_backend(1)", like(/^0A000/)],
  ];
  const outputs = await talk(
    "default",
    "",
    steps.map((step) => step.slice(0, 2)),
  );
  expect(outputs).toEqual(steps.map((step) => step[2]));
});
