import { spawnSync } from "node:child_process";

const USER = { uid: 61_234, gid: 61_234 };

/** Returns a user without privileges, or null unless this process is root and that user can read the file. */
export function otherUser(file: string): typeof USER | null {
  if (process.getuid?.() !== 0) return null;
  return spawnSync(process.execPath, ["--check", file], USER).status === 0 ? USER : null;
}
