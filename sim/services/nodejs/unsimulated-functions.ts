/** Functions of Node's modules that would reach the real computer, and have no simulated form. */
import { refusal } from "./unsimulated-error.ts";

const USE_TIMERS = "it has a real timer; use setTimeout";
const USE_FS = "it opens real files; read them with node:fs, and use zlib.ZipBuffer";
const PROFILES = "it measures the real process; profile the program outside the simulator";

/** The error hint for each unsupported function, keyed by module and function name. */
const REASONS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  http: { setGlobalProxyFromEnv: "it would hold for all machines; give an agent its own proxyEnv" },
  net: { BoundSocket: "it binds a real port; use server.listen" },
  perf_hooks: { createSlidingWindowHistogram: "it reads the real clock; use createHistogram" },
  process: {
    addUncaughtExceptionCaptureCallback: "use setUncaughtExceptionCaptureCallback",
    execve: "it would replace the simulator; name that program in the machine file",
  },
  tls: { setDefaultCACertificates: "it would hold for all machines; set NODE_EXTRA_CA_CERTS" },
  util: { debounce: USE_TIMERS, throttle: USE_TIMERS },
  v8: { startCpuProfile: PROFILES, startHeapProfile: PROFILES },
  zlib: { ZipFile: USE_FS, zipFiles: USE_FS },
};

/**
 * Returns throwing stubs, but only for functions that `module` has, because programs use feature detection.
 */
export function refusedFunctions(name: string, module: object): Record<string, object> {
  const present = Object.entries(REASONS[name] ?? {}).filter(([member]) => member in module);
  return Object.fromEntries(
    present.map(([member, why]) => [member, stubOf(`${name}.${member}`, Reflect.get(module, member), why)]),
  );
}

/**
 * Creates a stub with the properties of the original. Static methods, such as `ZipFile.open`, are refused
 * too.
 */
function stubOf(what: string, original: unknown, hint: string): object {
  const properties = Object.getOwnPropertyDescriptors(original);
  for (const [key, property] of Object.entries(properties))
    if (typeof property.value === "function") property.value = stubOf(`${what}.${key}`, property.value, hint);
  function stub(): void {}
  return refusal(what, Object.defineProperties(stub, properties), hint);
}
