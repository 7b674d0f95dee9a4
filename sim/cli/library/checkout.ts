import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import type { System } from "../../engine/contract/system.ts";
import { packageFile } from "../../engine/files/package-files.ts";
import { isInSandbox } from "../../engine/files/sandbox.ts";

/** Adds the operations of our own tests to a system. Only a checkout has the file that defines them. */
export function withCheckoutOperations(system: System): System {
  const file = fileURLToPath(packageFile("dist/test/fuzz/system.js"));
  // A sandbox's `require` cannot load an ES module. Its runs happen in the copy outside, which can.
  if (isInSandbox || !existsSync(file)) return system;
  // A top-level await would keep CommonJS programs from loading the library.
  const { withFuzzers } = createRequire(file)(file) as { withFuzzers: (system: System) => System };
  return withFuzzers(system);
}
