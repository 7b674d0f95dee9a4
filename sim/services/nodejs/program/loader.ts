/** The state that a program's CommonJS loader and ES module loader share. */
import type { Hooks } from "./hooks.ts";
import type { LinkedCode, ModuleCode } from "./module-code.ts";
import type { Resolver } from "./resolve/resolver.ts";
import type { Scope } from "./scope.ts";
import type { Import } from "./module-access.ts";

export interface Loader {
  readonly scope: Scope;
  readonly resolver: Resolver;
  readonly hooks: Hooks;
  readonly process: NodeJS.Process;
  /** Whether a module comes from Node or from the simulator, and not from a file. */
  isProvided(name: string): boolean;
  provided(name: string): object;
  /** Called before the body of a module runs. */
  evaluating(code: ModuleCode): void;
  /** Returns extra fields for `import.meta`. */
  meta(): object | undefined;
  /** Creates the `import()` function for a CommonJS module. */
  importAt(file: string, hasMeta: boolean): Import;
  requireModule(file: string, code: LinkedCode): unknown;
}
