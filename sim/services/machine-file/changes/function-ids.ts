/**
 * Gives each part of a module a content hash as its id, so a part has changed exactly when its id is no
 * longer found in its file.
 *
 * The parts are the top-level code and each function body. A part's hash excludes nested function bodies, and
 * includes the hash of the enclosing part, whose variables it can use. Comments and formatting are ignored.
 */
import { cached, hashOf } from "../../../engine/files/disk-cache.ts";
import { memoized } from "../../../engine/kernel/collections.ts";
import { codeOf, textOf } from "../../nodejs/program/module-code.ts";
import { projectFiles } from "../../nodejs/program/resolve/module-files.ts";
import { type Node, oxc } from "../../../engine/files/syntax.ts";

export interface Parts {
  readonly outside: string;
  /** The hash of each function body, in source order. */
  readonly functions: readonly string[];
}

export interface ModuleIds extends Parts {
  /** The id of the whole file, which changes with any edit. */
  readonly whole: string;
}

const HASH_LENGTH = 16;

export function partsOf(text: string): Parts {
  const parse = (sourceType: "module" | "commonjs") => oxc().parseSync("parts.js", text, { sourceType });
  const asModule = parse("module");
  const found: { readonly start: number; readonly hash: string }[] = [];

  function hashPart(part: Node, place: string): string {
    const inner: (readonly [start: number, body: Node])[] = [];
    const outline = JSON.stringify(part, function (this: Node, field, value: unknown) {
      if (field === "start" || field === "end") return undefined;
      if (field === "body" && this.type.includes("Function")) return inner.push([this.start, value as Node]);
      return typeof value === "bigint" ? String(value) : value;
    });
    const hash = hashOf(`${place} ${outline}`).slice(0, HASH_LENGTH);
    for (const [at, [start, body]] of inner.entries())
      found.push({ start, hash: hashPart(body, `${hash} ${at}`) });
    return hash;
  }

  const outside = hashPart((asModule.errors.length === 0 ? asModule : parse("commonjs")).program, "");
  return { outside, functions: found.sort((a, b) => a.start - b.start).map(({ hash }) => hash) };
}

/**
 * Returns the ids of a file's parts, each as `path#hash`. @throws if the file is missing or has a syntax
 * error
 */
export function idsOf(file: string): ModuleIds {
  const { text } = codeOf(projectFiles, file);
  const { outside, functions } = cached(["parts", text], () => partsOf(text));
  const idOf = (hash: string): string => `${file}#${hash}`;
  return {
    whole: idOf(hashOf(textOf(projectFiles, file))),
    outside: idOf(outside),
    functions: functions.map(idOf),
  };
}

export const fileOf = (id: string): string => id.slice(0, id.lastIndexOf("#"));

/** Returns a function that reports whether the code with a given id has been edited or removed. */
export function createChangeTest(): (id: string) => boolean {
  const byFile = new Map<string, ReadonlySet<string>>();
  function presentIn(file: string): ReadonlySet<string> {
    try {
      const { whole, outside, functions } = idsOf(file);
      return new Set([whole, outside, ...functions]);
    } catch {
      return new Set();
    }
  }
  return (id) => !memoized(byFile, fileOf(id), () => presentIn(fileOf(id))).has(id);
}

/**
 * Whether every path is a module with functions in `ids`. Only such files can be checked for changes function
 * by function.
 */
export function areModulesOf(ids: readonly string[], paths: readonly string[]): boolean {
  const modules = new Set(ids.map(fileOf));
  return paths.every((path) => modules.has(path));
}
