/** Compiles `native/` on first use, and keeps the result in `~/.cache`, by the hash of the source. */
import { execFileSync, spawnSync } from "node:child_process";
import { createHash, randomUUID } from "node:crypto";
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { packageFile } from "../../../engine/files/package-files.ts";
import { BackendError } from "../backend-error.ts";
import { COMPILER, findProgram, installCommand } from "./software.ts";

export const CONTROLLER = "controller";
export const LIBRARY = "preload.so";

/** Fortified headers define some of the functions that the library replaces. */
const FLAGS = ["-std=gnu11", "-O1", "-w", "-U_FORTIFY_SOURCE"];
const LIBRARY_FLAGS = ["-shared", "-fPIC", "-fvisibility=hidden", "-pthread", "-ldl"];

/** Puts the controller and the library into the folder: the server's user may be unable to read our home folder. */
export function installNative(folder: string): void {
  const source = fileURLToPath(packageFile("sim/services/backends/installed/native"));
  const files = readdirSync(source).sort();
  const hooks = files.filter((name) => name.endsWith(".c") && name !== "controller.c");
  const builds = {
    [CONTROLLER]: ["controller.c", ...FLAGS],
    [LIBRARY]: [...hooks, ...FLAGS, ...LIBRARY_FLAGS],
  };
  // Computers and containers with different versions of libc may share a home folder.
  const system = existsSync("/etc/os-release") ? readFileSync("/etc/os-release", "utf8") : "";
  const hash = createHash("sha256").update(JSON.stringify([builds, process.arch, system]));
  for (const name of files) hash.update(readFileSync(join(source, name)));
  const root = process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache");
  const kept = join(root, "cache-sim", hash.digest("hex").slice(0, 16));
  for (const [name, args] of Object.entries(builds)) {
    const [cached, wanted] = [join(kept, name), join(folder, name)];
    // If we wrote it ourselves while another thread forks, it could not be executed (ETXTBSY).
    if (existsSync(cached)) execFileSync("cp", [cached, wanted]);
    else {
      compile(source, [...args, "-o", wanted]);
      keep(wanted, cached);
    }
  }
}

function compile(cwd: string, args: readonly string[]): void {
  const compiler = findProgram(COMPILER);
  const { status, stderr, error } = spawnSync(compiler, args, { cwd, encoding: "utf8" });
  if (status === 0) return;
  const reason = error?.message ?? stderr.split("\n").find((line) => line.includes("error")) ?? stderr.trim();
  throw new BackendError(
    `${compiler} cannot compile ${cwd}: ${reason}. If headers are missing: ${installCommand(COMPILER)}`,
  );
}

function keep(built: string, cached: string): void {
  const draft = `${cached}.${randomUUID()}`;
  try {
    mkdirSync(dirname(cached), { recursive: true });
    copyFileSync(built, draft);
    renameSync(draft, cached);
  } catch {
    // Then each command compiles.
    if (existsSync(draft)) rmSync(draft);
  }
}
