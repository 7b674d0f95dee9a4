import { dirname, join, resolve } from "node:path";
import type { Computer } from "./file-system.ts";
import { errorCode } from "./error-code.ts";

const OUT_OF_SPACE_CODES: ReadonlySet<string> = new Set(["ENOSPC", "EDQUOT", "EFBIG"]);

/** Matches the files that a node keeps in its folder. The node leaves any other files alone. */
const DATA_FILE =
  /^(?:(?:log|policy|policy-name)(?:\.new)?|log\.(?:damaged|before-recovery)-\d+|spare|copies|recovering|recovered\.snapshot)$/;

/**
 * Restricts the data files to their owner, since earlier releases made them world-readable. Never rejects:
 * another user may own them.
 */
export async function makeDataPrivate(computer: Computer, folder: string): Promise<void> {
  const names = await computer.readdir(folder).catch(() => []);
  for (const name of names) {
    if (DATA_FILE.test(name)) await computer.makePrivate?.(join(folder, name)).catch(() => {});
  }
}

export function isOutOfSpace(error: unknown): boolean {
  return OUT_OF_SPACE_CODES.has(errorCode(error));
}

/** Creates a folder and its missing parents, durably. */
export async function makeFolder(computer: Computer, folder: string): Promise<void> {
  const first = await computer.mkdir(folder, { recursive: true });
  if (first === undefined) return;
  // A new folder is durable only after its parent has been synced.
  const top = dirname(resolve(first));
  for (let made = resolve(folder); made !== top; made = dirname(made))
    await syncFolder(computer, dirname(made));
}

/** Syncs a folder, which makes new file names in it durable. Windows does not need this. */
export async function syncFolder(computer: Computer, folder: string): Promise<void> {
  if (process.platform === "win32") return;
  const handle = await computer.open(folder, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
