/** `node:vm` for one program instance. New contexts use the simulated machine's clock and random numbers. */
import vm from "node:vm";
import { changedModule } from "../changed-module.ts";
import type { Modules } from "./module-access.ts";
import { SCOPED_NAMES, script } from "./scope.ts";
import { IMPORT } from "./transform/script.ts";

type Options = vm.CreateContextOptions & vm.RunningCodeOptions;

/**
 * The name of a temporary global through which a script obtains its program's globals. It is deleted as soon
 * as the script starts.
 */
const SCOPE = "$sim$scope";

/** @param refused the `node:vm` module, with its unsupported functions already disabled */
export function createVm(refused: object, { global: own, import: load }: Modules): object {
  const scope = Object.create(null, {
    ...Object.fromEntries(
      SCOPED_NAMES.map((name) => [
        name,
        { get: () => own[name], set: (value: unknown) => void (own[name] = value) },
      ]),
    ),
    [IMPORT]: { value: Object.assign(load, { script }) },
  }) as object;
  const prepare = vm.compileFunction(
    `const { Date: value, Math: { random } } = own;
    Object.defineProperty(run("globalThis"), "Date", { value, writable: true, configurable: true });
    run("Math").random = random;`,
    ["own", "run"],
  ) as (given: typeof own, run: (code: string) => unknown) => void;

  function createContext(object: vm.Context = {}, options?: vm.CreateContextOptions): vm.Context {
    if (vm.isContext(object)) return object;
    const context = vm.createContext(object, options);
    prepare(own, (code) => vm.runInContext(code, context));
    return context;
  }

  function runInThisContext(code: string, given: vm.RunningCodeOptions | string = {}): unknown {
    if (!["import", ...SCOPED_NAMES].some((name) => code.includes(name)))
      return vm.runInThisContext(code, given);
    const { filename = "evalmachine.<anonymous>", lineOffset = 0 } =
      typeof given === "string" ? { filename: given } : given;
    Reflect.set(globalThis, SCOPE, () => Reflect.deleteProperty(globalThis, SCOPE) && scope);
    try {
      return vm.runInThisContext(`with (${SCOPE}()) {\n${script(code)}\n}`, {
        filename,
        lineOffset: lineOffset - 1,
      });
    } finally {
      Reflect.deleteProperty(globalThis, SCOPE);
    }
  }

  class Script extends vm.Script {
    readonly #given: Parameters<typeof runInThisContext>;

    constructor(code: string, options?: vm.ScriptOptions | string) {
      super(code, options);
      this.#given = [code, options];
    }

    override runInThisContext(): unknown {
      return runInThisContext(...this.#given);
    }

    override runInNewContext(object?: vm.Context, options?: Options): unknown {
      return this.runInContext(createContext(object, options), options);
    }
  }

  return changedModule(refused, {
    createContext,
    isContext: vm.isContext,
    runInContext: vm.runInContext,
    runInNewContext: (code: string, object?: vm.Context, options?: Options): unknown =>
      vm.runInContext(code, createContext(object, options), options),
    runInThisContext,
    compileFunction(code: string, names?: string[], options: vm.CompileFunctionOptions = {}): unknown {
      if (options.parsingContext !== undefined) return vm.compileFunction(code, names, options);
      const contextExtensions = [scope, ...(options.contextExtensions ?? [])];
      return vm.compileFunction(script(code), names, {
        ...options,
        cachedData: undefined,
        contextExtensions,
      });
    },
    Script,
    createScript: (code: string, options?: vm.ScriptOptions) => new Script(code, options),
  });
}
