/**
 * Records the policy under which a server wrote its write-ahead log. The file `policy` next to the log holds
 * the name that earlier releases know. The file `policy-name` holds the name that the user gave, if that
 * differs.
 */
import { join } from "node:path";
import { messageOf } from "../base/errors.ts";
import { withFirstName } from "../policies/index.ts";
import type { Computer } from "../storage/wal/file-system.ts";
import { parsePolicy } from "./policy-setting.ts";
import { UsageError } from "./usage-error.ts";

/**
 * Returns the recorded policy, or null if there is none. @throws UsageError if the file holds no valid policy
 */
export async function readPolicy(computer: Computer, folder: string): Promise<string | null> {
  const path = join(folder, "policy");
  const text = await readLine(computer, path);
  if (text === null) return null;
  try {
    const policy = parsePolicy(text);
    const given = await readLine(computer, join(folder, "policy-name"));
    // Use the name from the file `policy-name` only if it means the same policy as the file `policy`, because
    // an earlier release may have rewritten only `policy` since.
    return given !== null && withFirstName(given) === policy ? given : policy;
  } catch (error) {
    throw new UsageError(`${path}: ${messageOf(error)}; remove that file, and start with --policy`);
  }
}

export async function notePolicy(computer: Computer, folder: string, policy: string): Promise<void> {
  const known = withFirstName(policy);
  const namePath = join(folder, "policy-name");
  await writeLine(computer, join(folder, "policy"), known);
  if (known !== policy || (await readLine(computer, namePath)) !== null)
    await writeLine(computer, namePath, policy);
}

async function readLine(computer: Computer, path: string): Promise<string | null> {
  // Ignore errors here. Opening the write-ahead log reports any problem with the folder.
  return (await computer.readFile(path, "utf8").catch(() => null))?.trim() ?? null;
}

async function writeLine(computer: Computer, path: string, line: string): Promise<void> {
  const draft = `${path}.new`;
  const file = await computer.open(draft, "w+");
  try {
    await file.writeFile(`${line}\n`);
    await file.sync();
  } finally {
    await file.close();
  }
  await computer.rename(draft, path);
}
