/**
 * Implements `fs.glob` and its variants by running Node's own JavaScript source for them on the simulated
 * `fs`.
 */
import fs from "node:fs";
import path from "node:path/posix";
import assert from "node:assert";
import { compileFunction } from "node:vm";
import { codedError } from "../coded-error.ts";
import { pathOfUrl } from "../host/paths.ts";
import { nodeSources } from "../internals.ts";
import { UnsimulatedError } from "../unsimulated-error.ts";
import { refuseMissingCallback } from "./checks.ts";

type Glob = new (
  pattern: unknown,
  options: unknown,
) => { globSync(): unknown[]; glob(): AsyncIterable<unknown> };
type Work = (...args: unknown[]) => unknown;

const unknownPart = (name: string): never => {
  throw new UnsimulatedError(`fs.glob of Node ${process.version}, which needs ${name},`, "use fs.readdir");
};

/**
 * Resolves one of Node's internal names for JavaScript built-ins, such as `SafeMap`, `ArrayFrom` or
 * `ArrayPrototypeMap`.
 */
function primordial(name: string): unknown {
  const [, owner = "", isMethod, member = ""] =
    /^(?:Safe)?(RegExp|[A-Z][a-z]+)(Prototype)?(\w*)$/.exec(name) ?? [];
  const Class = Reflect.get(globalThis, owner) as { prototype: object } | undefined;
  if (Class === undefined || member === "") return Class ?? unknownPart(name);
  const key = member.replace(/^./, (first) => first.toLowerCase());
  const found = (Reflect.get(isMethod ? Class.prototype : Class, key) ?? unknownPart(name)) as Work;
  return isMethod ? (self: unknown, ...args: unknown[]) => found.apply(self, args) : found;
}

/** This cannot be an arrow function, because Node calls it with `new`. */
function wrongType(name: string, expected: string | string[]): Error {
  const message = `The "${name}" argument must be of type ${[expected].flat().join(" or ")}`;
  return codedError("ERR_INVALID_ARG_TYPE", message, TypeError);
}

const validator =
  (type: string, fits = (value: unknown) => typeof value === type && value !== null) =>
  (value: unknown, name: string): void => {
    if (!fits(value)) throw wrongType(name, type);
  };

/** The methods that tell the kind of an entry, such as `isFile`. `Stats` has the same ones. */
const KINDS = Object.getOwnPropertyNames(fs.Dirent.prototype).filter((name) => name.startsWith("is"));

const INTERNALS: Readonly<Record<string, object>> = {
  path,
  "internal/assert": assert,
  "internal/util": { kEmptyObject: {}, isWindows: false, isMacOS: false },
  "internal/url": { toPathIfFileURL: (given: unknown) => (given instanceof URL ? pathOfUrl(given) : given) },
  "internal/errors": {
    hideStackFrames: (work: Work) => work,
    codes: { ERR_INVALID_ARG_TYPE: wrongType },
  },
  "internal/validators": {
    validateObject: validator("object"),
    validateString: validator("string"),
    validateBoolean: validator("boolean"),
    validateStringArray: validator(
      "string[]",
      (value) => Array.isArray(value) && value.every((each) => typeof each === "string"),
    ),
    validateInteger(value: number, name: string, min = -Infinity) {
      validator("number")(value, name);
      const message = `The value of "${name}" is out of range. Received ${value}`;
      if (!Number.isInteger(value) || value < min) throw codedError("ERR_OUT_OF_RANGE", message, RangeError);
    },
  },
  "internal/fs/utils": {
    DirentFromStats: function (name: string, stats: fs.Stats, parentPath: string): object {
      const kinds = KINDS.map((kind) => [kind, () => stats[kind as "isFile"]()] as const);
      const own = { name, parentPath, path: parentPath, ...Object.fromEntries(kinds) };
      return Object.setPrototypeOf(own, fs.Dirent.prototype) as object;
    },
  },
};

/**
 * `Math.random` is a constant here, because minimatch uses it only for escape markers that never appear in a
 * result.
 */
const GLOBALS = {
  primordials: new Proxy({}, { get: (_, name: string) => primordial(name) }),
  process: { platform: "linux", env: {} },
  Math: Object.create(Math, { random: { value: () => 0.5 } }) as object,
};

function load(name: string, files: typeof fs): object {
  const given = { ...INTERNALS, fs: files, "fs/promises": files.promises }[name];
  if (given !== undefined) return given;
  const text = (/\/(?:glob|deps\/.*)$/.test(name) ? nodeSources()[name] : undefined) ?? unknownPart(name);
  const module = { exports: {} };
  const names = { ...GLOBALS, module, exports: module.exports, require: (id: string) => load(id, files) };
  (compileFunction(text, Object.keys(names), { filename: `node:${name}` }) as Work)(...Object.values(names));
  return module.exports;
}

export function createGlob(files: () => typeof fs) {
  let Class: Glob | undefined;
  function start(pattern: unknown, options: unknown): InstanceType<Glob> {
    Class ??= (load("internal/fs/glob", files()) as { Glob: Glob }).Glob;
    return new Class(pattern, options);
  }
  async function* matches(pattern: unknown, options?: unknown): AsyncGenerator {
    yield* start(pattern, options).glob();
  }
  function glob(pattern: unknown, ...rest: unknown[]): void {
    const callback = rest.pop() as Work;
    if (typeof callback !== "function") refuseMissingCallback("glob", [pattern, ...rest, callback]);
    const collect = async (): Promise<unknown[]> => {
      const all: unknown[] = [];
      for await (const each of matches(pattern, rest[0])) all.push(each);
      return all;
    };
    collect().then((all) => callback(null, all), callback);
  }
  const globSync = (pattern: unknown, options?: unknown): unknown[] => start(pattern, options).globSync();
  return { matches, glob, globSync };
}
