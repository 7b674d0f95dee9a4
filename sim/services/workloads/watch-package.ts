/** Instruments a simulated program's packages to discover its API. This is never active while a plan runs. */
import { tryOr } from "../../engine/kernel/try-or.ts";
import type { ModuleClass } from "../nodejs/program/common-modules.ts";
import type { Modules } from "../nodejs/program/module-access.ts";
import { findModule, usualSearch, type Way } from "../nodejs/program/resolve/resolve.ts";
import { wrapMethod } from "../nodejs/replacement.ts";
import { urlOfPath } from "../nodejs/host/paths.ts";

export interface Watch {
  /** Called before each start of the program. If it returns a promise, the start waits for it. */
  start(modules: Modules, file: string): Promise<unknown> | undefined;
}

export function onCall(
  owner: unknown,
  methods: string | readonly string[],
  listener: (self: never, ...args: never[]) => void,
): void {
  for (const method of [methods].flat())
    wrapMethod<(...args: never[]) => unknown>(
      owner as object,
      method,
      (original) =>
        function (this: never, ...args) {
          listener(this, ...args);
          return original.apply(this, args);
        },
    );
}

/** Like `Promise.all`, but returns undefined if there is nothing to wait for. */
export function allOf(promises: readonly (Promise<unknown> | undefined)[]): Promise<unknown> | undefined {
  const open = promises.filter((each) => each !== undefined);
  return open.length === 0 ? undefined : Promise.all(open);
}

/**
 * Loads and patches a package before the program does, in both its `import` and `require` builds if they
 * differ. Does nothing if the package is missing or `patch` throws.
 */
export function watchPackage(
  modules: Modules,
  file: string,
  specifier: string,
  patch: (exports: unknown) => void,
): Promise<unknown> | undefined {
  const pathOf = (way: Way): string | null =>
    tryOr(() => findModule(specifier, usualSearch(file, way)), null);
  const [imported, required] = [pathOf("import"), pathOf("require")];
  const Module = modules.builtIn("module") as ModuleClass;
  const loads = [
    imported === null ? undefined : modules.import(urlOfPath(imported)),
    required === null || required === imported
      ? undefined
      : Promise.resolve().then((): unknown => Module.createRequire(file)(required)),
  ];
  return allOf(loads.map((load) => load?.then(patch).catch(() => {})));
}
