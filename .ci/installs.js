// Installs the package from its tarball into an empty project, and uses it there: the main commands, a program, TypeScript
// files of one's own, a test, the types. With FULL=1 it does so on several versions of Node, and a git URL must give the
// same files.
import { exec, execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
} from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import { nodeBinary } from "./node-binary.js";

/** Each with the newest Vitest and fast-check that run on it. */
const VERSIONS = [
  { node: "20", vitest: "4", fastCheck: "4" },
  { node: "22", vitest: "5", fastCheck: "5" },
  { node: "24", vitest: "5", fastCheck: "5" },
];

/** The tests run on the oldest, so this one is tried each time. It also builds the package from a git URL. */
const newest = VERSIONS.at(-1);
const isFull = process.env.FULL === "1";

const trial = resolve(".ci/trial");
const compiler = resolve("node_modules/.bin/tsc");
const folder = mkdtempSync(join(tmpdir(), "installs-"));

const [packed] = JSON.parse(
  execFileSync("npm", ["pack", "--json", "--ignore-scripts", "--pack-destination", folder], {
    encoding: "utf8",
  }),
);
const tarball = join(folder, packed.filename);
execFileSync("tar", ["-xzf", tarball, "-C", folder]);
const published = hashesIn(join(folder, "package"));

/** An empty project on this version of Node, and a function that runs commands in it. */
function createProject(node, name) {
  const project = join(folder, `node-${node}-${name}`);
  mkdirSync(project);
  const env = { ...process.env, PATH: `${dirname(nodeBinary(node))}${delimiter}${process.env.PATH}` };
  const run = (command) =>
    new Promise((done, fail) => {
      exec(command, { cwd: project, env, maxBuffer: Infinity }, (error, stdout, stderr) => {
        if (error === null) done(stdout);
        else fail(new Error(`"${command}" ended with ${error.code ?? error.signal}\n${stdout}${stderr}`));
      });
    });
  return { project, run };
}

function expectIn(text, part) {
  if (!text.includes(part)) throw new Error(`expected "${part}" in\n${text}`);
}

async function tryTarball({ node, vitest, fastCheck }) {
  const { project, run } = createProject(node, "tarball");
  expectIn(await run("node --version"), `v${node}.`);
  await run("npm init -y");
  await run(`npm install "${tarball}" vitest@${vitest} fast-check@${fastCheck}`);

  expectIn(await run("npx cache-sim run partition-heal --policy abd --seeds 1..5"), "clean");
  await run(
    "npx cache-sim replay scenarios/partition-heal.yaml --policy abd --seed 3 --export edn history.edn",
  );
  await run("npx cache-sim check history.edn");
  await run("npx cache-sim shrink calm --policy seed --seed 1 --save lost-update");
  if (!existsSync(join(project, "scenarios/regressions/lost-update.json"))) {
    throw new Error("the regression is not in the project");
  }
  for (const kind of ["policy", "invariant", "system"]) {
    await run(`npx cache-sim init ${kind} my-${kind}`);
    await run(`npx cache-sim run calm --${kind} ./my-${kind}.ts --seeds 1..2 --workers 1`);
  }

  for (const file of readdirSync(trial)) copyFileSync(join(trial, file), join(project, file));
  expectIn(await run("node program.mjs"), "the program ran");
  expectIn(await run("npx vitest run"), "3 passed");
  for (const [module, resolution] of [
    ["nodenext", "nodenext"],
    ["preserve", "bundler"],
  ]) {
    const flags = `--noEmit --strict --target es2022 --module ${module} --moduleResolution ${resolution}`;
    await run(`"${compiler}" ${flags} --skipLibCheck false types.ts`);
  }
  // Nothing may be written there.
  expectPublished(project);
}

async function tryGitUrl({ node }) {
  const { project, run } = createProject(node, "git");
  await run("npm init -y");
  await run(`npm install "git+file://${resolve(".")}"`);
  expectPublished(project);
  expectIn(await run("npx cache-sim run partition-heal --policy abd --seeds 1..5"), "clean");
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

const trials = [
  ...(isFull ? [{ name: `Node ${newest.node}, git URL`, attempt: () => tryGitUrl(newest) }] : []),
  ...(isFull ? VERSIONS : [newest]).map((version) => ({
    name: `Node ${version.node}, tarball`,
    attempt: () => tryTarball(version),
  })),
];

async function work() {
  for (let next = trials.shift(); next !== undefined; next = trials.shift()) {
    const { name, attempt } = next;
    try {
      await attempt();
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
