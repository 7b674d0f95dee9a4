/**
 * Finds and reads the user's own modules: policies, systems, invariants and models. They are TypeScript or
 * JavaScript, in a project of any kind, on every supported Node version. Node alone would behave differently
 * in two ways:
 *
 * - `cache-sim`, `phyxius-cache` and the primitives are always the running ones, however they were installed.
 * - Every Node version reads TypeScript. It also reads `export` and `import` in a project that `npm init -y`
 *   created, whose `package.json` says that its files are CommonJS.
 *
 * `resolve` and `load` are hooks of `node:module`. They return what the next hook returns. So they work with
 * `register`, whose hooks are asynchronous, and with `registerHooks`, whose hooks are synchronous.
 */
import { existsSync, readFileSync } from "node:fs";
import { createRequire, type LoadFnOutput, type LoadHookContext, type ResolveHookContext } from "node:module";
import { fileURLToPath } from "node:url";
import type * as TypeStripper from "@swc/wasm-typescript";
import { packageFile } from "../../files/package-files.ts";
import { onSourceLines } from "./source-lines.ts";

type Next<Context, Output> = (name: string, context: Partial<Context>) => Output;

const require = createRequire(import.meta.url);

const { exports: exported } = JSON.parse(readFileSync(packageFile("package.json"), "utf8")) as {
  readonly exports: Readonly<Record<string, { readonly default?: string } | undefined>>;
};

const TYPESCRIPT = /\.([cm]?)ts$/;

/** Matches the `.js` extension that TypeScript code uses to import a `.ts` file. */
const WRITTEN_AS_COMPILED = /\.([cm]?)js$/;

/**
 * Matches TypeScript syntax that must be compiled, because stripping it would change the program. A false
 * match only costs a compilation.
 */
const NEEDS_COMPILING =
  /\b(?:enum|namespace|module)\s+\w+\s*\{|\bconstructor\s*\([^)]*\b(?:public|private|protected|readonly)\b|\bimport\s+\w+\s*=/;

const MODULE_SYNTAX =
  /^\s*(?:import\s*["'{*\w]|export\s*(?:[{*]|(?:default|const|let|var|function|class|async|type|interface|enum)\b))/m;

/**
 * The prefix of a specifier that carries new source code for a file, as JSON. An import is the one channel
 * that reaches the hooks whether or not they run in a thread of their own.
 */
export const REPLACE_SOURCE = "cache-sim-source:";

const replacements = new Map<string, { readonly code: string; readonly isModule: boolean }>();

export function resolve<Output>(
  specifier: string,
  context: ResolveHookContext,
  next: Next<ResolveHookContext, Output>,
): Output {
  if (specifier.startsWith(REPLACE_SOURCE)) {
    const [url, code, isModule] = JSON.parse(specifier.slice(REPLACE_SOURCE.length)) as [
      string,
      string,
      boolean,
    ];
    replacements.set(url, { code, isModule });
    return next("node:module", context);
  }
  return next(ownPackage(specifier) ?? writtenFile(specifier, context.parentURL) ?? specifier, context);
}

export function load<Output>(
  url: string,
  context: LoadHookContext,
  next: Next<LoadHookContext, Output>,
): Output | LoadFnOutput {
  if (!isOwnCode(url)) return next(url, context);
  const replacement = replacements.get(url);
  if (replacement !== undefined) {
    const { code, isModule } = replacement;
    const format = isModule || /\.m[jt]s$/.test(url) ? "module" : "commonjs";
    return { format, source: TYPESCRIPT.test(url) ? withoutTypes(code, url) : code, shortCircuit: true };
  }
  const source = readFileSync(fileURLToPath(url), "utf8");
  const [, kind] = TYPESCRIPT.exec(url) ?? [];
  if (kind === undefined) {
    const isMistaken = context.format === "commonjs" && url.endsWith(".js") && MODULE_SYNTAX.test(source);
    return isMistaken ? { format: "module", source, shortCircuit: true } : next(url, context);
  }
  const isModule =
    kind === "m" || (kind === "" && (MODULE_SYNTAX.test(source) || context.format === "module"));
  const format = isModule ? "module" : "commonjs";
  const readsTypes = Boolean((process.features as { typescript?: unknown }).typescript);
  if (readsTypes && !isInstalled(url) && !NEEDS_COMPILING.test(source)) {
    // The cast is needed because the type definitions of Node 20 lack these formats.
    return next(url, { ...context, format: `${format}-typescript` as typeof format });
  }
  return { format, source: withoutTypes(source, url), shortCircuit: true };
}

/** Whether a module is the user's own, or one of the examples in this package. */
export function isOwnCode(url: string): boolean {
  const isCode = url.startsWith("file:") && /\.[cm]?[jt]s$/.test(url);
  return isCode && (!isInstalled(url) || url.includes("/node_modules/cache-sim/examples/"));
}

/** Whether a module is in an installed package, where Node does not strip types. */
function isInstalled(url: string): boolean {
  return url.includes("/node_modules/");
}

/**
 * Resolves an import of `cache-sim`, `phyxius-cache` or `@phyxius/*` to a file of this package. Node's
 * resolver cannot be used, because it calls these hooks.
 */
export function ownPackage(specifier: string): string | undefined {
  const found = /^(?:cache-sim|phyxius-cache|@phyxius(?=\/))(\/.+)?$/.exec(specifier);
  const target = found === null ? undefined : exported[`.${found[1] ?? ""}`]?.default;
  return target === undefined ? undefined : packageFile(target).href;
}

/** The TypeScript file for `./counter.js` or `./counter`, if no such JavaScript file exists. */
export function writtenFile(specifier: string, parent: string | undefined): string | undefined {
  if (!/^\.\.?\//.test(specifier) || parent === undefined || !TYPESCRIPT.test(parent)) return undefined;
  const wanted = new URL(specifier, parent);
  if (existsSync(wanted)) return undefined;
  const file = WRITTEN_AS_COMPILED.test(wanted.href)
    ? wanted.href.replace(WRITTEN_AS_COMPILED, ".$1ts")
    : `${wanted.href}.ts`;
  return existsSync(new URL(file)) ? file : undefined;
}

/**
 * Replaces TypeScript types with spaces, so that lines and columns stay the same. Falls back to a full
 * compilation for enums and similar syntax.
 */
function withoutTypes(source: string, url: string): string {
  const { transformSync } = require("@swc/wasm-typescript") as typeof TypeStripper;
  try {
    return transformSync(source, { mode: "strip-only", module: true }).code;
  } catch (error) {
    const { code } = error as { readonly code?: string };
    if (code !== "UnsupportedSyntax") throw syntaxError(error, url);
  }
  try {
    const { code, map } = transformSync(source, { mode: "transform", module: true, sourceMap: true });
    return map === undefined ? code : onSourceLines(code, map);
  } catch (error) {
    throw syntaxError(error, url);
  }
}

/**
 * Converts what the compiler threw, which is not an `Error`, to a `SyntaxError`. Its stack starts with the
 * file, line and column, as in Node's own syntax errors.
 */
function syntaxError(thrown: unknown, url: string): SyntaxError {
  const { message, startLine, startColumn } = thrown as {
    readonly message?: string;
    readonly startLine?: number;
    readonly startColumn?: number;
  };
  const error = new SyntaxError(message ?? String(thrown));
  if (startLine !== undefined) {
    error.stack = `${url}:${startLine}:${(startColumn ?? 0) + 1}\n${error.stack ?? ""}`;
  }
  return error;
}
