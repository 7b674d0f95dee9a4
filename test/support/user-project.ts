/** A user's project in a temporary folder. */
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { emptyFolder, root } from "./cli.ts";

/** @param packages a folder of this repository, whose `node_modules` is linked into the project */
export function projectOf(files: Readonly<Record<string, string | object>>, packages?: string): string {
  const folder = realpathSync(emptyFolder());
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(
      join(folder, name),
      typeof content === "string" || content instanceof Uint8Array ? content : JSON.stringify(content),
    );
  }
  if (packages !== undefined) symlinkSync(join(root, packages, "node_modules"), join(folder, "node_modules"));
  return folder;
}
