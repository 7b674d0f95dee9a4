// Tries the packed package with Node.js for Windows, under Wine: the tutorial, the hashes of plans against
// those on Linux, Ctrl-C, and `record`.
//
//   node .ci/platforms/wine.js [tutorial] [hashes] [interrupt] [record]
import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  watch,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { gunzipSync } from "node:zlib";
import { exactNodeBinary } from "../node-binary.js";
import { testedVersion } from "./project.js";

/** conda-forge has it for Windows. */
const NODE_VERSION = "22.22.2";
const FIXTURE = resolve("test/fixtures/portable");
const BIN = "node_modules/cache-sim/bin/cache-sim.js";
const TOOLS = resolve("node_modules/.cache/wine");
const WINDOWS_NODE = join(TOOLS, `node-${NODE_VERSION}`);

const pinned = (name) => `${name}@${testedVersion(name)}`;

/** Wine shows the root of Linux as Z:. */
const onWindows = (path) => `Z:${path.replaceAll("/", "\\")}`;
const run = (command, args, options) => execFileSync(command, args, { encoding: "utf8", ...options });
const npmInstall = (folder, ...args) => run("npm", ["install", "--silent", "--prefix", folder, ...args]);

const scratch = mkdtempSync(join(tmpdir(), "wine-"));
const env = {
  ...process.env,
  WINEPREFIX: join(TOOLS, "prefix"),
  WINEDEBUG: "-all",
  WINEPATH: onWindows(WINDOWS_NODE),
  // Rolldown's addon needs a DLL that Wine 8 lacks. It then takes its WebAssembly build, which it finds here.
  NODE_PATH: onWindows(join(TOOLS, "node_modules")),
  npm_config_offline: "true",
};

function install() {
  mkdirSync(TOOLS, { recursive: true });
  if (!existsSync(join(WINDOWS_NODE, "node.exe"))) {
    const source = ["--platform", "win-64", "-c", "conda-forge", `nodejs=${NODE_VERSION}`];
    run("micromamba", ["create", "-y", "-q", "-p", WINDOWS_NODE, ...source]);
  }
  npmInstall(TOOLS, "--force", `@rolldown/binding-wasm32-wasi@${testedVersion("rolldown")}`);
  // Node.js refuses the version of Windows that Wine claims by default.
  run("wine", ["winecfg", "-v", "win10"], { env, stdio: "ignore" });
}

const PACKAGES = `@20minutes/s3rver @electric-sql/pglite bcrypt express ioredis nodemailer pg postal-mime smtp-server`;
/** The compiler of tsx does not start under Wine 8. */
const LOADERS = ["ts-node@10.9.2", "typescript@5.9.3"];

/**
 * A folder with the package and those that the trials use. npm reaches no registry under Wine, so that of
 * Linux installs them, once.
 */
function createProject(folder, tarball) {
  const installed = join(scratch, "installed");
  if (!existsSync(installed))
    npmInstall(
      installed,
      "--no-bin-links",
      "--ignore-scripts",
      tarball,
      ...PACKAGES.split(" ").map(pinned),
      ...LOADERS,
    );
  mkdirSync(folder, { recursive: true });
  cpSync(join(installed, "package.json"), join(folder, "package.json"));
  // Hard links, where both are on one disk.
  const [from, to] = [installed, folder].map((each) => join(each, "node_modules"));
  run("cp", [statSync(from).dev === statSync(folder).dev ? "-al" : "-a", from, to]);
  return folder;
}

const LIMIT_MS = 1_800_000;
let outputCount = 0;

/** Node.js cannot use the pipes of Linux there, so it writes to a file. */
function startUnderWine(args, cwd) {
  const file = join(scratch, `output-${++outputCount}`);
  const output = openSync(file, "a");
  const stdio = ["ignore", output, output];
  const child = spawn("wine", [join(WINDOWS_NODE, "node.exe"), ...args], {
    cwd,
    env,
    stdio,
    timeout: LIMIT_MS,
    killSignal: "SIGKILL",
  });
  const text = () => readFileSync(file, "utf8");
  return { child, file, text, ended: once(child, "exit").then(([code]) => ({ code, text: text() })) };
}

async function tutorial(tarball) {
  const project = createProject(join(scratch, "my shop"), tarball);
  // The cmd.exe of Wine 8 cannot run the file that npm would write here.
  mkdirSync(join(project, "node_modules/.bin"));
  writeFileSync(
    join(project, "node_modules/.bin/cache-sim.cmd"),
    `@node "${onWindows(join(project, BIN))}" %*\r\n`,
  );
  const args = [resolve(".ci/platforms/tutorial.js"), tarball, project].map(onWindows);
  const { code, text } = await startUnderWine(args, scratch).ended;
  assert.equal(code, 0, text);
  return text.trim().split("\n").at(-1);
}

async function hashes(tarball) {
  const linux = createProject(join(scratch, "ci"), tarball);
  const laptop = join(env.WINEPREFIX, "drive_c/Ann's work/My Shop");
  rmSync(laptop, { recursive: true, force: true });
  createProject(laptop, tarball);
  for (const folder of [linux, laptop]) cpSync(FIXTURE, folder, { recursive: true });
  // Only git can say that it has converted a file that is no source, and Wine has no git.
  for (const name of readdirSync(FIXTURE).filter((each) => each !== "page.txt"))
    writeFileSync(join(laptop, name), readFileSync(join(FIXTURE, name), "utf8").replaceAll("\n", "\r\n"));

  const hashIn = (text) => /^trace hash +(\w+)$/m.exec(text)?.[1] ?? assert.fail(text);
  const onLinux = (...args) => run(exactNodeBinary(NODE_VERSION), [BIN, ...args], { cwd: linux });
  const drawn = (system) => ["outage.yaml", "--system", system, "--seed", "1"];
  writeFileSync(join(laptop, "plan.json"), onLinux("plan", ...drawn("./backends.sim.ts")));
  const trace = join(scratch, "trace.jsonl.gz");
  const withBackends = hashIn(onLinux("replay", ...drawn("./backends.sim.ts"), "--trace", trace));
  assert.match(
    String(gunzipSync(readFileSync(trace))),
    /"text":"order \[.*paid.*,200,.*ann@example/,
    "no order succeeded",
  );
  const alone = hashIn(onLinux("replay", ...drawn("./alone.sim.ts")));
  for (const [args, expected] of [
    [[BIN, "replay", "plan.json"], withBackends],
    [[BIN, "replay", ...drawn(".\\alone.sim.ts")], alone],
    // The simulator is on another drive than the project.
    [
      [onWindows(join(linux, BIN)), "replay", ...drawn("C:\\Ann's work\\My Shop\\backends.sim.ts")],
      withBackends,
    ],
  ]) {
    const { text } = await startUnderWine(args, laptop).ended;
    assert.equal(hashIn(text), expected, `${args.join(" ")}\n${text}`);
  }
  rmSync(laptop, { recursive: true });
  return `the same as on Linux: ${withBackends.slice(0, 16)} with backends, ${alone.slice(0, 16)} without`;
}

/** Wine turns SIGINT into Ctrl-C. */
async function interrupt(tarball) {
  const project = createProject(join(scratch, "hunt"), tarball);
  const args = [BIN, "hunt", "calm", "--policy", "abd", "--workers", "2"];
  const { child, file, ended } = startUnderWine(args, project);
  const watcher = watch(file);
  await Promise.race([once(watcher, "change"), ended]);
  watcher.close();
  child.kill("SIGINT");
  const { code, text } = await ended;
  assert.equal(code, 130, text);
  assert.match(text, /the same command resumes the hunt/);
  const left = readdirSync(join(project, "hunt")).filter((name) => /lock|\.tmp$/.test(name));
  assert.deepEqual(left, []);
  return text.trim().split("\n").at(-1);
}

const NOTES = `const app = express().use(express.json());
app.post("/notes", (request, response) => {
  const notes = [...JSON.parse(fs.readFileSync("notes.json", "utf8")), request.body];
  fs.writeFileSync("notes.json", JSON.stringify(notes));
  response.status(notes.length > 1 && process.env.NOTES_MODE === "open" ? 201 : 500).json({ id: notes.length });
});
const server = app.listen(process.env.PORT, "127.0.0.1", () => console.log("listening"));
`;
const IMPORTS = 'import fs from "node:fs";\nimport express from "express";\n';
const SERVICES = {
  "server.cjs": ["node server.cjs", 'const [fs, express] = [require("node:fs"), require("express")];\n'],
  "server.mjs": ["node --watch server.mjs", IMPORTS],
  "server.ts": [
    "node node_modules/ts-node/dist/bin.js -T server.ts",
    `${IMPORTS}type Note = { title: string };\n`,
  ],
};

async function record(tarball) {
  for (const [at, [file, [command, head]]] of Object.entries(SERVICES).entries()) {
    const project = createProject(join(scratch, `my notes ${at}`), tarball);
    const manifest = { name: "notes", scripts: { dev: command } };
    const tsconfig = { compilerOptions: { module: "commonjs", target: "es2022", esModuleInterop: true } };
    for (const [name, data] of Object.entries({
      "package.json": manifest,
      "tsconfig.json": tsconfig,
      "notes.json": [{}],
    }))
      writeFileSync(join(project, name), JSON.stringify(data));
    writeFileSync(join(project, file), head + NOTES);
    const port = 28_400 + at;
    const args = [BIN, "record", "--yes", "--", `PORT=${port}`, "NOTES_MODE=open", ...command.split(" ")];
    const { child, text, ended } = startUnderWine(args, project);
    while (!text().includes("listening") && child.exitCode === null) await sleep(200);
    const request = {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: '{"title":"Milk"}',
    };
    assert.equal(
      (await fetch(`http://127.0.0.1:${port}/notes`, request).catch(() => assert.fail(text()))).status,
      201,
    );
    child.kill("SIGINT");
    const { code } = await ended;
    assert.equal(code, 0, text());
    assert.match(text(), new RegExp(`Machines: notes \\(./${file}\\)[^]*1 of 1 writing operation works`));
    const kept = JSON.parse(readFileSync(join(project, ".cache-sim/notes.recorded/files.json"), "utf8"));
    assert.deepEqual(Object.keys(kept), ["./notes.json"]);
    await assert.rejects(fetch(`http://127.0.0.1:${port}/`), "the service still runs");
  }
  return `the recorded write works with ${Object.keys(SERVICES).join(", ")}`;
}

const TRIALS = { tutorial, hashes, interrupt, record };
install();
const [{ filename }] = JSON.parse(
  run("npm", ["pack", "--json", "--ignore-scripts", "--pack-destination", scratch]),
);
for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(TRIALS)) {
  try {
    console.log(`${name}: ${await TRIALS[name](join(scratch, filename))}`);
  } catch (error) {
    console.error(`${name}: ${error.message}\nIts files are in ${scratch}`);
    process.exitCode = 1;
  }
}
// Wine 8's taskkill cannot end a tree of processes, so `node --watch` outlives `record`. This ends only the
// processes of our own prefix.
spawnSync("wineserver", ["-k"], { env });
if (process.exitCode !== 1) rmSync(scratch, { recursive: true, force: true });
