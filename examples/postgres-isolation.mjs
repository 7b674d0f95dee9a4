/**
 * Which anomalies does each isolation level of PostgreSQL permit? This records what clients see while they
 * read and append to the same few rows, and cache-sim judges it:
 *
 *     node examples/postgres-isolation.mjs reports/postgres
 *     npx cache-sim check reports/postgres --expect serializable
 *
 * PostgreSQL must be installed, as by `apt install postgresql`. The server that this starts has its files in
 * a temporary folder, listens on no port, and ends with the script.
 */
import { execFileSync, spawn } from "node:child_process";
import { chownSync, createWriteStream, mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { createInterface } from "node:readline";

const CLIENTS = 8;
const TRANSACTIONS = 60; // of each client
const KEYS = ["x", "y", "z"];
/** What a transaction fails with that another one has met: could not serialize, and deadlock. */
const CONFLICTS = new Set(["40001", "40P01"]);
const LEVELS = ["read committed", "repeatable read", "serializable"];

const [results] = process.argv.slice(2);
if (results === undefined) {
  console.error("usage: node examples/postgres-isolation.mjs FOLDER, where the histories are to be written");
  process.exit(2);
}

// Debian does not put the server on the path.
const debian = "/usr/lib/postgresql";
const versions = (() => {
  try {
    return readdirSync(debian).sort((a, b) => Number(b) - Number(a));
  } catch {
    return [];
  }
})();
const path = [...versions.map((version) => join(debian, version, "bin")), process.env.PATH].join(delimiter);
const env = { ...process.env, PATH: path };
// The server refuses to run as root.
const id = (flag) => Number(execFileSync("id", [flag, "postgres"], { encoding: "utf8" }));
const user = process.getuid() === 0 ? { uid: id("-u"), gid: id("-g") } : {};

mkdirSync(results, { recursive: true });
const folder = mkdtempSync(join(tmpdir(), "postgres-"));
if (user.uid !== undefined) chownSync(folder, user.uid, user.gid);
const options = { env, cwd: folder, ...user };
execFileSync("initdb", ["-D", "data", "-U", "postgres", "-A", "trust", "--no-sync"], options);
const settings = [
  "listen_addresses=",
  `unix_socket_directories=${folder}`,
  "fsync=off",
  "deadlock_timeout=10ms",
];
const flags = settings.flatMap((setting) => ["-c", setting]);
const server = spawn("postgres", ["-D", "data", ...flags], { ...options, stdio: "ignore" });
const ended = new Promise((resolve) => server.once("exit", resolve));
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => server.kill("SIGINT"));
try {
  for (const level of LEVELS) await record(level, join(results, `${level.replace(" ", "-")}.jsonl`));
} finally {
  server.kill("SIGINT");
  await ended;
  rmSync(folder, { recursive: true });
}

async function record(level, file) {
  const first = await connect();
  await first.ask("drop table if exists lists;");
  await first.ask("create table lists (key text primary key, list text[] not null);");
  for (const key of KEYS) await first.ask(`insert into lists values ('${key}', '{}');`);
  first.close();

  const history = createWriteStream(file);
  const clients = Array.from({ length: CLIENTS }, async (_, index) => {
    const process = `c${index + 1}`;
    const session = await connect();
    for (let number = 1; number <= TRANSACTIONS; number++) {
      const input = drawTransaction(`${process}:${number}`);
      const callUs = nowUs();
      const answer = await transact(session, level, input);
      const operation = { process, f: "txn", input, ...answer, callUs, returnUs: nowUs() };
      history.write(`${JSON.stringify(operation)}\n`);
    }
    session.close();
  });
  await Promise.all(clients);
  await new Promise((resolve) => history.end(resolve));
  console.log(file);
}

/** Each value is written once, so that it says who wrote it. */
function drawTransaction(value) {
  return Array.from({ length: 2 + Math.floor(Math.random() * 3) }, (_, place) => {
    const key = KEYS[Math.floor(Math.random() * KEYS.length)];
    return Math.random() < 0.5 ? ["r", key, null] : ["append", key, `${value}.${place}`];
  });
}

async function transact(session, level, parts) {
  const output = [];
  const statements = parts.map(([f, key, value]) =>
    f === "r"
      ? `select array_to_json(list) from lists where key = '${key}';`
      : `update lists set list = array_append(list, '${value}') where key = '${key}';`,
  );
  await session.ask(`begin isolation level ${level};`);
  for (const [place, statement] of [...statements, "commit;"].entries()) {
    const { rows, error } = await session.ask(statement);
    if (error !== null) {
      await session.ask("rollback;");
      if (!CONFLICTS.has(error)) throw new Error(`${error}: ${statement}`);
      return { result: "fail" };
    }
    const part = parts[place];
    if (part !== undefined) output.push(part[0] === "r" ? ["r", part[1], JSON.parse(rows[0])] : part);
  }
  return { result: "ok", output };
}

/** A session of psql, which is asked one statement after the other. */
async function connect() {
  for (let attempt = 1; attempt <= 100; attempt++) {
    const psql = spawn("psql", ["-XAtq", "-h", folder, "-U", "postgres"], {
      env,
      stdio: ["pipe", "pipe", "ignore"],
    });
    psql.stdin.on("error", () => undefined);
    const lines = createInterface({ input: psql.stdout })[Symbol.asyncIterator]();
    const session = { ask, close: () => psql.stdin.end() };
    async function ask(statement) {
      psql.stdin.write(`${statement}\n\\echo :ERROR :SQLSTATE\n`);
      const rows = [];
      for (;;) {
        const { value, done } = await lines.next();
        if (done) throw new Error(`psql ended at: ${statement}`);
        const [, hasFailed, code] = /^(true|false) (\w{5})$/.exec(value) ?? [];
        if (hasFailed !== undefined) return { rows, error: hasFailed === "true" ? code : null };
        rows.push(value);
      }
    }
    const isUp = await session.ask("select 1;").then(
      () => true,
      () => false,
    );
    if (isUp) return session;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  throw new Error("the server did not start within 10 s");
}

function nowUs() {
  return Math.round(performance.now() * 1000);
}
