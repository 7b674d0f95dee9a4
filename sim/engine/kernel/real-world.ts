/**
 * Everything in a Node process that would make a run depend on more than its plan: real time, randomness,
 * input and output, garbage collection, and the locale of the machine.
 *
 * Some things are allowed on purpose. `queueMicrotask` and `structuredClone` are deterministic. The folder,
 * arguments and environment of the process are its configuration, and libraries read `process.env.NODE_ENV`
 * at any time. The pid is forbidden, because it differs each time.
 */
export interface Forbidden {
  /** The name of the owner, which precedes that of a property. */
  readonly prefix: string;
  /** Null if this version of Node has none. */
  readonly owner: object | null;
  /** Not every version of Node has all of them. */
  readonly properties: readonly string[];
}

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

const TIMERS = words("setTimeout setInterval setImmediate clearTimeout clearInterval clearImmediate");

/**
 * Whether a call with these arguments only computes something. It then returns the same on every machine and
 * is allowed. Other calls ask for the time or for the time zone of the machine.
 */
export type PureUse = (args: readonly unknown[]) => boolean;

/**
 * An ISO date without a time of day is in UTC. Other dates are unambiguous if they name an offset. An offset follows a
 * time of day, a space or the name of UTC: the end of "12-25-2024" is a year.
 */
const UTC_TEXT =
  /^(?:[+-]\d{6}|\d{4})(?:-\d\d(?:-\d\d)?)?$|(?:Z|GMT|UTC|(?::[\d.]+|\s|[AP]M|GMT|UTC?)[+-]\d\d:?\d\d)$/i;

const isOneMoment: PureUse = ([value, ...others]) =>
  others.length === 0 && value !== undefined && (typeof value !== "string" || UTC_TEXT.test(value.trim()));

/** By the name that a report of a leak uses. */
export const PURE_USES: Readonly<Record<string, PureUse>> = {
  "new Date": isOneMoment,
  "Date.parse": isOneMoment,
  "Date.UTC": () => true,
};

/** Functions, classes and objects that code may look at, but not use. */
export const FORBIDDEN_TO_USE: readonly Forbidden[] = [
  {
    prefix: "",
    owner: globalThis,
    properties: [
      ...TIMERS,
      ...words(`
        Date Intl WeakRef FinalizationRegistry fetch Request Response WebSocket EventSource Blob File
        MessageChannel BroadcastChannel CompressionStream DecompressionStream localStorage sessionStorage navigator
      `),
    ],
  },
  { prefix: "Math.", owner: Math, properties: ["random"] },
  { prefix: "Atomics.", owner: Atomics, properties: ["wait", "waitAsync"] },
  { prefix: "AbortSignal.", owner: AbortSignal, properties: ["timeout"] },
  {
    prefix: "WebAssembly.",
    owner: reached("WebAssembly"),
    properties: words("compile instantiate compileStreaming instantiateStreaming"),
  },
  { prefix: "Temporal.", owner: reached("Temporal"), properties: ["Now"] },
  {
    prefix: "process.",
    owner: process,
    properties: words(`
      hrtime nextTick uptime cpuUsage threadCpuUsage resourceUsage memoryUsage availableMemory constrainedMemory
      getActiveResourcesInfo
    `),
  },
  {
    prefix: "performance.",
    owner: globalThis.performance,
    properties: words("now mark measure toJSON timerify eventLoopUtilization nodeTiming"),
  },
  { prefix: "crypto.", owner: globalThis.crypto, properties: ["getRandomValues", "randomUUID"] },
  {
    prefix: "crypto.subtle.",
    owner: globalThis.crypto.subtle,
    // Even the functions that always compute the same do so in another thread, and end at an unpredictable
    // time.
    properties: words(`
      decrypt deriveBits deriveKey digest encrypt exportKey generateKey importKey sign unwrapKey verify wrapKey
    `),
  },
  // Methods of objects that may have been created before the run.
  { prefix: "WeakRef#", owner: reached("WeakRef", "prototype"), properties: ["deref"] },
  {
    prefix: "Date#",
    owner: reached("Date", "prototype"),
    properties: words(`
      toString toDateString toTimeString toLocaleString toLocaleDateString toLocaleTimeString getTimezoneOffset
      getYear getFullYear getMonth getDate getDay getHours getMinutes
      setYear setFullYear setMonth setDate setHours setMinutes
    `),
  },
  {
    prefix: "String#",
    owner: String.prototype,
    properties: words("localeCompare toLocaleLowerCase toLocaleUpperCase"),
  },
  { prefix: "Number#", owner: Number.prototype, properties: ["toLocaleString"] },
  { prefix: "BigInt#", owner: BigInt.prototype, properties: ["toLocaleString"] },
];

/** Values that code may not even read. */
export const FORBIDDEN_TO_READ: readonly Forbidden[] = [
  { prefix: "process.", owner: process, properties: ["pid", "ppid"] },
  { prefix: "performance.", owner: globalThis.performance, properties: ["timeOrigin"] },
  { prefix: "Event#", owner: Event.prototype, properties: ["timeStamp"] },
];

/** Node's own modules, and which of their functions and classes are forbidden: all, or those that match. */
export const FORBIDDEN_MODULES: Readonly<Record<string, RegExp>> = {
  ...Object.fromEntries(
    words(`
      fs fs/promises dns dns/promises http https http2 tls dgram os child_process cluster sqlite
      readline readline/promises timers/promises
    `).map((module) => [module, /^/]),
  ),
  net: /^(?!isIP|BlockList$|SocketAddress$)/,
  // Functions without Sync work in other threads, and end at an unpredictable time.
  zlib: /^(?!.*Sync$|crc32$)/,
  timers: new RegExp(`^(${TIMERS.join("|")})$`),
  worker_threads: /^(Worker|MessageChannel|BroadcastChannel|receiveMessageOnPort|postMessageToThread)$/,
  perf_hooks: /^(monitorEventLoopDelay|timerify|eventLoopUtilization)$/,
  // These count over the whole process.
  async_hooks: /^(executionAsyncId|triggerAsyncId|executionAsyncResource|createHook)$/,
  v8: /^(getHeap|getCppHeap|writeHeap|queryObjects)/,
  crypto:
    /^(random|pseudoRandom|prng$|rng$|getRandom|generate|checkPrime$|createDiffie|createECDH$|createSign$|sign$|publicEncrypt$|encapsulate$|pbkdf2$|scrypt$|hkdf$|argon2$)/,
};

/** The value at a path of names from the global object. */
function reached(...path: readonly string[]): object | null {
  let at: object | undefined = globalThis;
  for (const name of path) at = (at as Readonly<Record<string, object>> | undefined)?.[name];
  return at ?? null;
}
