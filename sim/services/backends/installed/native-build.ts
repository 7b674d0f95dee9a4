/** Compiles `native/` on first use, and stores the result on disk, keyed by the hash of the source. */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { cached, hashOf } from "../../../engine/files/disk-cache.ts";
import { noteFullDisk, saysDiskIsFull } from "../../../engine/files/full-disk.ts";
import { packageFile } from "../../../engine/files/package-files.ts";
import { BackendError } from "../backend-error.ts";
import { COMPILER, findProgram, installCommand } from "./software.ts";

export const CONTROLLER = "controller";
export const LIBRARY = "preload.so";

/**
 * Compiler flags. `_FORTIFY_SOURCE` is disabled because its headers define some of the functions that our
 * preload library replaces.
 */
const FLAGS = ["-std=gnu11", "-O1", "-w", "-U_FORTIFY_SOURCE"];
const LIBRARY_FLAGS = ["-shared", "-fPIC", "-fvisibility=hidden", "-pthread", "-ldl"];

/**
 * Copies the controller and preload library into the folder, since the server's user may be unable to read
 * our home folder.
 */
export function installNative(folder: string): void {
  const source = fileURLToPath(packageFile("sim/services/backends/installed/native"));
  const files = readdirSync(source).sort();
  const hooks = files.filter((name) => name.endsWith(".c") && name !== "controller.c");
  const builds = {
    [CONTROLLER]: ["controller.c", ...FLAGS],
    [LIBRARY]: [...hooks, ...FLAGS, ...LIBRARY_FLAGS],
  };
  // The OS release is part of the key, because hosts and containers with different libc versions may share a
  // home folder.
  const system = existsSync("/etc/os-release") ? readFileSync("/etc/os-release", "utf8") : "";
  const texts = files.map((name) => hashOf(readFileSync(join(source, name))));
  for (const [name, args] of Object.entries(builds)) {
    const wanted = join(folder, name);
    const build = (): Buffer => compile(source, args, wanted);
    const input = cached(["native", args, process.arch, system, texts], build, { isOfTool: true });
    // Write the file from a child process. If we had it open while another thread forks, executing it would
    // fail with ETXTBSY.
    if (!existsSync(wanted))
      execFileSync("/bin/sh", ["-c", 'command -p cat > "$0"', wanted], { input, stdio: "pipe" });
  }
}

function compile(cwd: string, args: readonly string[], output: string): Buffer {
  const compiler = findProgram(COMPILER);
  const options = { cwd, env: { ...process.env, LC_ALL: "C" }, encoding: "utf8" } as const;
  const { status, stderr, error } = spawnSync(compiler, [...args, "-o", output], options);
  if (status === 0) return readFileSync(output);
  if (saysDiskIsFull(stderr)) throw noteFullDisk(tmpdir());
  const reason = error?.message ?? stderr.split("\n").find((line) => line.includes("error")) ?? stderr.trim();
  throw new BackendError(
    `${compiler} cannot compile ${cwd}: ${reason}. If headers are missing: ${installCommand([COMPILER])}`,
  );
}
