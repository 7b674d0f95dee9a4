/**
 * The globals that differ between programs. The simulator needs the real ones, so a program's code is
 * compiled inside a function that has these names as parameters.
 */
import { compileFunction } from "node:vm";
import { memoized } from "../../../engine/kernel/collections.ts";
import { cached } from "../../../engine/files/disk-cache.ts";
import { PLAIN_HOOKS, SIMULATED_HOOKS } from "./patches.ts";
import { IMPORT, mayImport, transformScript } from "./transform/script.ts";
import { compileCached } from "./code-cache.ts";
import type { GlobalObject, Import } from "./module-access.ts";

export const SCOPED_NAMES: readonly string[] =
  `globalThis global process console setTimeout setInterval setImmediate
  clearTimeout clearInterval clearImmediate queueMicrotask Date Math Promise performance PerformanceObserver crypto AbortSignal WeakRef
  FinalizationRegistry WebAssembly MessageChannel BroadcastChannel structuredClone fetch Atomics`.split(
    /\s+/,
  );

type Refresh = (values: readonly unknown[]) => void;

/** An expression that is compiled once, and evaluated with fresh globals for each start of a program. */
export interface Scoped<T> {
  readonly make: (...values: readonly unknown[]) => readonly [T, Refresh];
  /**
   * Whether the code calls `Function`. If not, it gets the real `Function`, so that
   * `fn.constructor === Function` holds.
   */
  readonly makesFunctions: boolean;
}

const PARAMETERS = [IMPORT, "Function", ...SCOPED_NAMES];

/**
 * Matches assignments to globals, such as `Promise = require("bluebird")`. A false match, as in a comment, is
 * harmless.
 */
const ASSIGNED = /^(?:Promise|Date|fetch|crypto|performance|console|setImmediate)(?= ?=[^=])/gm;

const assignedIn = (code: string): readonly string[] => code.match(ASSIGNED) ?? [];

/**
 * Returns the code that precedes a module's wrapper function. Globals that the module assigns are routed to
 * `globalThis`, since other modules would not see an assignment to a parameter.
 */
export function openingOf(code: string, assigned = assignedIn(code)): string {
  const accessors = assigned.map(
    (name) => `get ${name}() { return globalThis.${name}; }, set ${name}($) { globalThis.${name} = $; }`,
  );
  return `${assigned.length === 0 ? "" : `with ({ __proto__: null, ${accessors.join()} }) `}return [(`;
}

/** @param code is placed between `head` and `tail`, and starts at line 1 in stack traces */
export function compileScoped<T>(
  filename: string,
  head: string,
  code: string,
  tail: string,
  headIs: "above" | "in line 1" = "above",
): Scoped<T> {
  const gap = headIs === "above" ? "\n" : "";
  const assigned = assignedIn(code);
  const refreshed = SCOPED_NAMES.map((name) => (assigned.includes(name) ? "" : name));
  const text = `${openingOf(code, assigned)}${head}${gap}${code}\n${tail}), ($) => { [${refreshed.join()}] = $; }];`;
  const make =
    headIs === "above"
      ? compileCached(text, PARAMETERS, filename)
      : compileFunction(text, PARAMETERS, { filename });
  return {
    make: make as Scoped<T>["make"],
    makesFunctions: /\bFunction\s*(?:\(|\.(?:apply|call)\()/.test(code),
  };
}

/** Rewrites `import()` in code that a program evaluates at run time. */
export function script<T>(code: T): T | string {
  if (typeof code !== "string" || !mayImport(code)) return code;
  return cached(["script", code], () => transformScript(code)).code;
}

/**
 * Compiled `new Function` sources are memoized, because validators and routers generate the same functions at
 * each start.
 */
const expressions = new Map<string, Scoped<unknown>>();
const EXPRESSIONS_MAX = 2000;

function compileExpression(code: string): Scoped<unknown> {
  if (expressions.size > EXPRESSIONS_MAX) expressions.clear();
  return memoized(expressions, code, () => compileScoped("", "", script(code), ""));
}

export interface Scope {
  readonly global: GlobalObject;
  /** Evaluates a compiled expression with this program's globals. */
  enter<T>(scoped: Scoped<T>, load: Import): T;
  /**
   * Updates the globals in all loaded modules after the program has replaced one, as in
   * `globalThis.fetch = traced`.
   */
  refresh(): void;
}

export function createScope(global: GlobalObject, hooks = SIMULATED_HOOKS): Scope {
  const read = (): unknown[] => SCOPED_NAMES.map((name) => global[name]);
  const refreshes: Refresh[] = [];
  let values: readonly unknown[] | undefined;
  const scope: Scope = {
    global,
    enter({ make, makesFunctions }, load) {
      const evaluate = (code: string): unknown => scope.enter(compileExpression(code), load);
      const ownFunction = makesFunctions ? createFunction(global, evaluate) : Function;
      const [value, refresh] = make(
        Object.assign(load, { script, hooks }),
        ownFunction,
        ...(values ??= read()),
      );
      refreshes.push(refresh);
      return value;
    },
    refresh() {
      values = read();
      for (const refresh of refreshes) refresh(values);
    },
  };
  return scope;
}

/** Creates the scope for a program that runs in its own real process, outside the simulator. */
export function createRealScope(): Scope {
  const scope = createScope(globalThis, PLAIN_HOOKS);
  for (const name of SCOPED_NAMES) {
    let value = scope.global[name];
    Object.defineProperty(globalThis, name, {
      get: () => value,
      set(other: unknown) {
        value = other;
        scope.refresh();
      },
    });
  }
  return scope;
}

type Work = (...args: readonly unknown[]) => unknown;

/**
 * The `Function` constructor for one program instance. The functions that it creates see the program's
 * globals, like the rest of its code.
 * @param evaluate evaluates an expression with the program's globals
 */
function createFunction(global: object, evaluate: (code: string) => unknown): FunctionConstructor {
  function make(parts: readonly unknown[]): Work {
    // The real constructor throws if the source has a syntax error.
    const real = Reflect.construct(Function, parts) as Work;
    const text = String(real);
    const usesGlobals = text.includes("import") || SCOPED_NAMES.some((name) => text.includes(name));
    const usesThis = /\bthis\b/.test(text) && !/\{\s*["']use strict["']/.test(text);
    const made = usesGlobals ? (evaluate(text) as Work) : real;
    if (!usesThis) return made;
    return new Proxy(made, {
      apply: (_, self: unknown, args) => Reflect.apply(made, self ?? global, args as unknown[]),
    });
  }

  return new Proxy(Function, {
    apply: (_, _self, parts: readonly unknown[]) => make(parts),
    construct: (_, parts: readonly unknown[]) => make(parts),
  });
}
