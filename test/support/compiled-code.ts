/**
 * Lets tests import the built files in place of the sources. Node.js then loads the product itself. Vitest
 * would transform a thousand files first, and call a getter for each use of an import.
 */
import { join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import type { Plugin } from "vitest/config";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

/** Matches the built files, which Node.js must load without Vitest's transformation. */
export const COMPILED_FILES = /\/dist\/.*\.js$/;

export function compiledOf(source: string): string | null {
  if (!source.endsWith(".ts") || source.endsWith(".test.ts")) return null;
  const file = relative(ROOT, source).replace(/ts$/, "js");
  if (/^packages\/[^/]+\/src\//.test(file)) return join(ROOT, file.replace("/src/", "/dist/"));
  return /^(?:src|sim|scenarios|test\/fuzz(?!\/runner))\//.test(file) ? join(ROOT, "dist", file) : null;
}

export function compiledCode(): Plugin {
  return {
    name: "compiled-code",
    enforce: "pre",
    async resolveId(specifier, importer, options) {
      // Most imports name a source file exactly, and need no search by Vite's resolvers.
      if (importer !== undefined && specifier.startsWith(".")) {
        const compiled = compiledOf(join(importer, "..", specifier));
        if (compiled !== null) return compiled;
      }
      const found = await this.resolve(specifier, importer, options);
      return compiledOf(found?.id ?? "") ?? found;
    },
  };
}
