/** Compiles one TypeScript or JSX file to JavaScript, with the options of its tsconfig.json. */
import { stripVTControlCharacters } from "node:util";
import type { TsconfigCompilerOptions } from "rolldown/utils";
import { tsconfigOf } from "../resolve/tsconfig.ts";
import { cached } from "./disk-cache.ts";
import { withRuntimeTypes } from "./runtime-types.ts";
import { createLocator, oxc, parse, walk } from "./syntax.ts";

export interface CompiledTypeScript {
  readonly code: string;
  /** Those of a source map. */
  readonly mappings: string;
  readonly hasModuleSyntax: boolean;
}

const TARGET = `node${process.versions.node}`;

export function compileTypeScript(file: string, written: string): CompiledTypeScript {
  const compilerOptions = tsconfigOf(file).options as TsconfigCompilerOptions;
  const text = compilerOptions.emitDecoratorMetadata === true ? withRuntimeTypes(file, written) : written;
  return cached(["typescript", TARGET, file, JSON.stringify(compilerOptions), text], () => {
    const parsed = parse(file, text, { sourceType: "unambiguous" });
    if (compilerOptions.experimentalDecorators !== true && text.includes("@")) {
      walk(parsed.program, ({ type, start }) => {
        if (type !== "Decorator") return;
        const advice = "set experimentalDecorators in tsconfig.json, or run the compiled JavaScript";
        throw new SyntaxError(
          `${file}:${createLocator(text)(start).join(":")}: standard decorators are not supported: ${advice}`,
        );
      });
    }
    const { code, map, errors } = oxc().transformSync(file, text, {
      tsconfig: { compilerOptions },
      sourceType: "unambiguous",
      target: TARGET,
      sourcemap: true,
    });
    const [problem] = errors.map(({ message }) => stripVTControlCharacters(message).split("\n")[0]);
    if (problem !== undefined) throw new SyntaxError(`${file}: ${problem}`);
    const { hasModuleSyntax } = oxc().parseSync(file, code, { lang: "js", sourceType: "unambiguous" }).module;
    return { code, mappings: map?.mappings ?? "", hasModuleSyntax };
  });
}
