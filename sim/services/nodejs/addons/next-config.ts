/**
 * Next.js compiles `next.config.ts` at each start, with an addon that cannot run here. The simulator's loader
 * does it instead.
 */

interface Module {
  readonly exports: unknown;
  require(id: string): unknown;
  _compile(text: string, file: string, format: "commonjs"): unknown;
}

export const isNextConfigCompiler = (file: string): boolean =>
  file.endsWith("/next/dist/build/next-config-ts/transpile-config.js");

/**
 * Replaces Next.js's config compiler. Like Next.js, it always loads the config as CommonJS, so `__dirname` is
 * defined.
 */
export function nextConfigCompiler(parent: Module, Class: new (file: string) => Module): object {
  return {
    async transpileConfig({ nextConfigPath: file }: { readonly nextConfigPath: string }): Promise<unknown> {
      const fs = parent.require("node:fs") as { readFileSync(file: string, encoding: string): string };
      const module = Object.assign(new Class(file), { filename: file });
      module._compile(fs.readFileSync(file, "utf8"), file, "commonjs");
      return module.exports;
    },
  };
}
