// Runs a campaign with the files of `cache-sim init ci slurm` on a real Slurm: its daemons, on this machine,
// reachable only from here. One task is killed and repeated, and the merged reports must be complete.
import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "../dist/test/support/free-ports.js";

const REPORTS = "reports/cache-sim/scenarios";
const KILLED = 2;
/** Only what never happens reaches this limit, however busy the machine is. */
const PATIENCE_MS = 600_000;

if (spawnSync("sh", ["-c", "command -v slurmctld slurmd sbatch munged"]).status !== 0) {
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
  execFileSync("apt-get", ["update", "-qq"], { stdio: "inherit" });
  const packages = ["install", "-y", "-qq", "--no-install-recommends", "slurm-wlm", "munge"];
  execFileSync("apt-get", packages, { stdio: "inherit", env });
}

const folder = mkdtempSync(join(tmpdir(), "slurm-"));
// Munge only accepts a folder that everybody may enter.
chmodSync(folder, 0o755);
const project = join(folder, "project");
const slurmConf = join(folder, "slurm.conf");
const env = { ...process.env, SLURM_CONF: slurmConf, HUNT_SECONDS: "10" };
const daemons = [];

try {
  await startSlurm();
  makeProject();
  await runCampaign();
  compareReports();
} catch (error) {
  for (const name of ["munged", "slurmctld", "slurmd"]) {
    const log = join(folder, `${name}.log`);
    if (existsSync(log)) console.error(`\n${name}:\n${readFileSync(log, "utf8").slice(-3000)}`);
  }
  throw error;
} finally {
  spawnSync("scancel", ["--user", userInfo().username], { env });
  for (const { child, ended } of daemons.toReversed()) {
    child.kill();
    await ended;
  }
  rmSync(folder, { recursive: true, force: true });
}

async function startSlurm() {
  const [controllerPort, nodePort] = await freePorts(2);
  const user = userInfo().username;
  const socket = join(folder, "munge.socket");
  writeFileSync(join(folder, "munge.key"), randomBytes(128), { mode: 0o400 });
  for (const name of ["state", "spool"]) mkdirSync(join(folder, name));
  // One node that pretends to be large enough for all tasks. It has neither control groups nor accounting.
  const settings = {
    ClusterName: "trial",
    SlurmctldHost: "localhost(127.0.0.1)",
    SlurmctldPort: controllerPort,
    SlurmdPort: nodePort,
    CommunicationParameters: "NoInAddrAny,NoCtldInAddrAny",
    SlurmUser: user,
    SlurmdUser: user,
    // A repeated task starts when the credential of its first start has expired.
    AuthInfo: `socket=${socket},cred_expire=5`,
    ProctrackType: "proctrack/linuxproc",
    TaskPlugin: "task/none",
    MpiDefault: "none",
    SelectType: "select/cons_tres",
    SelectTypeParameters: "CR_CPU",
    SlurmdParameters: "config_overrides",
    StateSaveLocation: join(folder, "state"),
    SlurmdSpoolDir: join(folder, "spool"),
    SlurmctldPidFile: join(folder, "slurmctld.pid"),
    SlurmdPidFile: join(folder, "slurmd.pid"),
    NodeName: "node1 NodeHostname=localhost NodeAddr=127.0.0.1 CPUs=8 RealMemory=16384",
    PartitionName: "main Nodes=ALL Default=YES",
  };
  const lines = Object.entries(settings).map(([name, value]) => `${name}=${value}\n`);
  writeFileSync(slurmConf, lines.join(""));

  const inFolder = (name) => join(folder, name);
  const files = {
    "key-file": "munge.key",
    "log-file": "munge.log",
    "pid-file": "munge.pid",
    "seed-file": "seed",
  };
  const options = Object.entries(files).map(([name, file]) => `--${name}=${inFolder(file)}`);
  start("munged", ["--foreground", `--socket=${socket}`, ...options]);
  await until("munged has its socket", () => existsSync(socket));
  start("slurmctld", ["-D"]);
  await until("the controller answers", () => spawnSync("scontrol", ["ping"], { env }).status === 0);
  start("slurmd", ["-D", "-N", "node1"]);
  await until("the node is ready", () => output("sinfo", ["--noheader", "--format=%T"]) === "idle");
}

/** A project with one scenario under one policy, as if the package were installed. */
function makeProject() {
  const modules = join(project, "node_modules");
  for (const path of [join(modules, ".bin"), join(project, "scenarios")])
    mkdirSync(path, { recursive: true });
  symlinkSync(resolve("."), join(modules, "cache-sim"));
  symlinkSync("../cache-sim/bin/cache-sim.js", join(modules, ".bin/cache-sim"));
  const scenario = readFileSync("scenarios/partition-heal.yaml", "utf8").replace(/^policies:.*$/m, "");
  writeFileSync(join(project, "scenarios/partition-heal.yaml"), `${scenario}\npolicies: [abd]\n`);
  run("npx", ["cache-sim", "init", "ci", "slurm"]);
}

/**
 * Kills a task in the middle of its hunt, so that Slurm repeats it. Meanwhile, one machine runs the whole
 * campaign.
 */
async function runCampaign() {
  const campaign = spawn("bash", ["slurm/cache-sim.sh"], { cwd: project, env, stdio: "inherit" });
  const ended = new Promise((done) => campaign.on("exit", done));
  const log = join(project, `slurm-1_${KILLED}.out`);
  const hasBegun = () => existsSync(log) && readFileSync(log, "utf8").includes("the hunt begins");
  await until(`task ${KILLED} hunts`, hasBegun);
  run("scontrol", ["requeue", `1_${KILLED}`]);
  run("npx", ["cache-sim", "run", "--seeds", "1..30", "--output", "json=whole.json"]);
  const code = await ended;
  const state = output("scontrol", ["show", "job", `1_${KILLED}`]);
  if (!state.includes("Restarts=1")) throw new Error(`task ${KILLED} was not repeated:\n${state}`);
  if (code !== 0) throw new Error(`the campaign ended with ${code}`);
}

function compareReports() {
  const [merged, hunted, whole] = [
    `${REPORTS}/run/campaign.json`,
    `${REPORTS}/hunt/campaign.json`,
    "whole.json",
  ].map((file) => {
    const { timings: _, ...report } = JSON.parse(readFileSync(join(project, file), "utf8"));
    return report;
  });
  assert.deepEqual(merged, whole);
  if (!hunted.isComplete || hunted.rows.length === 0) throw new Error("the merged hunt is not complete");
  console.log(`\n4 tasks of Slurm, one of them repeated, have the report of one machine`);
}

/** Starts a daemon that ends with this program. */
function start(name, args) {
  const log = join(folder, `${name}.log`);
  const child = spawn("sh", ["-c", `exec "$0" "$@" >"${log}" 2>&1`, name, ...args], { env });
  daemons.push({ child, ended: new Promise((done) => child.on("exit", done)) });
}

function run(command, args) {
  execFileSync(command, args, { cwd: project, env, stdio: ["ignore", "ignore", "inherit"] });
}

function output(command, args) {
  return spawnSync(command, args, { env, encoding: "utf8" }).stdout.trim();
}

async function until(what, isSo) {
  for (const startedMs = Date.now(); !isSo(); await sleep(100)) {
    const isOver =
      Date.now() - startedMs > PATIENCE_MS || daemons.some(({ child }) => child.exitCode !== null);
    if (isOver) throw new Error(`it never came about that ${what}`);
  }
}
