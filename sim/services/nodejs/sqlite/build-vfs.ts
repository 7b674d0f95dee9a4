/** Compiles `sqlite-vfs.c` on first use, and keeps the library in the user's cache folder, by the hash of the source. */
import { spawnSync } from "node:child_process";
import { createHash, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { packageFile } from "../../../engine/files/package-files.ts";
import { UnsimulatedError } from "../unsimulated-error.ts";

/** SQLite keeps pointers into the library after the thread that loaded it has ended. */
const LINUX = { flags: ["-Wl,-z,nodelete"], install: "apt-get install gcc libc6-dev" };
const MACOS = { flags: ["-undefined", "dynamic_lookup"], install: "xcode-select --install" };

/** @returns the path of the library @throws UnsimulatedError */
export function buildVfs(): string {
  if (process.platform === "win32") throw new UnsimulatedError("SQLite on Windows", "use WSL 2");
  const { flags, install } = process.platform === "darwin" ? MACOS : LINUX;
  const source = fileURLToPath(packageFile("sim/services/nodejs/sqlite/sqlite-vfs.c"));
  const system = existsSync("/etc/os-release") ? readFileSync("/etc/os-release") : process.platform;
  const hash = createHash("sha256").update(readFileSync(source)).update(system).update(process.arch);
  const folder = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "cache-sim");
  const file = join(folder, `sqlite-vfs-${hash.digest("hex").slice(0, 16)}.so`);
  if (existsSync(file)) return file;
  try {
    mkdirSync(folder, { recursive: true });
  } catch {
    throw new UnsimulatedError("SQLite", `cannot create ${folder}; set XDG_CACHE_HOME to a writable folder`);
  }
  const draft = `${file}.${randomUUID()}`;
  const args = ["-std=gnu11", "-O1", "-w", "-shared", "-fPIC", "-pthread", ...flags, source, "-o", draft];
  const { status, error, stderr } = spawnSync("cc", args, { encoding: "utf8" });
  if (status !== 0) {
    const reason =
      error === undefined ? `cc has failed (${stderr.split("\n")[0]})` : "there is no cc in PATH";
    throw new UnsimulatedError("SQLite", `${reason}. Install a C compiler: ${install}`);
  }
  renameSync(draft, file);
  return file;
}
