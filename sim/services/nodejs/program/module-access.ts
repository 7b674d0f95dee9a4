/**
 * The interface through which startup code loads a program instance's modules. `modules.ts` implements it.
 */
import type { Resolver, Substitutes } from "./resolve/resolver.ts";

export type GlobalObject = Record<PropertyKey, unknown>;

/** The function that replaces `import()` in one module. */
export type Import = (specifier: unknown, options?: ImportCallOptions) => Promise<object>;

/** Receives a module's exports, and may replace their values. */
export type Patch = (exports: object) => void;

export interface LoadSettings {
  /** Modules, by name, that the simulator provides. They are shared by all starts of the program. */
  readonly given?: Readonly<Record<string, object>>;
  readonly substitutes?: Substitutes;
  readonly aliasesOf?: Resolver["aliasesOf"];
  /** Extra fields for `import.meta`. */
  readonly meta?: object | undefined;
  /** True if the code is part of the simulation harness, to which `NODE_OPTIONS` does not apply. */
  readonly isHarness?: boolean;
  /** Node options in addition to `NODE_OPTIONS`, like the `execArgv` of a worker. */
  readonly execArgv?: readonly string[];
}

export interface Modules {
  readonly global: GlobalObject;
  readonly builtIn: (name: string) => object;
  /** Imports a module, resolving the specifier from the working directory. */
  readonly import: Import;
  /**
   * Lets an observer change the exports of ES modules that are loaded from now on, as `Module.prototype.load`
   * does for CommonJS.
   */
  patchEsModules(patchFor: (file: string) => Patch | undefined): void;
  /**
   * Runs the modules that `NODE_OPTIONS` preloads, and then the file.
   *
   * @param text CommonJS source to run instead of the file, like `node --eval`
   * @returns the file's exports, once all top-level awaits have finished
   */
  runMain(file: string, settings: LoadSettings, text?: string): Promise<object>;
}
