/** Runs TypeScript that uses `import` and `export` as if tsx or tsc had compiled it to CommonJS. */
import type { Binding, Imported, ModuleFunction, ModuleShape } from "./transform/es-module.ts";
import { tryOr } from "../../../engine/kernel/try-or.ts";

type Exports = Record<string, unknown>;

export interface Transpiled {
  readonly shape: ModuleShape;
  readonly body: ModuleFunction;
  readonly exports: object;
  readonly require: (specifier: string) => unknown;
  /** Whether to load all imports first, as tsx does. tsc loads each import at its position in the file. */
  readonly hoistsImports: boolean;
}

const isMarked = (exports: Exports | null | undefined): boolean => Boolean(exports?.["__esModule"]);

export function runTranspiled({ shape, body, exports, require, hoistsImports }: Transpiled): void {
  const loaded: Exports[] = [];

  function load(request: number): Exports {
    if (request in loaded) return loaded[request] as Exports;
    const other = (loaded[request] = require(shape.requests[request]?.specifier ?? "") as Exports);
    for (const name of shape.stars.includes(request) ? Object.keys(other) : []) {
      if (name !== "default" && !Object.hasOwn(exports, name)) define(exports, name, () => other[name]);
    }
    return other;
  }

  function bindingOf([request, name]: Imported): Binding {
    let namespace: unknown;
    if (name === null) return () => (namespace ??= namespaceOf(load(request)));
    if (name === "default") return () => (isMarked(load(request)) ? load(request)[name] : load(request));
    return () => load(request)[name];
  }

  Object.defineProperty(exports, "__esModule", { value: true });
  for (const [name, from] of shape.reexports) {
    const binding = bindingOf(from);
    define(exports, name, () => (from[0] in loaded ? binding() : undefined));
  }
  const steps = body((bindings, setImports) => {
    for (const [index, name] of shape.exports.entries()) define(exports, name, bindings[index] as Binding);
    setImports(shape.imports.map(bindingOf));
  }, load) as Generator;
  steps.next();
  if (hoistsImports) for (const request of shape.requests.keys()) load(request);
  steps.next();
}

/**
 * Creates the value of `import * as x`. It has a `default`, as with `esModuleInterop`, and stays callable, as
 * without that option.
 */
function namespaceOf(exports: Exports): unknown {
  if (Object(exports) !== exports) return { default: exports };
  if (isMarked(exports)) return exports;
  return new Proxy(exports, {
    get: (_, name: string) => (name === "default" ? (exports[name] ?? exports) : exports[name]),
  });
}

function define(exports: object, name: string, binding: Binding): void {
  Object.defineProperty(exports, name, {
    // In an import cycle, an uninitialized export is undefined in CommonJS, whereas an ES module would throw.
    get: () => tryOr(binding, undefined),
    set(value: unknown) {
      Object.defineProperty(exports, name, { value, writable: true });
    },
    enumerable: true,
    configurable: true,
  });
}
