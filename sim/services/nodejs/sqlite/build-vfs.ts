/** Compiles `sqlite-vfs.c` on first use, and keeps the library on disk, keyed by a hash of the source. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { cached, fileWith } from "../../../engine/files/disk-cache.ts";
import { inTemporaryFolder, noteFullDisk, saysDiskIsFull } from "../../../engine/files/full-disk.ts";
import { packageFile } from "../../../engine/files/package-files.ts";
import { UnsimulatedError } from "../unsimulated-error.ts";

/**
 * `nodelete` keeps the library loaded, because SQLite holds pointers into it after the loading thread has
 * ended.
 */
const LINUX = {
  flags: ["-Wl,-z,nodelete", "-Wl,--no-as-needed", "-ldl"],
  install: "apt-get install gcc libc6-dev",
};
const MACOS = { flags: ["-undefined", "dynamic_lookup"], install: "xcode-select --install" };

/** Returns the path of the compiled library, or throws `UnsimulatedError` if it cannot be built. */
export function buildVfs(): string {
  if (process.platform === "win32")
    throw new UnsimulatedError("SQLite on Windows", "add --container to the command, or use WSL 2");
  const { flags, install } = process.platform === "darwin" ? MACOS : LINUX;
  const source = fileURLToPath(packageFile("sim/services/nodejs/sqlite/sqlite-vfs.c"));
  const system = existsSync("/etc/os-release") ? readFileSync("/etc/os-release", "utf8") : process.platform;
  const args = ["-std=gnu11", "-O1", "-w", "-shared", "-fPIC", "-pthread", ...flags];
  const key = ["sqlite-vfs", readFileSync(source, "utf8"), args, system, process.arch];
  const file = fileWith(
    key,
    cached(key, () => inTemporaryFolder(tmpdir(), () => compile([...args, source], install)), {
      isOfTool: true,
    }),
  );
  if (file !== undefined) return file;
  return inTemporaryFolder(tmpdir(), () => {
    throw new UnsimulatedError(
      "SQLite",
      "its library cannot be saved; set CACHE_SIM_CACHE to a writable folder",
    );
  });
}

/** @param install the command that installs a compiler */
function compile(args: readonly string[], install: string): Buffer {
  const folder = mkdtempSync(join(tmpdir(), "cache-sim-vfs-"));
  try {
    const library = join(folder, "sqlite-vfs.so");
    const options = { env: { ...process.env, LC_ALL: "C" }, encoding: "utf8" } as const;
    const { status, error, stderr } = spawnSync("cc", [...args, "-o", library], options);
    if (status === 0) return readFileSync(library);
    if (saysDiskIsFull(stderr)) throw noteFullDisk(tmpdir());
    const reason =
      error === undefined ? `cc has failed (${stderr.split("\n")[0]})` : "there is no cc in PATH";
    throw new UnsimulatedError("SQLite", `${reason}. Install a C compiler: ${install}`);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
