/** Provides Node's built-in modules to a simulated program's `require` and `import`. */
import { EventEmitter } from "node:events";
import type http from "node:http";
import { createRequire } from "node:module";
import path from "node:path";
import perfHooks from "node:perf_hooks";
import timers from "node:timers";
import timerPromises from "node:timers/promises";
import util from "node:util";
import vm from "node:vm";
import { memoized } from "../../engine/kernel/collections.ts";
import { FORBIDDEN_MODULES } from "../../engine/kernel/real-world.ts";
import { createAsyncHooks } from "./async-hooks.ts";
import type { Randomness } from "./random/random.ts";
import { changedModule } from "./changed-module.ts";
import { createDgram } from "./datagrams/dgram.ts";
import { createDns } from "./dns/dns.ts";
import type { StandardStreams } from "./files/byte-functions.ts";
import { createDiagnosticsChannel } from "./diagnostics-channel.ts";
import { createFs } from "./files/fs.ts";
import { createHttp2 } from "./http2/http2.ts";
import { httpOf, httpsOf } from "./http/http.ts";
import type { ProgramInstance } from "./program-instance.ts";
import { likeOriginals } from "./like-original.ts";
import { createVm } from "./program/contexts.ts";
import type { Modules } from "./program/module-access.ts";
import { createCommands } from "./process/commands.ts";
import { createDeprecate } from "./process/deprecate.ts";
import { createV8 } from "./process/heap.ts";
import { createOs } from "./os.ts";
import { createNodeSqlite } from "./sqlite/bindings.ts";
import { monitorEventLoopDelay } from "./time/event-loop-delay.ts";
import { createEnrolled } from "./time/enrolled.ts";
import type { Timers } from "../../engine/nodejs/timers.ts";
import { createTls } from "./tls/tls.ts";
import { refusal, UnsimulatedError } from "./unsimulated-error.ts";
import { refusedFunctions } from "./unsimulated-functions.ts";
import { createCluster } from "./workers/cluster.ts";
import { createWorkerThreads } from "./workers/worker-threads.ts";
import { withLinuxConstants } from "./host/constants.ts";
import { isWindows } from "./host/paths.ts";

export interface BuiltInParts {
  readonly timers: Timers;
  readonly performance: typeof performance;
  readonly PerformanceObserver: typeof PerformanceObserver;
  readonly randomness: Randomness;
  readonly process: StandardStreams & { readonly argv: string[] };
  readonly console: object;
  readonly modules: () => Modules;
}

const realRequire = createRequire(import.meta.url);

/**
 * Modules that programs get unchanged: they only compute, or `shared-runtime.ts` patches the classes behind
 * them.
 */
const SAME: ReadonlySet<string> = new Set(
  `assert assert/strict buffer events net punycode
  querystring readline stream stream/consumers stream/promises stream/web string_decoder tty zlib
  _http_client _http_common _http_incoming _http_outgoing _http_server _stream_duplex _stream_passthrough _stream_readable
  _stream_transform _stream_wrap _stream_writable _tls_common _tls_wrap`.split(/\s+/),
);

/** Programs may import these modules, but calling their functions throws. */
const UNSIMULATED: ReadonlySet<string> = new Set(["repl", "trace_events", "wasi"]);

/** For some unsupported modules, the advice to give in the error message when a program uses them. */
const INSTEAD: Readonly<Record<string, string>> = {
  child_process: "make the command a program of its own on another machine, or do its work in this one",
  domain: "catch errors where they happen, and keep what belongs to a request in an AsyncLocalStorage",
};

/**
 * A stub for `node:domain`. Loading the real module would permanently change every `EventEmitter` in the
 * process.
 */
const DOMAIN = {
  Domain: class Domain extends EventEmitter {},
  create() {},
  createDomain() {},
  active: null,
};

export function createBuiltIns(instance: ProgramInstance, parts: BuiltInParts): (name: string) => object {
  const makers: Readonly<Record<string, () => object>> = {
    async_hooks: () => createAsyncHooks(instance),
    cluster: () => likeOriginals(createCluster(instance), realRequire("node:cluster") as object),
    worker_threads: () => createWorkerThreads(instance),
    child_process: () =>
      createCommands(instance, refusedOnUse("child_process", realRequire("node:child_process") as object)),
    constants: () => changedModule(withLinuxConstants(realRequire("node:constants") as object), {}),
    crypto: () => parts.randomness.crypto,
    dgram: () => createDgram(instance),
    dns: () => createDns(instance),
    "dns/promises": () => (load("dns") as { readonly promises: object }).promises,
    domain: () => refusedOnUse("domain", DOMAIN),
    fs: () => createFs(instance, parts.process),
    "fs/promises": () => (load("fs") as { readonly promises: object }).promises,
    http() {
      const own = httpOf(instance);
      if (!("WebSocket" in own)) return own;
      // The simulated `WebSocket` class is expensive to create, so a proxy creates it on first use.
      const Class = () => parts.modules().global["WebSocket"] as typeof WebSocket;
      const value = new Proxy(function WebSocket() {}, {
        get: (_, name): unknown => Reflect.get(Class(), name),
        has: (_, name) => name in Class(),
        apply: (_, self, args): unknown => Reflect.apply(Class(), self, args),
        construct: (_, args, Target) => Reflect.construct(Class(), args, Target) as object,
      });
      return Object.defineProperty(own, "WebSocket", { value, writable: true });
    },
    _http_agent() {
      const { globalAgent } = load("http") as typeof http;
      return changedModule(realRequire("node:_http_agent") as object, { globalAgent });
    },
    http2: () => createHttp2(instance),
    https: () => httpsOf(instance),
    diagnostics_channel: () => createDiagnosticsChannel(instance),
    inspector: () => createInspector("inspector"),
    "inspector/promises": () => createInspector("inspector/promises"),
    os: () => createOs(instance, () => parts.performance.now()),
    perf_hooks() {
      const { performance, PerformanceObserver } = parts;
      const { timerify, eventLoopUtilization } = performance as unknown as Record<string, unknown>;
      return changedModule(perfHooks, {
        performance,
        PerformanceObserver,
        monitorEventLoopDelay,
        ...("timerify" in perfHooks && { timerify, eventLoopUtilization }),
      });
    },
    process: () => parts.process,
    path: createPath,
    "path/posix": () => (load("path") as typeof path).posix,
    "path/win32": () => (load("path") as typeof path).win32,
    url: createUrl,
    util() {
      // By default `parseArgs` would read the simulator's own arguments, so pass the program's.
      const parseArgs = (given: util.ParseArgsConfig = {}): unknown =>
        util.parseArgs({ ...given, args: given.args ?? parts.process.argv.slice(2) });
      return changedModule(util, { deprecate: createDeprecate(instance), parseArgs });
    },
    "util/types": () => (load("util") as typeof util).types,
    sqlite: () => createNodeSqlite(instance),
    sys: () => load("util"),
    "readline/promises": () => (load("readline") as { readonly promises: object }).promises,
    tls: () => createTls(instance),
    vm: () => createVm(refusedOnUse("vm", { ...vm }), parts.modules()),
    v8: () => createV8(refusedOnUse("v8", realRequire("node:v8") as object)),
    console: () => parts.console,
    timers() {
      const old = Object.entries(createEnrolled(parts.timers.setTimeout)).filter(([name]) => name in timers);
      const promises = load("timers/promises");
      return changedModule(timers, { ...parts.timers, ...Object.fromEntries(old), promises });
    },
    "timers/promises": () => changedModule(timerPromises, { ...parts.timers.promises }),
  };
  const loaded = new Map<string, object>();

  function load(id: string): object {
    const name = id.replace(/^node:/, "");
    return memoized(loaded, name, () => {
      const own = make(name);
      // Use `defineProperty`, because some of these members are getters.
      for (const [member, value] of Object.entries(refusedFunctions(name, own)))
        Object.defineProperty(own, member, { value, writable: true });
      return own;
    });
  }

  function make(name: string): object {
    const maker = makers[name];
    if (maker !== undefined) return maker();
    if (!SAME.has(name) && !UNSIMULATED.has(name)) throw new UnsimulatedError(`the module ${name}`);
    const real = realRequire(`node:${name}`) as object;
    // Copy the module where possible, so that one program's changes to it are invisible to other programs.
    if (name === "stream/promises") return real;
    if (SAME.has(name)) return typeof real === "function" ? real : changedModule(real, {});
    return refusedOnUse(name, real);
  }

  return load;
}

/**
 * Stubs `node:inspector`. Sentry creates a `Session` on load, but connects it only to report local variables.
 */
function createInspector(name: string): object {
  class Session extends EventEmitter {
    disconnect(): void {}
  }
  for (const method of ["connect", "connectToMainThread", "post"])
    Reflect.set(Session.prototype, method, refusal(`${name}.Session.${method}`));
  const refused = refusedOnUse(name, realRequire(`node:${name}`) as object);
  return changedModule(refused, { Session, url: () => undefined });
}

/** Makes `node:url` convert file URLs with Linux rules, even on a Windows host. */
function createUrl(): object {
  const url = realRequire("node:url") as Readonly<
    Record<string, (from: unknown, options: object) => unknown>
  >;
  const names = isWindows
    ? Object.keys(url).filter((name) => /^(?:fileURLToPath|pathToFileURL)/.test(name))
    : [];
  const asOnLinux = (name: string) => (from: unknown, options?: { readonly windows?: boolean }) =>
    url[name]?.(from, { windows: options?.windows ?? false });
  return changedModule(url, Object.fromEntries(names.map((name) => [name, asOnLinux(name)])));
}

/** Creates the POSIX `path` module, with the same self-references as Node's, such as `path.posix.posix`. */
function createPath(): object {
  const posix = changedModule(path.posix, {});
  const win32 = changedModule(path.win32, {});
  for (const each of [posix, win32]) Object.assign(each, { posix, win32 });
  return posix;
}

/**
 * Copies a module so that its unsupported functions throw when called. Constants and classes can still be
 * read.
 */
function refusedOnUse(name: string, module: object): object {
  const forbidden = FORBIDDEN_MODULES[name] ?? /^/;
  const parts = Object.entries(module).flatMap(([property, value]: [string, unknown]) => {
    if (typeof value !== "function" || !forbidden.test(property)) return [];
    return [[property, refusal(`${name}.${property}`, value, INSTEAD[name])]];
  });
  return changedModule(module, Object.fromEntries(parts));
}
