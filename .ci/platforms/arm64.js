// Runs installed servers on an emulated arm64 computer: Debian's kernel, libc and servers, and the official
// Node.js, under qemu-system. A plan must have the same hash twice, and the same as with the same packages on
// x86-64. It needs root.
//
//   node .ci/platforms/arm64.js [--keep FOLDER] [SUITE...]    the FOLDER keeps the roots for the next time
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import {
  aptSettings,
  createProject,
  installDebianPackages,
  installNode,
  run,
  workFolder,
} from "./project.js";

const SUITES = {
  // What the image of `--container` has.
  bookworm: {
    kernel: "linux-image-cloud-arm64",
    packages: ["redis-server", "postgresql", "mariadb-server-core", "mariadb-client-core"],
    systems: ["redis", "postgres", "mysql"],
  },
  // Pages of 16 KiB, the newest glibc, and a Valkey that would take its time from the CPU's counter.
  sid: { kernel: "linux-image-arm64-16k", packages: ["valkey-server"], systems: ["redis"] },
};
/** Its plans have a crash of each server. */
const SEED = 1;

const ARM64 = { debian: "arm64", node: "arm64", compiler: "aarch64-linux-gnu-gcc" };
const X64 = { debian: "amd64", node: "x64", compiler: "gcc" };

const NATIVE = "sim/services/backends/installed/native";
const WARNINGS = ["-Wall", "-Wextra", "-Wno-unused-parameter", "-Wno-missing-field-initializers", "-Werror"];
/** The whole root is unpacked into the guest's memory, which takes time. */
const UNUSED = [
  "boot",
  "*lib/modules",
  "usr/share/doc",
  "usr/share/locale",
  "*/libLLVM*",
  "*/libz3*",
  "*/bitcode",
];
/** Only a guest that hangs reaches this limit. */
const PATIENCE_MS = 3_600_000;

/** In place of a compiler, which would be slow in the guest. The last argument is the output. */
const COMPILER = `#!/bin/sh
for output; do :; done
cp "/native/\${output##*/}" "$output"
`;

const ENVIRONMENT = ["PATH=/usr/local/bin:/usr/bin:/bin:/usr/sbin", "HOME=/tmp"];

const initOf = (script) => `#!/bin/sh
export ${ENVIRONMENT.join(" ")}
busybox mount -t proc proc /proc
busybox mount -t sysfs sysfs /sys
busybox mount -t devtmpfs dev /dev
${script}
# This waits until the serial port has sent all output.
busybox stty opost
busybox poweroff -f
`;

installDebianPackages([
  "mmdebstrap",
  "bubblewrap",
  "cpio",
  "qemu-system-arm",
  "gcc-aarch64-linux-gnu",
  "libc6-dev-arm64-cross",
]);

const { values, positionals } = parseArgs({ options: { keep: { type: "string" } }, allowPositionals: true });
const folder = workFolder(values.keep);
const project = createPlans();
for (const suite of positionals.length > 0 ? positionals : Object.keys(SUITES)) {
  const traces = SUITES[suite].systems.map((system) => `${system}.jsonl.gz`);
  // Redis shows the limit of open files in INFO, and this is the guest's.
  const script = `ulimit -n 4096 && cd /project && node replay-twice.mjs ${traces.join(" ")}`;
  const onArm64 = resultsIn(boot(createRoot(suite, ARM64), script));
  // The packages of sid are not built for all CPUs at once.
  const onX64 = suite === "sid" ? null : resultsIn(runInRoot(createRoot(suite, X64), script));
  for (const trace of traces) {
    const problem = problemOf(trace, onArm64, onX64);
    const success = `the same hash twice on arm64${onX64 === null ? "" : ", and on x86-64"}`;
    console.log(`${suite}, ${trace}: ${problem ?? success}`);
    if (problem !== undefined) process.exitCode = 1;
  }
}

/** @returns a project with a trace file for each system, which holds its plan */
function createPlans() {
  const cwd = join(folder, "project");
  rmSync(cwd, { recursive: true, force: true });
  createProject(cwd, ["ioredis", "pg", "mysql2"]);
  cpSync(".ci/platforms/replay-twice.mjs", join(cwd, "replay-twice.mjs"));
  // Positions in the write-ahead log differ by a few bytes between the two builds.
  const postgres = join(cwd, "postgres.sim.mjs");
  writeFileSync(postgres, readFileSync(postgres, "utf8").replace(", pg_current_wal_lsn()", ""));
  run("npm", ["ci", "--silent"], { cwd });
  for (const system of SUITES.bookworm.systems) {
    const args = `replay brief.yaml --system ./${system}.sim.mjs --seed ${SEED} --trace ${system}.jsonl.gz`;
    execFileSync("node_modules/.bin/cache-sim", args.split(" "), { cwd });
  }
  rmSync(join(cwd, "node_modules"), { recursive: true });
  return cwd;
}

function createRoot(suite, cpu) {
  const root = join(folder, `${suite}-${cpu.debian}`);
  if (!existsSync(root)) unpackDebian(suite, cpu, root);
  compile(cpu, join(root, "native"));
  cpSync(project, join(root, "project"), { recursive: true });
  run("npm", ["ci", "--silent", "--ignore-scripts", `--cpu=${cpu.node}`], { cwd: join(root, "project") });
  return root;
}

/** The packages are only unpacked, so none of their programs runs. */
function unpackDebian(suite, cpu, root) {
  const { kernel, packages } = SUITES[suite];
  const base = ["base-files", "busybox-static", "dash", "coreutils", "sed", "grep", "libstdc++6"];
  const wanted = [...base, ...packages, ...(cpu === ARM64 ? [kernel] : [])];
  const flags = ["--quiet", "--variant=extract", `--architectures=${cpu.debian}`];
  const settings = join(folder, "apt.conf");
  writeFileSync(settings, aptSettings());
  run("mmdebstrap", [...flags, `--aptopt=${settings}`, `--include=${wanted.join()}`, suite, root]);
  for (const path of ["proc", "sys", "native", "usr/local/bin"])
    mkdirSync(join(root, path), { recursive: true });
  writeFileSync(join(root, "etc/passwd"), "root:x:0:0::/tmp:/bin/sh\nnobody:x:65534:65534::/:/bin/sh\n");
  writeFileSync(join(root, "etc/hosts"), "127.0.0.1 localhost\n");
  writeFileSync(join(root, "usr/local/bin/cc"), COMPILER, { mode: 0o755 });
  installNode(folder, root, cpu.node);
}

/** As `native-build.ts` does, but with warnings as errors. */
function compile({ compiler }, output) {
  const flags = ["-std=gnu11", "-O1", "-U_FORTIFY_SOURCE", ...WARNINGS];
  const hooks = readdirSync(NATIVE).filter((name) => name.endsWith(".c") && name !== "controller.c");
  const library = ["-shared", "-fPIC", "-fvisibility=hidden", "-pthread", "-ldl"];
  const options = { cwd: resolve(NATIVE) };
  run(compiler, ["controller.c", ...flags, "-o", join(output, "controller")], options);
  run(compiler, [...hooks.sort(), ...flags, ...library, "-o", join(output, "preload.so")], options);
}

function runInRoot(root, script) {
  const mounts = ["--bind", root, "/", "--proc", "/proc", "--dev", "/dev"];
  const command = ["/usr/bin/env", "-i", ...ENVIRONMENT, "sh", "-c", script];
  const flags = ["--unshare-pid", "--unshare-net", "--cap-add", "ALL"];
  return execFileSync("bwrap", [...mounts, ...flags, ...command], { encoding: "utf8" });
}

/** @returns what the guest prints. It has neither a disk nor a network. */
function boot(root, script) {
  writeFileSync(join(root, "init"), initOf(script), { mode: 0o755 });
  const initramfs = `${root}.cpio`;
  const prune = UNUSED.map((path) => `-path './${path}' -prune -o`).join(" ");
  run("sh", ["-c", `find . ${prune} -print | cpio --quiet --create --format=newc > "$0"`, initramfs], {
    cwd: root,
  });
  const kernel = execFileSync("find", [root, "-name", "vmlinuz*", "-type", "f"], { encoding: "utf8" }).trim();
  const computer = ["-machine", "virt", "-cpu", "neoverse-n1", "-m", "4G", "-nic", "none", "-no-reboot"];
  const output = ["-display", "none", "-monitor", "none", "-serial", `file:${root}.log`];
  const system = ["-kernel", kernel, "-initrd", initramfs, "-append", "quiet panic=-1"];
  run("qemu-system-aarch64", [...computer, ...output, ...system], { timeout: PATIENCE_MS });
  return readFileSync(`${root}.log`, "utf8");
}

/** By the name of the trace file. Other lines are passed on. */
function resultsIn(output) {
  const lines = output.split(/\r?\n/).filter((line) => line !== "");
  const isResult = (line) => line.startsWith('{"file":');
  for (const line of lines.filter((each) => !isResult(each))) console.log(line);
  const results = lines.filter(isResult).map((line) => JSON.parse(line));
  return new Map(results.map((result) => [result.file, result]));
}

/** @param onX64 null if there is nothing to compare with */
function problemOf(trace, onArm64, onX64) {
  for (const [cpu, results] of Object.entries({ arm64: onArm64, "x86-64": onX64 })) {
    if (results === null) return undefined;
    const result = results.get(trace);
    if (result === undefined) return `no result on ${cpu}`;
    if (result.error !== undefined) return `an error on ${cpu}: ${result.error}`;
    if (result.answeredCount === 0) return `no operation was answered on ${cpu}`;
    if (result.hashes[0] !== result.hashes[1]) return `two runs differ on ${cpu}`;
  }
  const [arm64, x64] = [onArm64.get(trace), onX64.get(trace)];
  if (arm64.hashes[0] === x64.hashes[0]) return undefined;
  const [ours, theirs] = [arm64, x64].map(({ answers }) => answers.map((answer) => JSON.stringify(answer)));
  const at = ours.findIndex((answer, index) => answer !== theirs[index]);
  return `arm64 differs from x86-64${at < 0 ? ", but in no answer" : `:\n${ours[at]}\n${theirs[at]}`}`;
}
