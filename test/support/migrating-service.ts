/**
 * A service that migrates its database at its first start, and generates a key that it stores both in the
 * database and on its disk.
 */
import type { ServiceFiles } from "./service-files.ts";

const SERVER = `import { randomUUID } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import pg from "pg";
const pool = new pg.Pool({ connectionString: "postgres://db" }).on("error", () => {});
const rowsOf = async (...query) => (await pool.query(...query)).rows;
const [{ old }] = await rowsOf("select to_regclass('notes') is not null as old");
if (!old || process.env.ONLY_ONCE) {
  console.log("migrating");
  await rowsOf("create table notes (id serial, text text); create table keys (key text, at timestamptz default now())");
  for (let step = 0; step < Number(process.env.STEPS); step++) await rowsOf("comment on table notes is '" + step + "'");
  writeFileSync("key", randomUUID());
  await rowsOf("insert into keys values ($1)", [readFileSync("key", "utf8")]);
}
const [{ key, past }] = await rowsOf("select key, at < now() - interval '1 minute' as past from keys");
if (!existsSync("key") || key !== readFileSync("key", "utf8")) throw new Error("the key is lost");
console.log(past ? "made long ago" : "made just now");
// Long enough for V8's code cache: ${"-".repeat(6000)}
createServer(async ({ method }, response) => {
  try {
    if (method === "POST" && existsSync("closed")) return response.writeHead(403).end();
    const sql = method === "POST" ? "insert into notes (text) values ('a') returning id" : "select * from greetings";
    response.setHeader("content-type", "application/json").end(JSON.stringify((await rowsOf(sql))[0]));
  } catch {
    response.writeHead(500).end();
  }
}).listen(80);
`;

const SEED = `import { readFileSync } from "node:fs";
import pg from "pg";
const client = new pg.Client("postgres://db");
await client.connect();
await client.query("create table greetings as select '" + readFileSync("greeting.txt", "utf8") + "' as text");
await client.end();
`;

/**
 * Writes the service's files, and returns the path of its machine file.
 *
 * @param settings the options of the service's `program()`, as source text
 */
export function migratingService({ fileOf }: ServiceFiles, name: string, settings: string): string {
  fileOf("server.mjs", SERVER);
  fileOf("seed.mjs", SEED);
  fileOf("greeting.txt", "hello");
  return fileOf(
    `${name}.sim.mjs`,
    `import { defineSystem, postgres, program, routes } from "cache-sim/node";
export const system = defineSystem({
  machines: { api: program("./server.mjs", { ${settings} }), db: postgres({ server: "installed", setup: program("./seed.mjs") }) },
  operations: routes({ "GET /greeting": null, "POST /notes": {} }),
});`,
  );
}

export const BRIEF_SCENARIO = {
  name: "brief",
  story: "A crash among a few requests.",
  workload: { clients: 2, operations: 6 },
  faults: [{ kind: "crash", count: 1, lasts: "100ms", between: "1500ms..2s" }],
  swarm: false,
  phases: { safety: "2s", settle: "1s" },
};
