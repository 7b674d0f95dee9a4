import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/**
 * The versions that are tested, oldest first. They are exact, since the hashes of services depend on them.
 */
export const NODE_VERSIONS = { 20: "20.20.2", 22: "22.24.0", 24: "24.24.0", 26: "26.15.1" };

const FOLDER = fileURLToPath(new URL("../node_modules/.cache/node", import.meta.url));

/**
 * The executable of a version of Node, installed if it isn't the one that runs this. It comes from an npm
 * package, since that registry is all that a build machine may reach.
 *
 * @param {string} major such as "22"
 */
export const nodeBinary = (major) => exactNodeBinary(NODE_VERSIONS[major]);

/** @param {string} version such as "22.22.2" */
export function exactNodeBinary(version) {
  if (process.versions.node === version) return process.execPath;
  const name = `node-linux-${process.arch}`;
  const prefix = join(FOLDER, version);
  const binary = join(prefix, "node_modules", name, "bin", "node");
  if (existsSync(binary)) return binary;
  mkdirSync(FOLDER, { recursive: true });
  const draft = mkdtempSync(`${prefix}-`);
  try {
    execFileSync("npm", ["install", "--silent", "--no-save", "--prefix", draft, `${name}@${version}`], {
      stdio: "inherit",
    });
    // Another process may have installed it meanwhile.
    if (!existsSync(binary)) renameSync(draft, prefix);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
  return binary;
}
