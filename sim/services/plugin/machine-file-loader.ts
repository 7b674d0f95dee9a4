import { readFileSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import type { SystemLoader } from "../../engine/registry/registry.ts";
import { adaptHooks } from "./system-hooks.ts";
import { planSchema } from "../../engine/contract/plan.ts";
import { trialsSchema } from "../trials/plan-format.ts";

const SERVICES = /["']cache-sim\/node["']/;
const OWN_SYSTEM = /["']cache-sim\/system["']/;

/** Matches type-only imports and exports, which have no effect at run time. */
const TYPES = /\b(?:import|export)\s+type\b[^"';]*["'][^"']*["']/g;
const BESIDE = /\b(?:import|export)\b[^"';]*["'](\.{1,2}\/[^"']+)["']/g;
const ENDINGS = ["", ".ts", ".js", ".mts", ".mjs", "/index.ts", "/index.js"];

export const machineFileLoader: SystemLoader = {
  accepts: isServiceFile,
  async load(file) {
    // Imported lazily, because only machine files need the code that runs Node.js programs.
    const { loadServices } = await import("../machine-file/bind-services.ts");
    return loadServices(file);
  },
  planSchema: planSchema.extend({ trials: trialsSchema.optional() }),
  adapt: adaptHooks,
};

/**
 * Whether a file defines Node.js services to simulate, that is, whether it imports `cache-sim/node` directly
 * or through relative imports.
 */
export function isServiceFile(file: string): boolean {
  const path = resolve(file);
  return SERVICES.test(textOf(path) ?? "") || leadsToServices(path, new Set());
}

function leadsToServices(path: string, seen: Set<string>): boolean {
  if (seen.has(path)) return false;
  seen.add(path);
  const code = (textOf(path) ?? "").replace(TYPES, "");
  if (SERVICES.test(code)) return true;
  if (OWN_SYSTEM.test(code)) return false;
  return [...code.matchAll(BESIDE)].some(([, beside = ""]) => {
    const found = fileOf(resolve(dirname(path), beside));
    return found !== undefined && leadsToServices(found, seen);
  });
}

/** Resolves an import path to a file. A `.js` path may refer to a TypeScript source. */
function fileOf(path: string): string | undefined {
  const written = path.replace(/\.([cm]?)js$/, ".$1ts");
  return [written, ...ENDINGS.map((ending) => path + ending)].find(isFile);
}

/** Reads a file, or returns undefined if the path is not a regular file. */
function textOf(path: string): string | undefined {
  return isFile(path) ? readFileSync(path, "utf8") : undefined;
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}
