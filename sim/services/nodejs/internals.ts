/**
 * What is borrowed from Node's C++ code and from hidden parts of its modules. `net.Socket` and `net.Server` talk to the operating system through
 * handles; with a handle of our own they run as they are, on simulated connections.
 *
 * `JSStream` is the handle that Node has for streams written in JavaScript. Node's HTTP parser and TLS read from it directly, as
 * they do from a real connection.
 */
import { createRequire } from "node:module";
import net from "node:net";

/** A request of a socket. `oncomplete` is called at its end. */
export interface Request {
  oncomplete(status: number, ...details: readonly unknown[]): void;
}

export interface StreamHandle {
  /** Called with `undefined` when there is an error, which is in the state. */
  onread: (buffer?: ArrayBuffer) => void;
  readBuffer(bytes: Uint8Array): void;
  /** All that is read next comes in this memory. */
  useUserBuffer(buffer: Uint8Array): void;
  emitEOF(): void;
  /** Completes a request of Node's own C++ code. */
  finishWrite(request: object, status: number): void;
  finishShutdown(request: object, status: number): void;
  getAsyncId(): number;
}

interface StreamBinding {
  readonly streamBaseState: Int32Array;
  readonly kReadBytesOrError: number;
  readonly kBytesWritten: number;
  readonly kLastWriteWasAsync: number;
  /** Not every version has it. */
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
      // A tick that throws leaves its async context on the stack, and Node aborts when it finds that. Its own handler of
      // uncaught errors clears the stack, and tells our listener.
      hidden._fatalException(error);
    }
  }
}

let runWaiting = runAllTicks;

/** Runs all ticks and promise jobs that wait. */
export const runTicks = (): void => runWaiting();

/**
 * Does a piece of work, and then the ticks that it has asked for. Earlier ticks and all promise jobs go on waiting.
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

/** What old packages ask for, and what reaches nothing outside. */
const HARMLESS: ReadonlySet<string> = new Set(["config", "constants", "natives", "util", "uv"]);

/** The part of Node behind `process.binding`. Null for those that would lead out of the simulation. */
export const harmlessBinding = (name: string): object | null => (HARMLESS.has(name) ? binding(name) : null);

/** The texts of Node's own modules, by name. */
export const nodeSources = (): Readonly<Record<string, string>> =>
  binding("natives") as Record<string, string>;

/** The prototypes of all that compresses and decompresses. */
export function compressionHandles(): object[] {
  return Object.values(binding("zlib")).flatMap((each: { readonly prototype?: object } | string) => {
    const { prototype } = each as { readonly prototype?: object };
    return prototype !== undefined && "writeSync" in prototype ? [prototype] : [];
  });
}

export const { JSStream } = binding("js_stream") as { readonly JSStream: new () => StreamHandle };
const stream = binding("stream_wrap") as StreamBinding;

/** A write that has to wait, where Node leaves it to the handle to make the request for it: from version 24 on. */
export function createWriteRequest(): Request {
  return { oncomplete() {}, writeStatus: null } as Request;
}

/** A call to a handle says here how it went. */
export function noteWritten(bytes: number, isAsync: boolean): void {
  if (stream.kLastWriteErr !== undefined) stream.streamBaseState[stream.kLastWriteErr] = 0;
  stream.streamBaseState[stream.kBytesWritten] = bytes;
  stream.streamBaseState[stream.kLastWriteWasAsync] = isAsync ? 1 : 0;
}

/** @param status a negative number, as operating systems have it */
export function noteReadError(status: number): void {
  stream.streamBaseState[stream.kReadBytesOrError] = status;
}

type NormalizedArguments = [options: Record<string, unknown>, callback: unknown];

/** What `connect` is given, in whichever form, as options and a callback. */
export const { _normalizeArgs: normalizeArguments } = net as unknown as {
  readonly _normalizeArgs: (args: readonly unknown[]) => NormalizedArguments;
};
const [NORMALIZED] = Object.getOwnPropertySymbols(normalizeArguments([]));

/** Node's own code hands them on in that form. */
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
const BEGIN_HANDLE = symbolOf(net.Socket.prototype, "kReinitializeHandle");
/** Where a socket keeps the timer of its `setTimeout`. */
export const TIMEOUT = symbolOf(sample, "timeout");

/** What Node keeps in an object under a symbol of its own. */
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

/** As Node does it for a handle that it makes itself. */
export function giveHandle(socket: net.Socket, handle: StreamHandle): void {
  const begin = (net.Socket.prototype as unknown as Record<symbol, (handle: StreamHandle) => void>)[
    BEGIN_HANDLE
  ];
  begin?.call(socket, handle);
}
