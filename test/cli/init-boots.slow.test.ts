/** What `init` corrects so that a program starts. */
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { cache } from "../../sim/cache/adapter/cache-machine.ts";
import { propose } from "../../sim/services/init/propose.ts";
import { initResultSchema } from "../../sim/services/init/result.ts";
import { cli } from "../support/cli.ts";
import { isFull } from "../support/depth.ts";
import { projectOf } from "../support/user-project.ts";

async function init(cwd: string, ...flags: string[]) {
  const { stdout, stderr } = await cli(["init", "--json", ...flags], { cwd });
  expect(stderr).toBe("");
  const result = initResultSchema.parse(JSON.parse(stdout));
  return { ...result, text: readFileSync(join(cwd, result.file ?? ""), "utf8") };
}

const shop = (server: string): string =>
  projectOf({ "package.json": { name: "shop" }, "server.js": server }, ".");
const plain = (work: string): string => `require("http").createServer(async (q, r) => {
  if (q.url !== "/notes") return r.writeHead(404).end();
  try { ${work}; r.end("{}"); } catch { r.writeHead(500).end(); }
}).listen(80);`;
const ASKS_PROVIDER =
  plain(`const { plans, error } = await (await fetch("http://billing.example/plans")).json();
  if (error) throw error;
  plans.map(String)`);

test("a home, folders, the outputs of commands, and the fields of a stand-in's answer", async () => {
  const { text, writes } = await init(
    shop(`const { execSync, execFile, spawn } = require("child_process"), fs = require("fs");
    if (!process.env.HOME && !process.env.HOMEPATH) throw new Error("set HOME or HOMEPATH");
    fs.mkdirSync(process.env.HOME + "/.shop", { recursive: true });
    fs.appendFileSync("logs/shop.log", "");
    if (execSync("git rev-parse HEAD", { encoding: "utf8" }).trim().length !== 40) process.exit(1);
    spawn("npm", ["--version"]).stdout.on("data", async (version) => {
      const { stdout } = await require("util").promisify(execFile)("npm", ["--version"]);
      if (stdout === String(version)) ${ASKS_PROVIDER}
    });`),
  );
  expect(text).toContain('env: { HOME: "/home/node" }');
  expect(text).toContain('folders: ["/home/node", "./logs"]');
  expect(text).toMatch(/"git rev-parse": "1{40}\\n"/);
  expect(text).toContain('"npm --version": "1.0.0\\n"');
  expect(text).toContain('"GET /plans": () => ({ id: crypto.randomUUID(), plans: [] })');
  expect(writes).toMatchObject({ count: 1, workedCount: 1 });
});

test("a slow program is explored once, and still gets its machines", async () => {
  let seconds = 0;
  const { text, discovery } = await propose({
    root: shop(ASKS_PROVIDER),
    file: undefined,
    entry: undefined,
    answers: {},
    cache,
    cpuS: () => seconds,
    onBoot: () => void (seconds += 100),
  });
  expect(text).toContain('"billing.example": http({ routes: { "*"');
  expect(text).toContain('"POST /notes"');
  expect([...discovery.draft.notes].join()).toContain("not explored again");
});

test("the question names unset variables, also if the packages are elsewhere", async () => {
  const cwd = projectOf({
    "package.json": { name: "shop" },
    "server.js": 'require("texts"); if (!process.env.SHOP_MODE) throw new Error("not configured");',
  });
  const packages = projectOf({
    "texts/index.js": 'require("fs").readFileSync(__dirname + "/en.txt");',
    "texts/en.txt": "",
  });
  symlinkSync(packages, join(cwd, "node_modules"));
  const { question, trial } = await init(cwd);
  expect(trial.join()).toContain("not configured");
  expect(question?.problem).toBe("The program does not start. It has found these variables unset: SHOP_MODE");
});

test.runIf(isFull)("an account in variables with any prefix", async () => {
  const { text, writes } = await init(
    shop(`const express = require("express"), app = express().use(express.json());
    const { SHOP_USERNAME: name, SHOP_PASSWORD: secret } = process.env;
    app.post("/login", (q, r) => (name && q.body.username === name && q.body.password === secret ? r.json({ token: "t-1" }) : r.sendStatus(401)));
    app.post("/notes", (q, r) => r.sendStatus(q.get("authorization") === "Bearer t-1" ? 201 : 401));
    app.listen(80);`),
  );
  expect(text).toContain('SHOP_USERNAME: "admin"');
  expect(writes).toMatchObject({ count: 1, workedCount: 1 });
});

test.runIf(isFull)(
  "a server in a package gets one of its databases, its installation and its first account",
  async () => {
    const cwd = projectOf({
      "package.json": {
        name: "site",
        dependencies: { wiki: "1" },
        scripts: { start: "node node_modules/wiki/start.js", bootstrap: "node node_modules/wiki/install.js" },
      },
      "node_modules/wiki/package.json": { name: "wiki", optionalDependencies: { mysql2: "*", pg: "*" } },
      "node_modules/wiki/db.js": `const { MYSQL_HOST, PG_HOST, CLOUD_KEY } = process.env;
      if (MYSQL_HOST || CLOUD_KEY || !PG_HOST) throw new Error("no storage");
      module.exports = new (require("pg").Pool)({ host: PG_HOST, user: "app", database: "app" });`,
      "node_modules/wiki/install.js": `const db = require("./db.js"), env = { ...process.env };
      db.query("create table pages (id serial)").then(() => env.ADMIN_EMAIL && env.ADMIN_PASSWORD && env.LICENCE !== "none"
        && db.query("create table users (id serial)")).finally(() => db.end());`,
      "node_modules/wiki/start.js": `const db = require("./db.js");
      db.query("select from users").then(() => ${plain('await db.query("insert into pages default values")').slice(0, -1)});`,
    });
    symlinkSync(join(import.meta.dirname, "../clients/node_modules/pg"), join(cwd, "node_modules/pg"));
    const { text, writes } = await init(cwd);
    expect(text).toContain('ADMIN_EMAIL: "admin@example.com"');
    expect(text).not.toMatch(/MYSQL|CLOUD/);
    expect(writes).toMatchObject({ count: 1, workedCount: 1 });
    expect((await init(cwd, "--env", "LICENCE=none")).question?.problem).toContain("does not start");
  },
);

test("a note names the other port, if routes are not found", async () => {
  const { notes } = await init(
    shop(`const express = require("express");
    express().get("/", (q, r) => r.json({})).listen(8080);
    express().post("/users", (q, r) => r.json({})).listen(9876, "localhost");`),
  );
  expect(notes).toContain(
    "shop also listens on port 9876: if the routes that get 404 are there, set port: 9876 in operations and expose: true in its program, and run init again",
  );
});

test("interrupted after it has written the file, init says so", async () => {
  const cwd = shop(plain(""));
  writeFileSync(
    join(cwd, ".interrupt.cjs"),
    `if (require("worker_threads").isMainThread) {
      const watcher = require("fs").watch(".", (event, name) => {
        if (name !== "shop.sim.ts") return;
        watcher.close();
        process.kill(process.pid, "SIGINT");
      });
    }`,
  );
  const { code, stderr } = await cli(["init"], { cwd, env: { NODE_OPTIONS: "--require ./.interrupt.cjs" } });
  expect({ code, stderr }).toEqual({
    code: 130,
    stderr: "interrupted: ./shop.sim.ts is written: run init again to try it\n",
  });
  expect(readFileSync(join(cwd, "shop.sim.ts"), "utf8")).toContain("defineSystem");
});
