/**
 * Gives access to Node's internals. `net.Socket` and `net.Server` reach the operating system through native
 * handles, so with a substitute handle they run unchanged on simulated connections.
 *
 * `JSStream` is Node's handle for streams that are implemented in JavaScript. Node's HTTP parser and TLS read
 * from it directly, as they do from a real connection.
 */
import { createRequire } from "node:module";
import net from "node:net";

/** A pending socket operation, such as a write. `oncomplete` is called when it finishes. */
export interface Request {
  oncomplete(status: number, ...details: readonly unknown[]): void;
}

export interface StreamHandle {
  /** Receives incoming data. On an error it gets `undefined`, and the code is in `streamBaseState`. */
  onread: (buffer?: ArrayBuffer) => void;
  readBuffer(bytes: Uint8Array): void;
  /** Makes all later reads use this buffer. */
  useUserBuffer(buffer: Uint8Array): void;
  emitEOF(): void;
  /** Completes a write that Node's C++ code requested. */
  finishWrite(request: object, status: number): void;
  finishShutdown(request: object, status: number): void;
  getAsyncId(): number;
}

interface StreamBinding {
  readonly streamBaseState: Int32Array;
  readonly kReadBytesOrError: number;
  readonly kBytesWritten: number;
  readonly kLastWriteWasAsync: number;
  /** Missing in some Node versions. */
  readonly kLastWriteErr?: number;
}

interface HttpParserClass {
  new (): object;
  readonly prototype: object;
  readonly kOnBody: number;
}

export const { HTTPParser: HttpParser } = createRequire(import.meta.url)("_http_common") as {
  readonly HTTPParser: HttpParserClass;
};

const hidden = process as unknown as { _tickCallback(): void; _fatalException(error: unknown): void };

function runAllTicks(): void {
  for (;;) {
    try {
      return hidden._tickCallback();
    } catch (error) {
      // A tick that throws leaves its async context on the stack, which makes Node abort. Node's handler for
      // uncaught errors clears that stack, and then calls our `uncaughtException` listener.
      hidden._fatalException(error);
    }
  }
}

let runWaiting = runAllTicks;

/** Runs all pending `process.nextTick` callbacks and promise jobs. */
export const runTicks = (): void => runWaiting();

/**
 * Runs `work`, then only the ticks that it scheduled. Earlier ticks and all promise jobs stay queued.
 *
 * @param enter runs one tick
 */
export function withOwnTicks(work: () => void, enter: (tick: () => void) => void): void {
  const ticks: (() => void)[] = [];
  const [nextTick, runBefore] = [Reflect.get(process, "nextTick"), runWaiting];
  process.nextTick = (tick: (...args: unknown[]) => void, ...args: unknown[]) =>
    void ticks.push(() => tick(...args));
  runWaiting = () => {
    for (let tick = ticks.shift(); tick !== undefined; tick = ticks.shift()) enter(tick);
  };
  try {
    work();
    runWaiting();
  } finally {
    process.nextTick = nextTick;
    runWaiting = runBefore;
  }
}

const binding = (process as unknown as { binding(name: string): object }).binding.bind(process);

/** The `process.binding` names that old packages use and that cannot reach outside the simulation. */
const HARMLESS: ReadonlySet<string> = new Set(["config", "constants", "natives", "util", "uv"]);

/** Like `process.binding`, but returns null for a binding that could reach outside the simulation. */
export const harmlessBinding = (name: string): object | null => (HARMLESS.has(name) ? binding(name) : null);

/** Returns the source code of Node's built-in modules, by name. */
export const nodeSources = (): Readonly<Record<string, string>> =>
  binding("natives") as Record<string, string>;

/** Returns the prototypes of all native compression handles in `zlib`. */
export function compressionHandles(): object[] {
  return Object.values(binding("zlib")).flatMap((each: { readonly prototype?: object } | string) => {
    const { prototype } = each as { readonly prototype?: object };
    return prototype !== undefined && "writeSync" in prototype ? [prototype] : [];
  });
}

export const { JSStream } = binding("js_stream") as { readonly JSStream: new () => StreamHandle };
const stream = binding("stream_wrap") as StreamBinding;

/** Creates the request object for an asynchronous write. Since Node 24, the handle must create it. */
export function createWriteRequest(): Request {
  return { oncomplete() {}, writeStatus: null } as Request;
}

/** Reports the result of a write to Node, through its shared state array. */
export function noteWritten(bytes: number, isAsync: boolean): void {
  if (stream.kLastWriteErr !== undefined) stream.streamBaseState[stream.kLastWriteErr] = 0;
  stream.streamBaseState[stream.kBytesWritten] = bytes;
  stream.streamBaseState[stream.kLastWriteWasAsync] = isAsync ? 1 : 0;
}

/** @param status a negative system error number */
export function noteReadError(status: number): void {
  stream.streamBaseState[stream.kReadBytesOrError] = status;
}

type NormalizedArguments = [options: Record<string, unknown>, callback: unknown];

/** Converts any argument form of `connect` into options and a callback. */
export const { _normalizeArgs: normalizeArguments } = net as unknown as {
  readonly _normalizeArgs: (args: readonly unknown[]) => NormalizedArguments;
};
const [NORMALIZED] = Object.getOwnPropertySymbols(normalizeArguments([]));

/**
 * Whether the value is a result of `normalizeArguments`, which is how Node passes `connect` arguments
 * internally.
 */
export function isNormalized(given: unknown): given is NormalizedArguments {
  return Array.isArray(given) && NORMALIZED !== undefined && Object.hasOwn(given, NORMALIZED);
}

const sample = new net.Socket({ handle: new JSStream(), manualStart: true } as net.SocketConstructorOpts);
const sampleHandle = (sample as unknown as { readonly _handle: StreamHandle })._handle;

export function symbolOf(owner: object, description: string): symbol {
  const found = Object.getOwnPropertySymbols(owner).find((symbol) => symbol.description === description);
  if (found !== undefined) return found;
  throw new Error(
    `Node ${process.version} has no ${description}: programs cannot be simulated on this version`,
  );
}

const OWNER = symbolOf(sampleHandle, "owner_symbol");
const beginHandle = hiddenOf<(handle: StreamHandle) => void>(net.Socket.prototype, "kReinitializeHandle");
/** The symbol under which a socket stores its `setTimeout` timer. */
export const TIMEOUT = symbolOf(sample, "timeout");

/** Reads a property that Node stores under a private symbol. */
export function hiddenOf<T>(owner: object, description: string): T {
  return (owner as Record<symbol, T>)[symbolOf(owner, description)] as T;
}

/** The socket or session that a handle belongs to. */
export function ownerOf<T = net.Socket>(handle: object): T {
  return (handle as Record<symbol, T>)[OWNER] as T;
}

export function setOwner(handle: object, socket: object): void {
  (handle as unknown as Record<symbol, unknown>)[OWNER] = socket;
}

/** Attaches a handle to a socket, in the same way as Node attaches its own handles. */
export function giveHandle(socket: net.Socket, handle: StreamHandle): void {
  beginHandle.call(socket, handle);
}
