import Module from "node:module";
import { pathToFileURL } from "node:url";
import type { SourceTree } from "../../instrument/source-tree.ts";
import { useModuleHooks } from "../load-module.ts";
import { REPLACE_SOURCE } from "./module-hooks.ts";

type Compile = (this: unknown, code: string, file: string, ...rest: unknown[]) => unknown;

/** Makes this thread load `code` in place of a file that it has not loaded yet. */
export async function replaceSource({ file, isModule }: SourceTree, code: string): Promise<void> {
  if (isModule || /(?:ts|\.mjs)$/.test(file)) {
    useModuleHooks();
    await import(REPLACE_SOURCE + JSON.stringify([pathToFileURL(file).href, code, isModule]));
    return;
  }
  // Before Node 22.15, `require` does not call the module hooks.
  const prototype = Module.prototype as unknown as Record<"_compile", Compile>;
  const compile = prototype["_compile"];
  prototype["_compile"] = function (written, name, ...rest) {
    return compile.call(this, name === file ? code : written, name, ...rest);
  };
}
