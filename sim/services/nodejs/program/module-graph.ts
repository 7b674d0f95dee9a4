/** Links and evaluates ES modules, along with the CommonJS, JSON and built-in modules that they import. */
import { inspect } from "node:util";
import { ownPlace, writtenPlace } from "./places.ts";
import { isInstalled } from "./resolve/packages.ts";
import { isTypeScript } from "./resolve/tsconfig.ts";
import type { Binding, Imported, ModuleFunction, ModuleShape } from "./transform/es-module.ts";
import { portablePath } from "../host/paths.ts";
import type { Patch } from "./module-access.ts";

type Exports = Readonly<Record<string, unknown>> | null | undefined;

export type ModuleRecord = SourceRecord | ForeignRecord;

/**
 * A CommonJS, JSON or built-in module. Its export names are unknown until it has run, so linking accepts any
 * name.
 */
export class ForeignRecord {
  private readonly load: () => unknown;
  /**
   * Whether the module was written with `export`. If so, its bindings are live, and `default` is an ordinary
   * export.
   */
  private readonly isTranspiled: boolean;
  private readonly hasNames: boolean;
  private readonly cells = new Map<string, { value: unknown }>();
  private loaded: { readonly exports: Exports } | null = null;
  private made: object | undefined;

  constructor(kind: "commonjs" | "transpiled" | "json", load: () => unknown) {
    this.load = load;
    this.isTranspiled = kind === "transpiled";
    this.hasNames = kind !== "json";
  }

  evaluate(): undefined {
    if (this.loaded !== null) return;
    this.loaded = { exports: this.load() as Exports };
    this.refresh();
  }

  /** Takes a snapshot of the exports. Importers see these values until this method is called again. */
  refresh(): void {
    for (const [name, cell] of this.cells) cell.value = this.read(name);
  }

  binding(name: string): Binding {
    if (this.isTranspiled) return () => this.read(name);
    const cell = this.cells.get(name) ?? { value: this.read(name) };
    this.cells.set(name, cell);
    return () => cell.value;
  }

  names(): string[] {
    const exports = this.loaded?.exports;
    const own = this.hasNames && Object(exports) === exports ? Object.keys(exports ?? {}) : [];
    if (this.isTranspiled) return own;
    return [...own, "default", ...(Object.hasOwn(exports ?? {}, "__esModule") ? ["__esModule"] : [])];
  }

  namespace(): object {
    return (this.made ??= createNamespace(this.names(), (name) => this.binding(name)));
  }

  private read(name: string): unknown {
    const exports = this.loaded?.exports;
    return name === "default" && !(this.isTranspiled && exports?.["__esModule"]) ? exports : exports?.[name];
  }
}

export class SourceRecord {
  readonly url: string;
  readonly file: string;
  readonly shape: ModuleShape;
  /** The imported modules, in the order of `shape.requests`. Null until all are resolved. */
  dependencies: readonly ModuleRecord[] | null = null;
  isLinked = false;
  private readonly bindings = new Map<string, Binding>();
  private run: () => unknown;
  private setImports: (imports: readonly Binding[]) => void = () => {};
  private isStarted = false;
  private pending: Promise<void> | undefined;
  private failure: { readonly error: unknown } | undefined;
  private made: object | undefined;

  constructor(
    { url, file, shape }: Pick<SourceRecord, "url" | "file" | "shape">,
    body: ModuleFunction,
    evaluating: () => void,
  ) {
    this.url = url;
    this.file = file;
    this.shape = shape;
    const steps = body(
      (exports, setImports) => {
        shape.exports.forEach((name, index) => this.bindings.set(name, exports[index] as Binding));
        this.setImports = setImports;
      },
      () => {},
    );
    void steps.next();
    this.run = () => {
      evaluating();
      return steps.next();
    };
  }

  /**
   * Lets `change` replace the module's exports right after its body has run. Call this before importers are
   * linked. The module must have no top-level `await`.
   */
  patch(change: Patch): void {
    const [own, run] = [[...this.bindings], this.run];
    const replaced = new Map<string, unknown>();
    for (const [name, read] of own) this.bindings.set(name, () => replaced.get(name) ?? read());
    this.run = () => {
      run();
      const exports = Object.fromEntries(own.map(([name, read]) => [name, read()]));
      change(exports);
      for (const [name, read] of own) if (exports[name] !== read()) replaced.set(name, exports[name]);
    };
  }

  /** @throws SyntaxError for a name that the other module does not export */
  link(): void {
    const bind = (imported: Imported): Binding => {
      const found = this.follow(imported, []);
      // In TypeScript, a missing export is not an error, because it may be a type.
      if (found !== undefined || isTypeScript(this.file)) return found ?? (() => undefined);
      const { specifier = "" } = this.shape.requests[imported[0]] ?? {};
      const message = `The requested module '${specifier}' does not provide an export named '${imported[1]}'`;
      throw this.blame(new SyntaxError(message), imported[0]);
    };
    this.setImports(this.shape.imports.map(bind));
    for (const [, from] of this.shape.reexports) bind(from);
  }

  /** @param path the modules and export names visited so far, to detect re-export cycles */
  binding(name: string, path: readonly (readonly [SourceRecord, string])[] = []): Binding | undefined {
    const known = this.bindings.get(name);
    if (known !== undefined) return known;
    const from = this.shape.reexports.find((each) => each[0] === name)?.[1];
    if (from === undefined && (name === "default" || this.shape.stars.length === 0)) return undefined;
    if (path.some(([record, other]) => record === this && other === name)) return undefined;
    const further = [...path, [this, name] as const];
    const found = from === undefined ? this.starBinding(name, further) : this.follow(from, further);
    if (found !== undefined) this.bindings.set(name, found);
    return found;
  }

  names(seen = new Set<ModuleRecord>()): string[] {
    if (seen.has(this)) return [];
    seen.add(this);
    const { exports, reexports, stars } = this.shape;
    const others = stars.flatMap((request) => this.dependency(request).names(seen));
    return [...exports, ...reexports.map(([name]) => name), ...others.filter((name) => name !== "default")];
  }

  namespace(): object {
    return (this.made ??= createNamespace(this.names(), (name) => this.binding(name)));
  }

  /** @returns a promise only if this module or a dependency has to wait for a top-level `await` */
  evaluate(): Promise<void> | undefined {
    if (this.failure !== undefined) throw this.failure.error;
    if (this.isStarted) return this.pending;
    this.isStarted = true;
    try {
      const waits = this.shape.requests.flatMap((_, request) => this.evaluateDependency(request) ?? []);
      if (waits.length > 0 || this.shape.isAsync) this.pending = this.runAfter(waits);
      else this.run();
      return this.pending;
    } catch (error) {
      this.failure = { error };
      throw error;
    }
  }

  /**
   * Adds a stack frame for the failing import statement, unless the stack already has a frame in the
   * project's own files.
   */
  blame(error: unknown, request: number): unknown {
    if (!(error instanceof Error) || isInstalled(this.file)) return error;
    const place = ownPlace(String(error.stack));
    if (place !== undefined && !isInstalled(place)) return error;
    const [line = 1] = this.shape.requests[request]?.position ?? [];
    Reflect.set(
      error,
      "stack",
      `${error.stack}\n    at import (${portablePath(writtenPlace(this.file, [line, 1]))})`,
    );
    return error;
  }

  private dependency(request: number): ModuleRecord {
    return this.dependencies?.[request] as ModuleRecord;
  }

  private evaluateDependency(request: number): Promise<void> | undefined {
    try {
      return this.dependency(request).evaluate();
    } catch (error) {
      throw this.blame(error, request);
    }
  }

  private async runAfter(waits: readonly Promise<void>[]): Promise<void> {
    if (waits.length > 0) await Promise.all(waits);
    await this.run();
    this.pending = undefined;
  }

  private follow(
    [request, name]: Imported,
    path: Parameters<SourceRecord["binding"]>[1],
  ): Binding | undefined {
    const other = this.dependency(request);
    return name === null ? () => other.namespace() : other.binding(name, path);
  }

  /**
   * Resolves a name through `export *`. Several modules may provide it, because a CommonJS module is assumed
   * to export every name.
   */
  private starBinding(name: string, path: Parameters<SourceRecord["binding"]>[1]): Binding | undefined {
    const offers: Binding[] = [];
    for (const request of this.shape.stars) {
      const offer = this.dependency(request).binding(name, path);
      if (offer !== undefined && !offers.includes(offer)) offers.push(offer);
    }
    return offers.length <= 1 ? offers[0] : () => offers.find((offer) => offer() !== undefined)?.();
  }
}

export function createNamespace(
  names: readonly string[],
  bindingOf: (name: string) => Binding | undefined,
): object {
  const namespace = Object.create(null, {
    [Symbol.toStringTag]: { value: "Module" },
    [inspect.custom]: {
      value: (_depth: number, options: object): string =>
        `[Module: null prototype] ${inspect({ ...namespace }, options)}`,
    },
  }) as object;
  for (const name of [...new Set(names)].sort()) {
    let binding: Binding | undefined;
    Object.defineProperty(namespace, name, {
      get: () => (binding ??= bindingOf(name))?.(),
      enumerable: true,
    });
  }
  return Object.preventExtensions(namespace);
}
