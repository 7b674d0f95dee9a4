/** Folders whose names survive a crash, and have room or not. */
import { dirname, join, resolve } from "node:path";
import type { Computer } from "./file-system.ts";
import { errorCode } from "./error-code.ts";

const NO_ROOM = new Set(["ENOSPC", "EDQUOT", "EFBIG"]);

/** The files that a node keeps in its folder. The folder may contain others, which are not its business. */
const DATA_FILE =
  /^(?:(?:log|policy|policy-name)(?:\.new)?|log\.(?:damaged|before-recovery)-\d+|spare|copies|recovering|recovered\.snapshot)$/;

/** Earlier releases created files that everybody could read. Never rejects: a node can use a file that it does not own. */
export async function makeDataPrivate(computer: Computer, folder: string): Promise<void> {
  const names = await computer.readdir(folder).catch(() => []);
  for (const name of names) {
    if (DATA_FILE.test(name)) await computer.makePrivate?.(join(folder, name)).catch(() => {});
  }
}

/** Whether that is why the system refused. */
export function isNoRoom(error: unknown): boolean {
  return NO_ROOM.has(errorCode(error));
}

/** Makes a folder that is missing, with those above it. */
export async function makeFolder(computer: Computer, folder: string): Promise<void> {
  const first = await computer.mkdir(folder, { recursive: true });
  if (first === undefined) return;
  // Each new name is kept by the folder that has it.
  const top = dirname(resolve(first));
  for (let made = resolve(folder); made !== top; made = dirname(made))
    await syncFolder(computer, dirname(made));
}

/** A new name survives a crash only when its folder was synced. Windows keeps folders by itself. */
export async function syncFolder(computer: Computer, folder: string): Promise<void> {
  if (process.platform === "win32") return;
  const handle = await computer.open(folder, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
