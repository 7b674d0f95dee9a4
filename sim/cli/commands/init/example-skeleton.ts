import { readFileSync } from "node:fs";
import { packageFile } from "../../../engine/files/package-files.ts";

/**
 * The file that `init policy`, `init system` or `init invariant` writes: the package's example, under the
 * user's name.
 */
export function exampleSkeleton(kind: "policy" | "system" | "invariant", name: string): string {
  return readFileSync(packageFile(`examples/my-${kind}.ts`), "utf8").replaceAll(`my-${kind}`, name);
}
