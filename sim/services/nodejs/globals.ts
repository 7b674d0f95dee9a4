/** Creates the global variables of a simulated program. */
import realConsole from "node:console";
import { declarationsOf } from "./assertions/declarations.ts";
import { SINK_KEY } from "../../engine/run/assertions/reporter.ts";
import { createBuiltIns } from "./built-ins.ts";
import { afterHold } from "./work/held-work.ts";
import { createRandomness, createMath } from "./random/random.ts";
import { createGlobalObject, lazily } from "./global-object.ts";
import { activeIsolation } from "./isolation/isolation.ts";
import { likeOriginals } from "./like-original.ts";
import type { ProgramInstance } from "./program-instance.ts";
import { createStructuredClone } from "./process/environment.ts";
import type { ProgramOutput } from "./process/output.ts";
import type { ProgramProcess } from "./process/program-process.ts";
import { createModules } from "./program/modules.ts";
import type { Modules } from "./program/module-access.ts";
import { machineFiles } from "./program/resolve/module-files.ts";
import { createScope } from "./program/scope.ts";
import { createAbortSignal } from "../../engine/nodejs/abort-signal.ts";
import { createDate } from "./time/date.ts";
import { createPerformance } from "../../engine/nodejs/performance.ts";
import { createPerformanceObserver } from "./time/performance-observer.ts";
import { createInstanceTimers } from "./time/timers.ts";
import { SimulatedFinalizationRegistry, SimulatedWeakRef } from "./web/collected.ts";
import { createWeb, type Web, WEB_CLASSES } from "./web/web.ts";
import { createWebAssembly } from "./web/web-assembly.ts";
import { createAtomics } from "./workers/atomics.ts";
import { createChannels } from "./workers/channels.ts";

/** The global objects whose simulated functions must get the same `name` and `length` as Node's. */
const NAMESPACES = ["process", "performance", "Date", "Math", "crypto", "Atomics"] as const;

/** @returns the program's module loader and global object, with no module loaded yet */
export function createGlobals(
  instance: ProgramInstance,
  process: ProgramProcess,
  { console }: ProgramOutput,
): Modules {
  const { promises, ...timers } = createInstanceTimers(instance);
  const { wallMs, monoMs } = instance.watch.now();
  const performance = createPerformance(wallMs, () => instance.watch.look().monoMs - monoMs);
  const PerformanceObserver = createPerformanceObserver(instance, performance);
  const randomness = createRandomness(instance, (work) =>
    afterHold(instance, "thread", () => void timers.setImmediate(work)),
  );
  const builtIn = createBuiltIns(instance, {
    timers: { ...timers, promises },
    performance,
    PerformanceObserver,
    randomness,
    process,
    console,
    modules: () => modules,
  });
  let loaded: Web | null = null;
  const web = (): Web => (loaded ??= createWeb(builtIn, own));

  const own = {
    ...timers,
    process,
    console,
    performance,
    PerformanceObserver,
    Date: createDate(instance),
    Math: createMath(instance),
    crypto: randomness.webCrypto,
    AbortSignal: createAbortSignal(timers),
    WeakRef: SimulatedWeakRef,
    FinalizationRegistry: SimulatedFinalizationRegistry,
    WebAssembly: createWebAssembly(),
    Atomics: createAtomics(instance),
    ...createChannels(instance),
    structuredClone: createStructuredClone(instance),
    fetch: (...args: readonly unknown[]): unknown =>
      (web().fetch as (...args: readonly unknown[]) => unknown)(...args),
    globalThis: {},
    global: {},
  };
  likeOriginals(own, globalThis);
  // Compare with the real console, because a test runner may have replaced the global one.
  likeOriginals(console, realConsole);
  for (const name of NAMESPACES) likeOriginals(own[name], Reflect.get(globalThis, name) as object);
  const object = createGlobalObject(
    instance,
    {
      ...Object.fromEntries(Object.entries(own).map(([name, value]) => [name, { value, writable: true }])),
      ...Object.fromEntries(WEB_CLASSES.map((name) => [name, lazily(name, () => web()[name])])),
    },
    () => scope.refresh(),
  );
  Object.defineProperty(object, SINK_KEY, { value: instance.reporter });
  const scope = createScope(object);
  own.globalThis = own.global = object;
  object["globalThis"] = object["global"] = object;
  const modules: Modules = createModules({
    scope,
    builtIn,
    files: machineFiles(instance.machine.disk.files),
    evaluating(code) {
      for (const [kind, message] of declarationsOf(code)) instance.reporter.report(kind, message, "declared");
      activeIsolation()?.loading(code);
    },
  });
  return modules;
}
