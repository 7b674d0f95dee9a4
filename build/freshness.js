// Whether the installed packages and the build of a checkout are current. It imports no package, as none may be installed yet.
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** The TypeScript that Node.js runs from `dist/`: the product, and the tools that measure it. */
export const SOURCES = [
  "src",
  "sim",
  "scenarios/bugs",
  "test/fuzz",
  "test/bench",
  "test/mutants",
  "test/support",
  "test/apps/visit.ts",
];

/** Everything that a build reads, besides installed packages. */
const INPUTS = ["package.json", "package-lock.json", "build", "packages", ...SOURCES];
const NO_INPUT = /^(?:dist|node_modules)$|\.(?:md|tsbuildinfo|test\.ts)$/;
const STAMP = "dist/built-from.txt";

const readJson = (file) => JSON.parse(readFileSync(file, "utf8"));

/** npm notes in `node_modules/.package-lock.json` what it has installed, once all of it is there. */
export function isInstalled(root) {
  const note = join(root, "node_modules/.package-lock.json");
  if (!existsSync(note)) return false;
  const installed = readJson(note).packages;
  return Object.entries(readJson(join(root, "package-lock.json")).packages).every(
    ([path, { version, optional }]) =>
      path in installed ? installed[path].version === version : path === "" || optional === true,
  );
}

/** Yields the path and the `Stats` of each file at or below `path` that a build may read. */
export function* inputFiles(root, path) {
  const stats = statSync(join(root, path), { throwIfNoEntry: false });
  if (stats === undefined) return;
  if (!stats.isDirectory()) yield [path, stats];
  else
    for (const name of readdirSync(join(root, path)).sort())
      if (!NO_INPUT.test(name)) yield* inputFiles(root, `${path}/${name}`);
}

function fingerprintOf(root) {
  const hash = createHash("sha256");
  for (const input of INPUTS)
    for (const [path, { size, mtimeMs }] of inputFiles(root, input))
      hash.update(`${path} ${size} ${mtimeMs}\n`);
  return hash.digest("hex");
}

export function isBuilt(root) {
  const stamp = join(root, STAMP);
  return (
    existsSync(stamp) &&
    existsSync(join(root, "dist/bundle")) &&
    readFileSync(stamp, "utf8") === fingerprintOf(root)
  );
}

/** Runs a build. One that fails, or during which a source changes, leaves the checkout stale. */
export async function stamped(root, build) {
  const fingerprint = fingerprintOf(root);
  rmSync(join(root, STAMP), { force: true });
  await build();
  writeFileSync(join(root, STAMP), fingerprint);
}
