/**
 * Replacements for `vitest`, `@jest/globals` and `node:test`. `expect` and spies come from the project's
 * installed packages.
 */
import type * as Module from "node:module";
import { lazily } from "../../nodejs/global-object.ts";
import type { Modules } from "../../nodejs/program/module-access.ts";
import { ownPlace } from "../../nodejs/program/places.ts";
import { isInstalled } from "../../nodejs/program/resolve/packages.ts";
import { resolveInProject } from "../../nodejs/program/resolve/resolve.ts";
import { type Fields, mapFields } from "../openapi/json.ts";
import { type Body, type Runner, unsupported } from "./suite.ts";
import { dirname, urlOfPath } from "../../nodejs/host/paths.ts";
import type { SuiteHost } from "./run-suite.ts";

export interface RunnerModules extends Partial<Pick<SuiteHost, "begin" | "errors">> {
  readonly given: Readonly<Record<string, object>>;
  readonly globals: object;
  readonly context: object;
  /** Extra fields for `import.meta`. */
  readonly meta?: object;
}

interface Host {
  readonly file: string;
  readonly modules: Modules;
  readonly api: { readonly test: Body };
  /** The methods of `vi` or `jest` to call before each test. */
  readonly resets: readonly string[];
  readonly setTimeoutMs: (ms: number) => void;
}

interface Expect {
  extend(matchers: object): void;
  getState(): Fields;
  setState(state: object): void;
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
const OF_VITEST =
  "waitFor waitUntil stubEnv unstubAllEnvs stubGlobal unstubAllGlobals hoisted mockObject defineHelper isFakeTimers getRealSystemTime getMockedSystemTime";
/**
 * Mock methods that can do nothing here: cleanup hooks call them even if nothing was faked, and tests are
 * retried anyway.
 */
const NEEDLESS = /^(?:useRealTimers|clearAllTimers|unmock|doUnmock|resetConfig|retryTimes)$/;
const SNAPSHOTS = [
  "toMatchSnapshot",
  "toMatchInlineSnapshot",
  "toMatchFileSnapshot",
  "toThrowErrorMatchingSnapshot",
  "toThrowErrorMatchingInlineSnapshot",
];
const NO_ASSERTIONS = { assertionCalls: 0, expectedAssertionsNumber: null, isExpectingAssertions: false };

export const requireFrom = (modules: Modules, file: string): NodeJS.Require =>
  (modules.builtIn("module") as typeof Module).createRequire(file);

export async function runnerModules(runner: Runner, host: Host): Promise<RunnerModules> {
  const { file, modules, api } = host;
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
  return runner === "vitest" ? vitestModules(main, host) : jestModules(main, host);
}

async function vitestModules(
  main: string,
  { modules, api, resets, setTimeoutMs }: Host,
): Promise<RunnerModules> {
  const { env } = modules.global["process"] as NodeJS.Process;
  const isProduction = env["NODE_ENV"] === "production";
  const ofVite: Fields = { MODE: "test", DEV: !isProduction, PROD: isProduction, SSR: true };
  const metaEnv = new Proxy(env, { get: (_, name: string) => env[name] ?? ofVite[name] });
  // Vitest's helpers read their settings from this worker state.
  modules.global["__vitest_worker__"] = { config: {}, metaEnv };
  const real = (await modules.import(urlOfPath(main))) as Fields;
  /** Represents the running test, on which `expect.soft` and `expect.poll` record their results. */
  const task: { result?: { errors?: unknown[] }; onFinished?: Body[] } = {};
  const expect = withoutSnapshots(
    (real["createExpect"] as (test: object) => Expect)(Object.assign(task, { type: "test" })),
  );
  const setConfig = ({ testTimeout }: Fields): unknown =>
    typeof testTimeout === "number" && setTimeoutMs(testTimeout);
  const vi = only("vi", { ...(real["vi"] as object), setConfig }, [
    ...SPIES,
    ...OF_VITEST.split(" "),
    "setConfig",
  ]);
  let later: (body: Body) => void = unsupported("onTestFinished outside of a test", "use afterAll");
  const { assert, assertType, chai, expectTypeOf, should } = real;
  const globals = {
    ...api,
    expect,
    assert,
    assertType,
    chai,
    expectTypeOf,
    vi,
    vitest: vi,
    onTestFinished: (body: Body) => later(body),
    onTestFailed() {},
    aroundAll: unsupported("aroundAll", "use beforeAll and afterAll"),
    aroundEach: unsupported("aroundEach", "use beforeEach and afterEach"),
    inject: unsupported("inject", 'globalSetup does not run, so pass the value in the option "env"'),
  };
  const others = mapFields({ ...real }, (_, name) => unsupported(`${name} of Vitest`, "leave this file out"));
  return {
    given: { vitest: { ...others, ...globals, should } },
    globals,
    context: { expect, onTestFailed() {}, annotate: () => Promise.resolve() },
    meta: { env: metaEnv },
    begin(own) {
      later = own;
      Object.assign(task, { result: {}, onFinished: [] });
      expect.setState(NO_ASSERTIONS);
      for (const method of resets) vi[method]?.();
    },
    errors() {
      try {
        for (const requireAwaited of task.onFinished ?? []) requireAwaited();
      } catch (error) {
        return [error];
      }
      return [...(task.result?.errors ?? []), ...countErrors(expect)];
    },
  };
}

function jestModules(main: string, { file, modules, api, resets, setTimeoutMs }: Host): RunnerModules {
  // Resolve along the dependency chain, since not every package manager hoists these packages.
  const from = ["@jest/core", "jest-runtime", "@jest/globals"].reduce(
    (parent, name) => requireFrom(modules, parent).resolve(name),
    main,
  );
  const load = requireFrom(modules, from);
  const expect = withoutSnapshots(
    (requireFrom(modules, load.resolve("@jest/expect"))("expect") as { expect: Expect }).expect,
  );
  const { ModuleMocker } = load("jest-mock") as { ModuleMocker: new (global: object) => object };
  const own = {
    setTimeout: setTimeoutMs,
    requireActual: (name: string): unknown => requireFrom(modules, callingFile() ?? file)(name),
  };
  const jest = only("jest", Object.assign(new ModuleMocker(modules.global), own), [
    ...SPIES,
    ...Object.keys(own),
    "replaceProperty",
  ]);
  const globals = { ...api, expect, jest };
  return {
    given: { "@jest/globals": globals },
    globals,
    context: {},
    begin() {
      expect.setState(NO_ASSERTIONS);
      for (const method of resets) jest[method]?.();
    },
    errors: () => countErrors(expect),
  };
}

function withoutSnapshots(expect: Expect): Expect {
  expect.extend(
    Object.fromEntries(SNAPSHOTS.map((name) => [name, unsupported(name, "use toEqual or toMatchObject")])),
  );
  return expect;
}

/** Checks the assertion counts that `expect.assertions` and `expect.hasAssertions` require. */
function countErrors(expect: Expect): Error[] {
  const { assertionCalls: made, expectedAssertionsNumber: wanted, isExpectingAssertions } = expect.getState();
  if (typeof wanted === "number" && made !== wanted)
    return [new Error(`expected ${wanted} assertions, got ${String(made)}`)];
  return isExpectingAssertions === true && made === 0 ? [new Error("expected an assertion, got none")] : [];
}

function only(name: string, real: object, methods: readonly string[]): Readonly<Record<string, Body>> {
  function methodOf(method: string): Body {
    if (methods.includes(method)) return (...args) => (Reflect.get(real, method) as Body).apply(real, args);
    if (NEEDLESS.test(method)) return () => {};
    return unsupported(
      `${name}.${method}`,
      "the service and its tests run on separate simulated machines, each with its own modules and clock",
    );
  }
  return new Proxy({}, { get: (_, method) => methodOf(String(method)) });
}

/** Returns the project file that called this code, or undefined if the caller is in an installed package. */
function callingFile(): string | undefined {
  const frames = new Error("caller").stack?.split(/(?=\n)/) ?? [];
  const file = frames.flatMap((frame) => ownPlace(frame) ?? [])[0]?.replace(/:\d+:\d+$/, "");
  return file === undefined || isInstalled(file) ? undefined : file;
}

/** Defines `__dirname`, `__filename` and `require`, which Vitest and Jest provide even to ES modules. */
export function addCommonNames(modules: Modules): void {
  const names = {
    __dirname: dirname,
    __filename: String,
    require: (file: string) => requireFrom(modules, file),
  };
  for (const [name, valueFor] of Object.entries(names)) {
    const get = (): unknown => {
      const file = callingFile();
      return file === undefined ? undefined : valueFor(file);
    };
    Object.defineProperty(modules.global, name, { ...lazily(name, get), configurable: true });
  }
}
