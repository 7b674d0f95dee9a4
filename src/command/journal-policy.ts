/** The policy under which a server wrote its journal. It is in a file beside the journal, which earlier releases leave alone. */
import { join } from "node:path";
import { messageOf } from "../base/errors.ts";
import { COMPUTER } from "../storage/wal/file-system.ts";
import { parsePolicy } from "./policy-setting.ts";
import { UsageError } from "./usage-error.ts";

const pathIn = (folder: string): string => join(folder, "policy");

/** Null if none is noted. @throws UsageError for a file that names none */
export async function readPolicy(folder: string): Promise<string | null> {
  // Opening the journal says what is wrong with the folder.
  const text = await COMPUTER.readFile(pathIn(folder), "utf8").catch(() => null);
  try {
    return text === null ? null : parsePolicy(text.trim());
  } catch (error) {
    throw new UsageError(`${pathIn(folder)}: ${messageOf(error)}; remove that file, and start with --policy`);
  }
}

export async function notePolicy(folder: string, policy: string): Promise<void> {
  const draft = `${pathIn(folder)}.new`;
  const file = await COMPUTER.open(draft, "w+");
  try {
    await file.writeFile(`${policy}\n`);
    await file.sync();
  } finally {
    await file.close();
  }
  await COMPUTER.rename(draft, pathIn(folder));
}
