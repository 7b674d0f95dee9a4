/**
 * Compares every function and class that a program gets in place of one of Node's with the original. The
 * replacements are found by walking all built-in modules and globals twice, outside of a run and inside a
 * program, so a new one is compared automatically.
 */
import { spawnSync } from "node:child_process";
import { builtinModules, createRequire } from "node:module";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import type { Modules } from "../../../sim/services/nodejs/program/module-access.ts";
import { loadProgram } from "../../../sim/services/nodejs/program/program.ts";
import { writeProject } from "../../support/project.ts";
import { printedBy } from "../support/printed-by.ts";

type Callable = ((...args: unknown[]) => unknown) & (new (...args: unknown[]) => object);

/** Loading these for real has lasting effects, or programs cannot load them at all. */
const SKIPPED_MODULES = /^(?:domain|repl|trace_events|wasi|sys|punycode|_stream_wrap|node:(?!sqlite))/;
/** These are internal, or lead to the state of the test's own process and not to an API. */
const SKIPPED_KEYS =
  /^(?:_|withoutStackTrace$|disabled$|constructor$|caller$|arguments$|std(?:in|out|err)$|mainModule$|parentPort$|console$|globalAgent$|channel$|localStorage$|fips$)/;

const isObject = (value: unknown): value is object => Object(value) === value;
const isPublic = (key: PropertyKey): boolean =>
  typeof key === "string" ? !SKIPPED_KEYS.test(key) : /Symbol\.|promisify\.custom/.test(String(key));

function read(owner: object, key: PropertyKey): unknown {
  try {
    return Reflect.get(owner, key);
  } catch {
    return undefined;
  }
}

/** Includes inherited keys, because objects such as `performance` have their methods on a prototype. */
function keysOf(owner: object | null): PropertyKey[] {
  if (owner === null) return [];
  const above = Object.getPrototypeOf(owner) as object | null;
  const isRoot = above === Object.prototype || above === Function.prototype;
  return [...new Set([...Reflect.ownKeys(owner), ...(isRoot ? [] : keysOf(above))])].filter(isPublic);
}

interface Found {
  readonly path: readonly PropertyKey[];
  readonly original: Callable;
}

/** Lists each function under every path of up to four keys that leads to it. */
function functionsIn(owner: object, path: readonly PropertyKey[], above: readonly object[] = []): Found[] {
  return keysOf(owner).flatMap((key) => {
    // An accessor of a prototype needs an instance.
    if (path.at(-1) === "prototype" && Object.getOwnPropertyDescriptor(owner, key)?.value === undefined)
      return [];
    const value = read(owner, key);
    if (!isObject(value) || Array.isArray(value) || value === owner || above.includes(value)) return [];
    const next = [...path, key];
    const inner = next.length < 4 ? functionsIn(value, next, [...above, owner]) : [];
    return typeof value === "function" ? [{ path: next, original: value as Callable }, ...inner] : inner;
  });
}

function outcomeOf(work: () => unknown): string {
  try {
    return String(work());
  } catch (error) {
    return `throws ${(error as Error).name}`;
  }
}

const labelOf = ({ path }: Found): string => path.map(String).join(".");

/** Programs are ended with an explanation when they use these classes, so only their shape is compared. */
const REFUSED_CLASSES = /^(?:child_process\..+|fs\.(?:Dir|Utf8Stream)|net\.BoundSocket|zlib\.ZipFile)$/;

/** Only classes are really called, because a function such as `process.abort` would have effects. */
const isCalled = (found: Found): boolean =>
  /\.[A-Z]\w+$/.test(labelOf(found)) && !REFUSED_CLASSES.test(labelOf(found));

function traitsOf(work: Callable, found: Found): Record<string, unknown> {
  const subclass = () => class extends work {};
  // Other traits cover these two properties.
  const keys = Reflect.ownKeys(found.original).filter(
    (key) => isPublic(key) && key !== "prototype" && key !== promisify.custom,
  );
  /** Whether `promisify` resolves with something else than the first result. */
  const hasOwnResults =
    promisify.custom in work || Reflect.ownKeys(work).some((key) => /PromisifyArgs/.test(String(key)));
  return {
    name: work.name,
    length: work.length,
    properties: keys
      .filter((key) => key in work)
      .map(String)
      .join(),
    "accepts new": outcomeOf(() => typeof Reflect.construct(Object, [], work)),
    "can be extended": outcomeOf(() => typeof subclass()),
    promisify: outcomeOf(() => `${typeof promisify(work)} ${hasOwnResults}`),
    ...(isCalled(found) && {
      "called with new": outcomeOf(() => new work() instanceof work),
      "called without new": outcomeOf(() => work() instanceof work),
      "instance of a subclass": outcomeOf(() => {
        const Subclass = subclass();
        return new Subclass() instanceof Subclass;
      }),
    }),
  };
}

async function inProgram(work: (modules: Modules) => void): Promise<void> {
  const start = async (modules: Modules) => (work(modules), {});
  const machines = createMachines({ programs: { app: { file: "/app/main.cjs", start } } });
  await machines.kernel.run(1_000_000);
  machines.stop();
  expect(machines.endings).toEqual([
    { code: 0, signal: null, machine: "app", atMs: expect.any(Number) as number },
  ]);
}

/** The differences that remain, with their reasons. */
const KNOWN_DIFFERENCES: readonly RegExp[] = [
  // Only `cluster.fork` can make a simulated worker.
  /^cluster\.Worker: (?:called|instance)/,
  // The test runner has wrapped the real one.
  /^process\.emit:/,
  // Deprecated, and removed in Node.js 23.
  /\bprocess\.assert: missing/,
  // The simulated one is a plain object, which `JSON.stringify` handles by itself.
  /\.nodeTiming\.toJSON: missing/,
];

test("each simulated Node.js built-in has the same observable traits as the real one, apart from listed differences", async () => {
  const names = builtinModules.filter((name) => !SKIPPED_MODULES.test(name));
  const rootsOf = (load: (name: string) => unknown, global: object): object => ({
    ...Object.fromEntries(names.map((name) => [name === "console" ? "node:console" : name, load(name)])),
    globalThis: global,
  });
  const all = functionsIn(rootsOf(createRequire(import.meta.url), globalThis), []);
  const replaced: (Found & { readonly own: unknown; readonly traits: Record<string, unknown> })[] = [];
  const missing: string[] = [];
  await inProgram((modules) => {
    const roots = rootsOf(modules.builtIn, modules.global);
    for (const found of all) {
      const own = found.path.reduce<unknown>(
        (owner, key) => (isObject(owner) ? read(owner, key) : undefined),
        roots,
      );
      if (typeof own !== "function") missing.push(`${labelOf(found)}: missing`);
      else if (
        own !== found.original &&
        !replaced.some((each) => each.own === own && each.original === found.original)
      )
        replaced.push({ ...found, own, traits: traitsOf(own as Callable, found) });
    }
  });
  const differences = replaced.flatMap((found) =>
    Object.entries(traitsOf(found.original, found))
      .filter(([trait, value]) => found.traits[trait] !== value)
      .map(
        ([trait, value]) =>
          `${labelOf(found)}: ${trait}: ${String(found.traits[trait])} instead of ${String(value)}`,
      ),
  );
  expect(replaced.map(labelOf)).toEqual(
    expect.arrayContaining([
      "fs.readFile",
      "buffer.Buffer.allocUnsafe",
      "globalThis.Date.prototype.getHours",
      "globalThis.WeakRef",
    ]),
  );
  expect(
    [...missing, ...differences].filter((text) => !KNOWN_DIFFERENCES.some((known) => known.test(text))),
  ).toEqual([]);
});

test("simulated built-ins support legacy usage such as new on functions and promisify(setTimeout)", async () => {
  const main = `const { promisify } = require("util"), os = require("os"), fs = require("fs");
    console.log(new Buffer.allocUnsafe(3).length, \`\${os.hostname}\` === os.hostname(), new fs.Stats() instanceof fs.Stats);
    console.log(setTimeout === require("timers").setTimeout, promisify(setTimeout) === require("timers/promises").setTimeout);
    console.log(new (require("crypto").randomBytes)(4).length);
    const { instantiate } = WebAssembly;
    WebAssembly.instantiate = () => {};
    console.log(WebAssembly.instantiate === instantiate);
    new setTimeout((word) => console.log(word), 1, "fired");`;
  const file = join(writeProject({ "main.cjs": main }), "main.cjs");
  const printed = await printedBy({ app: await loadProgram(file) });
  expect(printed).toContain("fired");
  expect(printed).toBe(
    spawnSync(process.execPath, ["--no-deprecation", file], { encoding: "utf8", env: {} }).stdout,
  );
});
