// Upgrades clusters from earlier releases, and rolls them back: `node .ci/upgrade.js [simulated] [servers]`,
// by default both.
import { execFileSync, spawnSync } from "node:child_process";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { linkPrimitives, lockedPackages, stop } from "../build/install.js";
import { upgradeServers } from "./upgrade-servers.js";

const SCENARIOS = ["rolling-upgrade", "rolling-upgrade-journal"];
const POLICIES = ["abd", "quorum", "async-primary"];
const LAST_RELEASE_WITHOUT_IDENTITY = "1932faf6";
const LAST_RELEASE_WITHOUT_LIFECYCLE = "4d51bfce";
const COMPILERS = /^node_modules\/(?:typescript|rolldown)$/;
const PARTS = ["simulated", "servers"];

const isFull = process.env.FULL === "1";
const parts = process.argv.length > 2 ? process.argv.slice(2) : PARTS;
if (!parts.every((part) => PARTS.includes(part))) throw new Error(`the parts are ${PARTS.join(" and ")}`);

const [, oldest] =
  /oldest release[^`]*`([0-9a-f]{7,40})`/s.exec(readFileSync("docs/compatibility.md", "utf8")) ?? [];
if (oldest === undefined) throw new Error("docs/compatibility.md names no oldest release");

if (parts.includes("simulated")) await withRelease(oldest, simulateUpgrade);
if (parts.includes("servers")) {
  for (const release of [
    LAST_RELEASE_WITHOUT_IDENTITY,
    ...(isFull ? [LAST_RELEASE_WITHOUT_LIFECYCLE] : []),
  ]) {
    await withRelease(release, async (folder) => {
      console.log(`from ${release} and back:`);
      for (const policy of isFull ? ["multi-paxos", "paxos"] : ["multi-paxos"])
        await upgradeServers(folder, policy, release !== LAST_RELEASE_WITHOUT_IDENTITY);
    });
  }
}

/** @param {string} release @param {(folder: string) => void | Promise<void>} use gets a built checkout */
async function withRelease(release, use) {
  if (spawnSync("git", ["cat-file", "-e", `${release}^{commit}`]).status !== 0) {
    const advice = "`git fetch --unshallow` brings it";
    const message = `no upgrade was tried, since this checkout does not have the release ${release}: ${advice}`;
    if (isFull) stop(message);
    console.log(`SKIPPED: ${message}`);
    return;
  }
  const folder = mkdtempSync(join(tmpdir(), "release-"));
  try {
    const archive = join(folder, "release.tar");
    execFileSync("git", ["archive", "--output", archive, release]);
    execFileSync("tar", ["-xf", archive, "-C", folder]);
    build(folder);
    await use(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** @param {string} folder */
function build(folder) {
  const options = { cwd: folder, stdio: "inherit" };
  if (hasPackagesOf(folder)) {
    mkdirSync(join(folder, "node_modules"));
    for (const name of readdirSync("node_modules"))
      if (name !== "@phyxius") symlinkSync(resolve("node_modules", name), join(folder, "node_modules", name));
    linkPrimitives(folder);
  } else execFileSync("npm", ["ci", "--ignore-scripts", "--no-audit", "--no-fund"], options);
  // Its types were checked when it was made.
  const settings = JSON.parse(readFileSync(join(folder, "tsconfig.json"), "utf8"));
  settings.compilerOptions.noCheck = true;
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(settings));
  execFileSync("npm", ["run", "-s", "build"], options);
}

/**
 * Whether this checkout has a release's dependencies and compilers at the versions of its lock file. @param
 * {string} folder
 */
function hasPackagesOf(folder) {
  const ours = lockedPackages(".");
  return Object.entries(lockedPackages(folder))
    .filter(([path, { dev }]) => path.startsWith("node_modules/") && (!dev || COMPILERS.test(path)))
    .every(([path, { version }]) => ours[path]?.version === version);
}

/** Upgrades a simulated cluster under faults. @param {string} folder */
function simulateUpgrade(folder) {
  const run = [
    "bin/cache-sim.js",
    "run",
    ...SCENARIOS,
    ...POLICIES.flatMap((policy) => ["--policy", policy]),
    // Each worker would load and compile both releases for a few runs.
    ...(isFull ? ["--seeds", "1..30"] : ["--seeds", "1..3", "--workers", "1"]),
    "--monitors",
    "sampled",
    "--reports",
    folder,
  ];
  const { status } = spawnSync(process.execPath, [...run, "--release", `old=${folder}`], {
    stdio: "inherit",
  });
  process.exitCode = status ?? 1;
}
