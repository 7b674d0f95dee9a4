// The project that the trials of platforms use: it installs the tarball, and has a machine file for each
// installed server.
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { lockedPackages } from "../../build/install.js";

/** Its output goes to ours. @throws unless it ends with 0 */
export function run(command, args, options = {}) {
  execFileSync(command, args, { stdio: ["ignore", "inherit", "inherit"], ...options });
}

/** Installs those that are missing. */
export function installDebianPackages(names) {
  const status = execFileSync("dpkg-query", ["--show", "--showformat=${db:Status-Status} ${Package}\n"], {
    encoding: "utf8",
  });
  const missing = names.filter((name) => !status.split("\n").includes(`installed ${name}`));
  if (missing.length === 0) return;
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
  run("apt-get", ["update", "-qq"]);
  const flags = ["-y", "-qq", "--no-install-recommends", "-o", "DPkg::Lock::Timeout=600"];
  run("apt-get", ["install", ...flags, ...missing], { env });
}

/** With these, a new root reaches Debian's packages as this computer does. */
export const aptSettings = () => execFileSync("apt-config", ["dump", "Acquire"]);

/**
 * Writes its files and its lock file, but installs nothing. @param clients names of packages that the tests
 * use
 */
export function createProject(folder, clients) {
  mkdirSync(folder, { recursive: true });
  const pack = ["pack", "--json", "--ignore-scripts", "--pack-destination", folder];
  const [{ filename }] = JSON.parse(execFileSync("npm", pack, { encoding: "utf8" }));
  const dependencies = {
    "cache-sim": `file:${filename}`,
    ...Object.fromEntries(clients.map((name) => [name, testedVersion(name)])),
  };
  writeFileSync(join(folder, "package.json"), JSON.stringify({ name: "shop", type: "module", dependencies }));
  cpSync("test/fixtures/installed", folder, { recursive: true });
  cpSync(".ci/platforms/mysql.sim.mjs", join(folder, "mysql.sim.mjs"));
  run("npm", ["install", "--silent", "--package-lock-only"], { cwd: folder });
}

/** The version of a package that the tests use. */
export function testedVersion(name) {
  const path = `node_modules/${name}`;
  const locked = lockedPackages(".")[path] ?? lockedPackages("test/clients")[path];
  if (locked === undefined)
    throw new Error(`${name} is in neither package-lock.json nor that of test/clients`);
  return locked.version;
}

/** Puts the official build of our version of Node.js into a root. @param cpu as in `process.arch` */
export function installNode(folder, root, cpu) {
  const name = `node-linux-${cpu}`;
  const prefix = join(folder, name);
  // npm would refuse a package for another CPU.
  run("npm", ["install", "--silent", "--force", "--prefix", prefix, `${name}@${process.versions.node}`]);
  cpSync(join(prefix, "node_modules", name, "bin/node"), join(root, "usr/local/bin/node"));
}

/** @param kept if there is none, a temporary folder is removed at the end */
export function workFolder(kept) {
  const folder = kept === undefined ? mkdtempSync(join(tmpdir(), "platforms-")) : resolve(kept);
  if (kept === undefined) process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  mkdirSync(folder, { recursive: true });
  return folder;
}
