// Upgrades a simulated cluster from the oldest release that docs/compatibility.md names, and back, under faults.
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const SCENARIOS = ["rolling-upgrade", "rolling-upgrade-journal"];
const POLICIES = ["abd", "quorum", "async-primary"];

const [, commit] =
  /oldest release[^`]*`([0-9a-f]{7,40})`/s.exec(readFileSync("docs/compatibility.md", "utf8")) ?? [];
if (commit === undefined) throw new Error("docs/compatibility.md names no oldest release");

if (spawnSync("git", ["cat-file", "-e", `${commit}^{commit}`]).status === 0) upgradeFrom(commit);
else {
  const advice = "`git fetch --unshallow` brings it";
  console.log(
    `SKIPPED: no upgrade was tried, since this checkout does not have the release ${commit}: ${advice}`,
  );
}

/** @param {string} release */
function upgradeFrom(release) {
  const folder = mkdtempSync(join(tmpdir(), "release-"));
  try {
    const archive = join(folder, "release.tar");
    execFileSync("git", ["archive", "--output", archive, release]);
    execFileSync("tar", ["-xf", archive, "-C", folder]);
    // Its types were checked when it was made.
    const settings = JSON.parse(readFileSync(join(folder, "tsconfig.json"), "utf8"));
    settings.compilerOptions.noCheck = true;
    writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(settings));
    // Builds it as well.
    execFileSync("npm", ["ci", "--no-audit", "--no-fund"], { cwd: folder, stdio: "inherit" });
    const policies = POLICIES.flatMap((policy) => ["--policy", policy]);
    const run = [
      "bin/cache-sim.js",
      "run",
      ...SCENARIOS,
      ...policies,
      // Each worker would load and compile both releases for a few runs.
      ...(process.env.FULL === "1" ? ["--seeds", "1..30"] : ["--seeds", "1..3", "--workers", "1"]),
      "--reports",
      folder,
    ];
    const { status } = spawnSync(process.execPath, [...run, "--release", `old=${folder}`], {
      stdio: "inherit",
    });
    process.exitCode = status ?? 1;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
