/** What a test file gets for `vitest`, `@jest/globals` and `node:test`. `expect` and spies are those that the project has installed. */
import type * as Module from "node:module";
import { pathToFileURL } from "node:url";
import type { Modules } from "../../nodejs/program/modules.ts";
import { resolveInProject } from "../../nodejs/program/resolve/resolve.ts";
import type { Body, Runner } from "./suite.ts";

export interface RunnerModules {
  readonly given: Readonly<Record<string, object>>;
  readonly globals: object;
  readonly context: object;
}

const SPIES = [
  "fn",
  "spyOn",
  "mocked",
  "isMockFunction",
  "clearAllMocks",
  "resetAllMocks",
  "restoreAllMocks",
];

export const requireFrom = (modules: Modules, file: string): NodeJS.Require =>
  (modules.builtIn("module") as typeof Module).createRequire(file);

export async function runnerModules(
  runner: Runner,
  file: string,
  modules: Modules,
  api: { readonly test: Body },
  setTimeoutMs: (ms: number) => void,
): Promise<RunnerModules> {
  if (runner === "node") {
    const mock = only("mock", {}, []);
    return {
      given: { "node:test": Object.assign(api.test, api, { mock }) },
      globals: {},
      context: { assert: modules.builtIn("assert"), mock },
    };
  }
  const main = resolveInProject(runner, file);
  if (main === null)
    throw new Error(`its assertions need the package ${runner}: install it, or set the option "runner"`);
  if (runner === "vitest") {
    const {
      expect,
      assert,
      expectTypeOf,
      vi = {},
    } = (await modules.import(pathToFileURL(main).href)) as Record<string, object>;
    const globals = {
      ...api,
      expect,
      assert,
      expectTypeOf,
      vi: only("vi", vi, [...SPIES, "waitFor", "waitUntil"]),
    };
    // `vi.waitFor` looks up the settings of fake timers in the state of a worker.
    return {
      given: { vitest: globals },
      globals: { ...globals, __vitest_worker__: { config: {} } },
      context: { expect },
    };
  }
  // Not every package manager puts these at the top.
  const from = ["@jest/core", "jest-runtime", "@jest/globals"].reduce(
    (parent, name) => requireFrom(modules, parent).resolve(name),
    main,
  );
  const load = requireFrom(modules, from);
  const { expect } = requireFrom(modules, load.resolve("@jest/expect"))("expect") as { expect: object };
  const { ModuleMocker } = load("jest-mock") as { ModuleMocker: new (global: object) => object };
  const mocker = Object.assign(new ModuleMocker(modules.global), { setTimeout: setTimeoutMs });
  const globals = { ...api, expect, jest: only("jest", mocker, [...SPIES, "setTimeout"]) };
  return { given: { "@jest/globals": globals }, globals, context: {} };
}

function only(name: string, real: object, methods: readonly string[]): object {
  return new Proxy(
    {},
    {
      get:
        (_, method) =>
        (...args: unknown[]) => {
          if (methods.includes(String(method))) return (Reflect.get(real, method) as Body).apply(real, args);
          throw new Error(
            `${name}.${String(method)} is not supported, since the service runs on another machine than its tests`,
          );
        },
    },
  );
}
