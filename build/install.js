// Installs the part of the lock file that a command needs. This file imports no package, as none may be
// installed yet.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";

export const root = fileURLToPath(new URL("..", import.meta.url));

/** The folders whose `devDependencies` each purpose needs. As in the lock file, "" is the root. */
const DEV_FOLDERS = {
  start: [],
  pack: [""],
  test: ["", "build/short-tests"],
  all: ["", "build/short-tests", "build/other-checks"],
};

/** Every purpose needs the bundler. This workspace has it as a dependency, so `--omit=dev` keeps it. */
const BUNDLER = "build/bundler";

export const lockedPackages = (folder, file = "package-lock.json") =>
  JSON.parse(readFileSync(join(folder, file), "utf8")).packages;

export function stop(problem) {
  process.stderr.write(`${problem}\n`);
  process.exit(2);
}

/** All output goes to stderr, so that `npm start -s -- --json` prints nothing but JSON. */
export function npm(title, command) {
  process.stderr.write(`${title}: ${command}\n`);
  // The command would inherit these options from `npm pack --dry-run` or `npm install --global`.
  const env = { ...process.env, npm_config_dry_run: "false", npm_config_global: "false" };
  const { status } = spawnSync(command, { cwd: root, env, shell: true, stdio: ["ignore", 2, 2] });
  if (status !== 0) stop(`\`${command}\` failed: the cause is above`);
}

/** Additional packages do no harm, so one command never removes what another has installed. */
function isInstalled(purpose) {
  // npm writes this file once an installation is complete.
  const note = "node_modules/.package-lock.json";
  if (!existsSync(join(root, note))) return false;
  const [locked, installed] = [lockedPackages(root), lockedPackages(root, note)];
  const needed = [
    locked[""].dependencies,
    locked[BUNDLER].dependencies,
    ...DEV_FOLDERS[purpose].map((each) => locked[each].devDependencies),
  ]
    .flatMap((versions) => Object.keys(versions))
    .map((name) => `node_modules/${name}`);
  return (
    needed.every((path) => path in installed && existsSync(join(root, path))) &&
    Object.entries(installed).every(
      ([path, { version }]) => !(path in locked) || locked[path].version === version,
    )
  );
}

/** @param {keyof typeof DEV_FOLDERS} purpose */
export function install(purpose) {
  if (!isInstalled(purpose)) {
    const workspaces = ["packages", BUNDLER, ...DEV_FOLDERS[purpose].filter(Boolean)];
    const words = [
      // Both take the versions from the lock file, but `npm ci` first deletes what is installed.
      isInstalled("start") ? "npm install --no-save --package-lock" : "npm ci",
      // With NODE_ENV=production, npm would leave out the test runner.
      purpose === "start" ? "--omit=dev" : "--include=dev",
      "--ignore-scripts --workspaces --include-workspace-root",
      ...workspaces.map((folder) => `-w ${folder}`),
    ];
    npm("Installing from the lock file", words.join(" "));
  }
  linkPrimitives(root);
}

/** Links `packages/*` into `node_modules`, which npm does not do while workspaces are turned off. */
export function linkPrimitives(checkout) {
  const scope = join(checkout, "node_modules/@phyxius");
  mkdirSync(scope, { recursive: true });
  const linked = readdirSync(scope);
  for (const name of readdirSync(join(checkout, "packages")))
    if (!linked.includes(name))
      symlinkSync(resolve(checkout, "packages", name), join(scope, name), "junction");
}
