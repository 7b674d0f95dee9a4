// Packs both packages once, and runs trials on them: `node .ci/installs.js [TRIAL...]`. By default, all.
//
//   lint     checks the size, the manifest and the types of the tarballs
//   cache    installs phyxius-cache alone: its size, a program, three servers, the types; then beside cache-sim
//   commonjs uses both packages from CommonJS: on Node.js, in Jest, in bundles of esbuild, and with TypeScript 5
//   upgrade  replaces the servers of the previous release by those of phyxius-cache, one at a time, on the same logs
//   node-N   installs the tarball into an empty project on Node.js N, and uses it: commands, a program, a test, the types
//   runners-N runs the conformance suite of the test adapters in Vitest, Jest and node:test, on Node.js N
//   locked   installs the tarball into a project that has older versions of our dependencies, none of which may move
//   git      installs the last commit from a git URL, which must give the same files
//   npm-12   does the same with npm 12, which refuses a git URL without the README's setting
import { exec, execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import { writeCommonJs } from "../build/commonjs.js";
import { lockedPackages, stop } from "../build/install.js";
import { pruneDependencies } from "../build/prune.js";
import { isOfCache } from "../build/types.js";
import { PREVIOUS_RELEASE, withRelease } from "./earlier-release.js";
import { nodeBinary } from "./node-binary.js";
import { tryRunners } from "./runners.js";
import { tryServers, upgradeServers } from "./upgrade-servers.js";

/**
 * Each with the newest Vitest and fast-check that run on it. Types depend only on these two, so each pair is
 * compiled once.
 */
const VERSIONS = [
  { node: "20", vitest: "4", fastCheck: "4", checksTypes: true },
  { node: "22", vitest: "5", fastCheck: "5", checksTypes: false },
  { node: "24", vitest: "5", fastCheck: "5", checksTypes: true },
];

/** This version builds the package from a git URL. */
const newest = VERSIONS.at(-1);

/**
 * Older versions of our dependencies, of theirs, and of optional peers. npm saves each with a caret, which
 * admits ours.
 */
const OLDER = `zod@4.1.5 ws@8.18.0 yaml@2.6.0 graphql@16.8.1 immutable@5.0.3 prom-client@15.1.0 socket.io-client@4.7.5
  debug@4.3.4 ms@2.1.2 @opentelemetry/api@1.3.0 rolldown@1.0.0 fast-check@4.0.0 @electric-sql/pglite@0.3.14 smtp-server@2.0.3`;

/** An install may not grow beyond these. */
const PACKAGES_MAX = 84;
const MEGABYTES_MAX = 74;
const CACHE_BYTES_MAX = 6_000_000;
const TARBALL_BYTES_MAX = 10_000_000;

const JEST = "jest@30.5.2";

/** TypeScript 5 is the last that resolves modules as Node.js 10 did, its default under `commonjs`. */
const COMMONJS_TOOLS = `${JEST} esbuild@0.28.2 typescript@5.9.3 @types/node@20`;

/** The longest comes first. */
const TRIALS = new Map([
  ["git", () => tryGitUrl(newest, "11")],
  ["npm-12", () => tryGitUrl(newest, "12")],
  ...VERSIONS.map((version) => [`node-${version.node}`, () => tryTarball(version)]),
  ...VERSIONS.map((version) => [`runners-${version.node}`, () => tryAdapters(version)]),
  ["upgrade", tryUpgrade],
  ["commonjs", tryCommonJs],
  ["cache", tryCachePackage],
  ["locked", tryLockedProject],
  ["lint", lintTarballs],
]);
const waiting = process.argv.length > 2 ? process.argv.slice(2) : [...TRIALS.keys()];
for (const name of waiting)
  if (!TRIALS.has(name)) stop(`no trial is called "${name}": choose from ${[...TRIALS.keys()].join(", ")}`);

const trial = resolve(".ci/trial");
const tool = (name) => `"${resolve("node_modules/.bin", name)}"`;
const folder = mkdtempSync(join(tmpdir(), "installs-"));

/** Runs an npm command that packs, and returns the path of the tarball. */
function pack(...command) {
  const output = execFileSync("npm", [...command, "--json", "--pack-destination", folder], {
    encoding: "utf8",
  });
  return join(folder, Object.values(JSON.parse(output))[0].filename);
}

const cacheTarball = pack("run", "-s", "pack:cache", "--");
// `prepack` would also replace the bundle, which tests may be running meanwhile.
pruneDependencies();
await writeCommonJs(".");
const tarball = pack("pack", "--ignore-scripts");
execFileSync("tar", ["-xzf", tarball, "-C", folder]);
const published = hashesIn(join(folder, "package"));

/** An empty project on this version of Node, and a function that runs commands in it. */
function createProject(node, name) {
  const project = join(folder, `node-${node}-${name}`);
  mkdirSync(project);
  const env = { ...process.env, PATH: `${dirname(nodeBinary(node))}${delimiter}${process.env.PATH}` };
  return { project, env, run: (command) => execute(command, { cwd: project, env }) };
}

function execute(command, options = {}) {
  return new Promise((done, fail) => {
    exec(command, { ...options, maxBuffer: Infinity }, (error, stdout, stderr) => {
      if (error === null) done(stdout);
      else fail(new Error(`"${command}" ended with ${error.code ?? error.signal}\n${stdout}${stderr}`));
    });
  });
}

function expectIn(text, part) {
  if (!text.includes(part)) throw new Error(`expected "${part}" in\n${text}`);
}

/** The entry points that both packages have, such as `./keyv`. */
const cacheEntries = Object.entries(JSON.parse(readFileSync("package.json", "utf8")).exports)
  .filter(([, entry]) => isOfCache(entry.types ?? ""))
  .map(([path]) => path);

const reexports = (name) =>
  cacheEntries.map((path, at) => `export * as entry${at} from "${name}${path.slice(1)}";\n`).join("");

async function lintTarballs() {
  const { size } = statSync(tarball);
  if (size > TARBALL_BYTES_MAX) throw new Error(`the tarball of cache-sim has grown to ${size} bytes`);
  for (const each of [cacheTarball, tarball]) {
    await execute(`${tool("publint")} run "${each}" --strict`);
    await execute(`${tool("attw")} "${each}" --entrypoints ${cacheEntries.join(" ")}`);
  }
  await execute(
    `${tool("attw")} "${tarball}" --profile esm-only --exclude-entrypoints ${cacheEntries.join(" ")}`,
  );
}

/** A project on the oldest Node.js that has only phyxius-cache. */
async function createCacheProject(name) {
  const { project, run } = createProject(VERSIONS[0].node, name);
  await run("npm init -y");
  await run(`npm install "${cacheTarball}"`);
  return { project, run, installed: join(project, "node_modules/phyxius-cache") };
}

async function tryCachePackage() {
  const { project, run, installed } = await createCacheProject("cache");
  const bytes = 1024 * Number.parseInt(await run("du -sk node_modules"), 10);
  if (bytes > CACHE_BYTES_MAX) throw new Error(`phyxius-cache has grown to ${bytes} bytes`);
  cpSync(".ci/cache-trial", project, { recursive: true });
  expectIn(await run("node program.mjs"), "the program ran");
  await tryServers(installed);

  const { version } = JSON.parse(readFileSync(join(installed, "package.json"), "utf8"));
  for (const file of ["entries.mjs", "entries.mts"])
    writeFileSync(join(project, file), reexports("phyxius-cache"));
  await run("node entries.mjs");
  await run("npm install --save-dev @types/node@20");
  await checkTypes(run, "--types node entries.mts");

  await run(`npm install --save-dev "${tarball}"`);
  await run(`${tool("tsc")} --strict --target es2022 --module nodenext --types node both.mts`);
  const output = await run("node both.mjs 2>&1");
  expectIn(output, "the simulation ran");
  if (output.includes("has phyxius-cache")) throw new Error(`the packages count as different:\n${output}`);
  // An image is often built by removing the development dependencies.
  await run("npm prune --omit=dev");
  expectIn(await run("node_modules/.bin/phyxius-cache-server --version"), version);
}

async function tryCommonJs() {
  const { project, run } = await createCacheProject("commonjs");
  const output = await run(`npm install --save-dev "${tarball}" ${COMMONJS_TOOLS} 2>&1`);
  if (output.includes("cache-sim@")) throw new Error(`npm warns about cache-sim:\n${output}`);
  for (const name of ["phyxius-cache", "cache-sim"]) {
    for (const file of ["commonjs.cjs", "commonjs.test.cjs", "both-forms.mjs"]) {
      const text = readFileSync(join(".ci/cache-trial", file), "utf8");
      writeFileSync(join(project, file), text.replaceAll("phyxius-cache", name));
    }
    // With this flag, Node.js loads the CommonJS copy beside the ES modules.
    for (const flags of ["", "--no-experimental-require-module"])
      expectIn(await run(`node ${flags} both-forms.mjs`), "both forms ran");
    expectIn(await run("npx jest 2>&1"), "1 passed");
    // With conditions of its own, esbuild bundles both copies.
    for (const [file, flags] of [
      ["bundle.cjs", "--minify"],
      ["bundle.cjs", "--minify --conditions=own"],
      ["bundle.mjs", "--format=esm"],
    ]) {
      await run(`npx esbuild both-forms.mjs --bundle --platform=node ${flags} --outfile=../bundles/${file}`);
      expectIn(await run(`node ../bundles/${file}`), "both forms ran");
    }
  }
  const typed = `import { type Cache, createCache } from "phyxius-cache";\nexport const cache: Cache = createCache();\n`;
  writeFileSync(join(project, "own.ts"), reexports("phyxius-cache") + typed);
  writeFileSync(join(project, "simulator.ts"), reexports("cache-sim"));
  for (const module of ["commonjs", "node16"])
    await run(
      `npx tsc --noEmit --strict --target es2022 --module ${module} --types node own.ts simulator.ts`,
    );
}

async function tryUpgrade() {
  const { installed } = await createCacheProject("upgrade");
  await withRelease(PREVIOUS_RELEASE, (old) => upgradeServers(old, "multi-paxos", installed));
}

async function tryTarball({ node, vitest, fastCheck, checksTypes }) {
  const { project, run } = createProject(node, "tarball");
  expectIn(await run("node --version"), `v${node}.`);
  await run("npm init -y");
  await run(`npm install "${tarball}" vitest@${vitest} fast-check@${fastCheck}`);

  expectIn(
    await run("npx cache-sim run partition-heal --policy abd --seeds 1..5"),
    "OK: no unexpected violation",
  );
  await run(
    "npx cache-sim replay scenarios/partition-heal.yaml --policy abd --seed 3 --export edn history.edn",
  );
  await run("npx cache-sim check history.edn");
  await run("npx cache-sim shrink calm --policy seed --seed 1 --save lost-update");
  if (!existsSync(join(project, "scenarios/regressions/lost-update.json"))) {
    throw new Error("the regression is not in the project");
  }
  const fuzzerPlan = resolve("test/fuzz/regressions/a-full-leader-refuses-for-all.json");
  expectIn(await run(`npx cache-sim replay "${fuzzerPlan}"`).catch(String), "needs a checkout");
  for (const kind of ["policy", "invariant", "system"]) {
    await run(`npx cache-sim init ${kind} my-${kind}`);
    await run(`npx cache-sim run calm --${kind} ./my-${kind}.ts --seeds 1..2 --workers 1`);
  }

  for (const file of readdirSync(trial)) copyFileSync(join(trial, file), join(project, file));
  expectIn(await run("node program.mjs"), "the program ran");
  expectIn(await run("npx vitest run"), "3 passed");
  if (checksTypes) await checkTypes(run, "types.ts");
  // Nothing may be written there.
  expectPublished(project);
}

async function tryAdapters({ node, vitest }) {
  const { project, env, run } = createProject(node, "runners");
  await run("npm init -y");
  await run(`npm install --save-dev "${tarball}" vitest@${vitest} ${JEST}`);
  await tryRunners(project, env);
  await run(`${tool("tsc")} --ignoreConfig --noEmit --skipLibCheck --module node16 types.cts`);
}

async function checkTypes(run, input) {
  for (const [module, resolution] of [
    ["nodenext", "nodenext"],
    ["preserve", "bundler"],
  ]) {
    const flags = `--noEmit --strict --target es2022 --module ${module} --moduleResolution ${resolution}`;
    await run(`${tool("tsc")} ${flags} --skipLibCheck false ${input}`);
  }
}

async function tryLockedProject() {
  const project = join(folder, "locked");
  mkdirSync(project);
  const run = (command) => execute(command, { cwd: project });
  await run("npm init -y");
  await run(`npm install --save-exact=false ${OLDER.replaceAll(/\s+/g, " ")}`);
  const before = lockedPackages(project);
  await run(`npm install --save-dev "${tarball}"`);
  const after = lockedPackages(project);
  const moved = Object.keys(before).filter((path) => after[path]?.version !== before[path].version);
  if (moved.length > 0) throw new Error(`the install moved ${moved.join(", ")}`);
  // A project's CI installs from the lock file, which must be complete.
  await run("npm ci");
  expectIn(
    await run("npx cache-sim run partition-heal --policy abd --seed 1 --workers 1"),
    "OK: no unexpected violation",
  );
}

async function tryGitUrl({ node }, npm) {
  const { project, run } = createProject(node, `git-${npm}`);
  await run("npm init -y");
  const [, commands] = /```sh\n([^`]*git\+URL[^`]*)```/.exec(readFileSync("README.md", "utf8"));
  writeFileSync(join(project, "install.sh"), commands.replace("git+URL", `"git+file://${resolve(".")}"`));
  // The second call is that of the project's CI.
  await run(`npx --yes --package npm@${npm} --call "npm -v | grep -q ^${npm} && sh -e install.sh && npm ci"`);
  expectPublished(project);
  const packages = Object.keys(lockedPackages(project, "node_modules/.package-lock.json")).length;
  const megabytes = Number.parseInt(await run("du -sm node_modules"), 10);
  if (packages > PACKAGES_MAX || megabytes > MEGABYTES_MAX)
    throw new Error(`the install has grown to ${packages} packages and ${megabytes} MB`);
  expectIn(
    await run("npx cache-sim run partition-heal --policy abd --seeds 1..5"),
    "OK: no unexpected violation",
  );
}

function expectPublished(project) {
  const installed = hashesIn(join(project, "node_modules/cache-sim"));
  const names = [...new Set([...published.keys(), ...installed.keys()])];
  const others = names.filter((name) => published.get(name) !== installed.get(name));
  if (others.length > 0) throw new Error(`these files are not as in the tarball: ${others.join(", ")}`);
}

/** Of each file in a folder, by name. */
function hashesIn(path) {
  const files = readdirSync(path, { recursive: true })
    .map(String)
    .filter((name) => !name.startsWith("node_modules") && statSync(join(path, name)).isFile());
  return new Map(
    files.map((name) => [
      name,
      createHash("sha256")
        .update(readFileSync(join(path, name)))
        .digest("hex"),
    ]),
  );
}

async function work() {
  for (let name = waiting.shift(); name !== undefined; name = waiting.shift()) {
    try {
      await TRIALS.get(name)();
      console.log(`${name}: everything works`);
    } catch (error) {
      console.error(`${name}: ${error.message}`);
      process.exitCode = 1;
    }
  }
}

try {
  await Promise.all(Array.from({ length: availableParallelism() }, work));
} finally {
  rmSync(folder, { recursive: true, force: true });
}
