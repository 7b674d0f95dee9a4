/**
 * The simulated `node:fs` of one program instance. It shows the project's files, which are the same in each
 * run, plus the files written to the simulated disk. Node does file I/O in a thread pool. Here it happens
 * immediately, and the callback runs in the next event loop turn.
 */
import fs from "node:fs";
import { resolve } from "node:path/posix";
import { promisify } from "node:util";
import { MachineStopped } from "../../../engine/world/machines/hooks.ts";
import { changedModule } from "../changed-module.ts";
import { holdUntilNextTurn, type ProgramInstance } from "../program-instance.ts";
import { refusal } from "../unsimulated-error.ts";
import { activeWiretap, type WaitKind } from "../net/wiretap.ts";
import { afterHold } from "../work/held-work.ts";
import { isProcessBlocked } from "../workers/atomics.ts";
import { optionsOf, pathOf } from "./arguments.ts";
import { type ByteOptions, createByteFunctions, fsyncLater, type StandardStreams } from "./byte-functions.ts";
import { checkArguments, refuseMissingCallback } from "./checks.ts";
import { createCopying } from "./copying.ts";
import { createEntryFunctions } from "./entry-functions.ts";
import { fileError, type FileProblem } from "./file-error.ts";
import { FileHandle } from "./file-handle.ts";
import { createGlob } from "./glob.ts";
import { createNameFunctions } from "./name-functions.ts";
import { createOpenFiles, type OpenFiles } from "./open-files.ts";
import { OpenFolder } from "./open-folder.ts";
import { createTreeWalk } from "./tree-walk.ts";
import { createPolling } from "./watch-file.ts";
import { createWatching } from "./watch.ts";
import { fsConstants } from "../host/constants.ts";

const WITH_TEXT: ReadonlySet<string> = new Set(["readdir", "readlink", "realpath", "mkdtemp"]);

type Work = (...args: readonly unknown[]) => unknown;
type Later = (...args: readonly unknown[]) => Promise<unknown>;
type Callback = (error: unknown, ...results: readonly unknown[]) => void;
type AsyncOperation = (args: readonly unknown[], callback: Callback) => void;

/** The functions whose callback receives the buffer as well as the byte count. */
const WITH_BYTES: ReadonlySet<string> = new Set(["read", "readv", "write", "writev"]);

/**
 * The write operations at which a fault can be injected, each with the system call and error code to report.
 */
const FAULTY_WRITES: Readonly<Record<string, readonly [string, FileProblem]>> = {
  open: ["open", "ENOSPC"],
  writeFile: ["open", "ENOSPC"],
  appendFile: ["open", "ENOSPC"],
  copyFile: ["copyfile", "ENOSPC"],
  truncate: ["ftruncate", "EIO"],
  rename: ["rename", "EIO"],
  unlink: ["unlink", "EIO"],
  rm: ["unlink", "EIO"],
};

/** Node's resource name for a pending file system request. */
const REQUEST = "FSReqCallback";

const real = fs as unknown as Readonly<Record<string, Work>>;

export function createFs(instance: ProgramInstance, streams: StandardStreams): typeof fs {
  const walk = createTreeWalk(instance);
  const files = createOpenFiles(instance, walk);
  const bytes = createByteFunctions(instance, files, streams);
  const names = { ...createEntryFunctions(instance, walk), ...createNameFunctions(instance, walk) };
  const copying = createCopying(instance, walk, names);
  const later = (finish: () => void): void => holdUntilNextTurn(instance, REQUEST, finish);
  const now = { ...bytes, ...names, cp: copying.now } as unknown as Record<string, Work>;
  now["opendir"] = (path, options) => {
    const { recursive } = Object(options) as { readonly recursive?: boolean };
    const entries = now["readdir"]?.(path, { withFileTypes: true, recursive }) as fs.Dirent[];
    return new OpenFolder(String(path), entries, later);
  };

  for (const [name, [syscall, problem]] of Object.entries(FAULTY_WRITES)) {
    const work = now[name] as Work;
    now[name] = (...args) => {
      const writes = activeWiretap()?.writes;
      if (writes && typeof args[0] !== "number" && waitKindOf(name, args) === "file write") {
        const given = args.slice(0, name === "rename" || name === "copyFile" ? 2 : 1).map(pathOf);
        const paths = given.slice(name === "copyFile" ? 1 : 0).map((path) => resolve(instance.folder, path));
        const fails = writes(instance, { verb: name, paths });
        if (instance.isOver) throw new MachineStopped(`${instance.machine.id} is down`);
        if (fails) throw fileError(problem, syscall, ...given);
      }
      return work(...args);
    };
  }

  const isCutOff = (): boolean => instance.isOver && walk.tree.isStrict;

  const operations = Object.entries(
    createAsyncOperations(instance, { now, files, bytes, copying, isCutOff }),
  );

  const exists = (path: string, callback: (isThere: boolean) => void): void => {
    if (typeof callback !== "function") refuseMissingCallback("exists", [path, callback]);
    later(() => callback(existsSync(path)));
  };
  const existsSync = (path: string): boolean => attempt(now["access"] as Work, [path]).error === null;
  Object.defineProperty(exists, promisify.custom, { value: async (path: string) => existsSync(path) });

  const callbacks = Object.fromEntries(operations.map(withCallback));
  const promised = Object.fromEntries(operations.map(asPromise));
  // Make streams call the module's current functions, because packages may have patched them.
  const own = () => ({ fs: module });
  const ReadStream = streamOf(fs.ReadStream as never, own);
  const WriteStream = streamOf(fs.WriteStream as never, own);
  const streaming = {
    createReadStream: (path: unknown, options?: unknown): object => new ReadStream(path, options),
    createWriteStream: (path: unknown, options?: unknown): object => new WriteStream(path, options),
  };

  for (const name of ["writeFile", "appendFile"]) {
    const write = promised[name] as Later;
    promised[name] = (file, ...rest) => writeAll(write, file, rest);
  }
  const handles = { promised, callbacks, ...streaming };
  const open: Later = async (...args) =>
    new FileHandle((await promised["open"]?.(...args)) as number, handles);
  const { watch, changes } = createWatching(instance, walk);
  const { matches, ...globbing } = createGlob(() => module);
  const removal = (path: unknown) => [
    resolve(instance.folder, pathOf(path)),
    { recursive: true, force: true },
  ];
  promised["mkdtempDisposable"] = async (...args) => {
    const path = await promised["mkdtemp"]?.(...args);
    const remove = (promised["rm"] as Later).bind(null, ...removal(path));
    return { path, remove, [Symbol.asyncDispose]: remove };
  };
  const mkdtempDisposableSync: Work = (...args) => {
    const path = atOnce["mkdtempSync"]?.(...args);
    const remove = (atOnce["rmSync"] as Work).bind(null, ...removal(path));
    return { path, remove, [Symbol.dispose]: remove };
  };
  const openAsBlobSync = (path: unknown, { type = "" } = {}): Blob =>
    new Blob([bytes.readFile(pathOf(path))], { type });
  const promises = changedModule(fs.promises, {
    ...REFUSED_PROMISES,
    ...inBoth({ ...promised, glob: matches }, fs.promises),
    readFile: (file: unknown, options: unknown) => promised["readFile"]?.(descriptorOf(file), options),
    open,
    watch: changes,
    constants: fsConstants,
  });
  const atOnce = Object.fromEntries(
    Object.entries(now).map(([name, work]) => {
      const encode = withEncoding(name, work);
      const own: Work = (...args) => {
        if (isCutOff()) throw new MachineStopped(`${instance.machine.id} is down`);
        checkArguments(name, args);
        return encode(...args);
      };
      return [`${name}Sync`, withNative(name, own)];
    }),
  );
  const module: typeof fs = changedModule(fs, {
    ...REFUSED,
    ...inBoth(callbacks, fs),
    ...inBoth({ ...atOnce, ...globbing, mkdtempDisposableSync, openAsBlobSync }, fs),
    ...streaming,
    ReadStream,
    WriteStream,
    FileReadStream: ReadStream,
    FileWriteStream: WriteStream,
    watch,
    ...createPolling(instance, walk),
    exists,
    existsSync,
    openAsBlob: async (path: unknown, options?: object) => openAsBlobSync(path, options),
    promises,
    ...(fsConstants !== fs.constants && { constants: fsConstants }),
  });
  return module;
}

interface SyncOperations {
  /** Every synchronous operation by name, with injected faults. */
  readonly now: Readonly<Record<string, Work>>;
  readonly files: OpenFiles;
  readonly bytes: ReturnType<typeof createByteFunctions>;
  readonly copying: ReturnType<typeof createCopying>;
  /** Whether the program has ended, so that its remaining code must not touch the disk. */
  readonly isCutOff: () => boolean;
}

/** Creates the asynchronous form of each operation, which both the callback and the promise functions use. */
function createAsyncOperations(
  instance: ProgramInstance,
  { now, files, bytes, copying, isCutOff }: SyncOperations,
): Record<string, AsyncOperation> {
  /**
   * Makes a synchronous file operation asynchronous. To test races, a write can be paused before it runs, and
   * a read after.
   */
  const inTurn =
    (name: string, work = now[name] as Work): AsyncOperation =>
    (args, callback) => {
      if (isCutOff()) return;
      const kind = waitKindOf(name, args);
      const step = (own: WaitKind, goOn: () => void): void =>
        kind === own ? afterHold(instance, own, goOn) : goOn();
      step("file write", () => {
        const signal = signalOf(args);
        const { value, error } = signal?.aborted === true ? { error: null } : attempt(work, args);
        if (isCutOff()) return;
        const finish = (): void => {
          if (signal?.aborted === true) callback(abortError(signal));
          else if (error !== null) callback(error);
          else if (value === undefined) callback(null);
          else callback(null, value);
        };
        step("file read", () => holdUntilNextTurn(instance, REQUEST, finish));
      });
    };

  /** Asynchronous fsync. The callback runs in a separate simulator event, when the disk has finished. */
  const sync: AsyncOperation = ([fd], callback) => {
    // If another thread is blocked waiting for this one, as a logger is while its worker closes a file, do
    // not wait for the disk.
    if (isProcessBlocked(instance)) {
      inTurn("fsync")([fd], callback);
      return;
    }
    instance.hold(1, REQUEST);
    const finish = (error: unknown): void => {
      instance.enter(() => {
        instance.hold(-1, REQUEST);
        callback(error);
      });
    };
    fsyncLater(instance, files, fd as number).then(() => finish(null), finish);
  };

  /** Implements the `flush` option, which syncs the file before closing it. */
  const flushing =
    (name: string, usualFlag: string): AsyncOperation =>
    ([file, data, options], callback) => {
      if (isCutOff()) return;
      const write = inTurn(name);
      const { flush, ...rest } = optionsOf<ByteOptions>(options);
      if (flush !== true) {
        write([file, data, options], callback);
        return;
      }
      const isOpen = typeof file === "number";
      const { value, error } = isOpen
        ? { value: file, error: null }
        : attempt(bytes.open as Work, [file, rest.flag ?? usualFlag, rest.mode]);
      const end: Callback = (problem) => {
        if (!isOpen && error === null) bytes.close(value as number);
        callback(problem);
      };
      if (error !== null) holdUntilNextTurn(instance, REQUEST, () => end(error));
      else write([value, data, rest], (problem) => (problem === null ? sync([value], end) : end(problem)));
    };

  const copy: AsyncOperation = (args, callback) => {
    const finish = (error: unknown): void => holdUntilNextTurn(instance, REQUEST, () => callback(error));
    copying.later(...args).then(() => finish(null), finish);
  };

  return {
    ...Object.fromEntries(
      Object.entries(now).map(([name, work]) => [name, inTurn(name, withEncoding(name, work))]),
    ),
    fsync: sync,
    fdatasync: sync,
    writeFile: flushing("writeFile", "w"),
    appendFile: flushing("appendFile", "a"),
    cp: copy,
  };
}

function withCallback([name, operation]: readonly [string, AsyncOperation]): [string, Work] {
  const own: Work = (...args) => {
    const last = args.at(-1);
    const lacksCallback = name === "close" && typeof last !== "function" && args.length === 1;
    if (typeof last !== "function" && !lacksCallback) return refuseMissingCallback(name, args);
    const callback = (lacksCallback ? throwing : last) as Callback;
    const given = name === "read" ? readArguments(args.slice(0, -1)) : args.slice(0, lacksCallback ? 1 : -1);
    checkArguments(name, given);
    const rest = WITH_BYTES.has(name) ? [given[1]] : [];
    operation(given, (error, ...results) => {
      if (error !== null || rest.length === 0) callback(error, ...results);
      else callback(error, results[0] ?? 0, ...rest);
    });
    return undefined;
  };
  // Copy the properties of Node's function, because `promisify` reads the result names from one of them.
  Object.defineProperties(own, Object.getOwnPropertyDescriptors(real[name] ?? own));
  return [name, withNative(name, own)];
}

const asPromise = ([name, operation]: readonly [string, AsyncOperation]): [string, Later] => [
  name,
  (...args) =>
    new Promise((fulfil, reject) => {
      checkArguments(name, args);
      operation(args, (error, value) => {
        if (error === null) fulfil(value);
        else reject(error);
      });
    }),
];

const CHANGING = /^(?:write|append|rename|link|unlink|rm|mk|copy|f?truncate)/;

/**
 * Classifies a call as a read or a write. Returns null if other requests cannot observe it, as with terminal
 * output.
 */
function waitKindOf(name: string, [file, flags]: readonly unknown[]): WaitKind | null {
  if (name === "close" || name === "fsync" || (typeof file === "number" && file <= 2)) return null;
  const creates =
    name === "open" &&
    (typeof flags === "number"
      ? (flags & fsConstants.O_CREAT) !== 0
      : typeof flags === "string" && /[wa]/.test(flags));
  return creates || CHANGING.test(name) ? "file write" : "file read";
}

type StreamClass = new (path: unknown, options?: unknown) => object;

/**
 * Subclasses one of Node's stream classes so that it uses the simulated `fs`. The subclass is a plain
 * function, because old packages call these constructors without `new`.
 */
function streamOf(Stream: StreamClass, own: () => object): StreamClass {
  function OwnStream(this: object, path: unknown, options?: unknown): object | undefined {
    if (!(this instanceof OwnStream)) return new (OwnStream as unknown as StreamClass)(path, options);
    const given = typeof options === "string" ? { encoding: options } : (options ?? {});
    let all = given;
    // Options of any other type are passed on, so that Node throws its own error.
    if (typeof given === "object") {
      const taken: Record<string, unknown> = { ...own() };
      // `for...in` also copies inherited options.
      for (const name in given) taken[name] = (given as Readonly<Record<string, unknown>>)[name];
      all = taken;
    }
    const { fd } = Object(all) as { readonly fd?: unknown };
    const used = fd instanceof FileHandle ? { ...all, ...fd.forStream() } : all;
    Reflect.apply(Stream as unknown as Work, this, [path instanceof URL ? pathOf(path) : path, used]);
    if (fd instanceof FileHandle) fd.adopt(this as fs.ReadStream | fs.WriteStream);
    return undefined;
  }
  Object.setPrototypeOf(OwnStream, Stream);
  OwnStream.prototype = Object.create(Stream.prototype as object, {
    constructor: { value: OwnStream, writable: true, configurable: true },
  }) as object;
  return OwnStream as unknown as StreamClass;
}

/** Adds `realpath.native`, which here is the same function as `realpath`. */
const withNative = (name: string, own: Work): Work =>
  name === "realpath" ? Object.assign(own, { native: own }) : own;

const throwing: Callback = (error) => {
  if (error !== null) throw error;
};

const PART_BYTES = 16_384;

/** Normalizes the arguments of `fs.read`, and allocates a buffer if the caller passed none. */
function readArguments([fd, first, offset, ...rest]: readonly unknown[]): readonly unknown[] {
  if (ArrayBuffer.isView(first) && rest.length > 0) return [fd, first, offset ?? 0, ...rest];
  if (first !== undefined && typeof first !== "object") return [fd, first, offset, ...rest];
  const isBytes = ArrayBuffer.isView(first);
  const { buffer, ...options } = { ...(isBytes ? { buffer: first } : first), ...(offset as object) } as {
    readonly buffer?: unknown;
  };
  const given = Object.entries(options).filter(([, value]) => value !== null);
  return [fd, buffer ?? Buffer.alloc(PART_BYTES), Object.fromEntries(given)];
}

/** Keeps only the functions that the real module has, which depends on the Node version and the platform. */
function inBoth(own: Readonly<Record<string, unknown>>, module: object): Record<string, unknown> {
  return Object.fromEntries(Object.entries(own).filter(([name]) => name in module));
}

const descriptorOf = (file: unknown): unknown => (file instanceof FileHandle ? file.fd : file);

/** The promise versions of `writeFile` and `appendFile` also accept an iterable of chunks. */
async function writeAll(write: Later, file: unknown, [data, options]: readonly unknown[]): Promise<void> {
  let whole = data;
  const isInParts = Symbol.asyncIterator in Object(data) || Symbol.iterator in Object(data);
  if (isInParts && typeof data !== "string" && !ArrayBuffer.isView(data)) {
    const { encoding } = optionsOf<object>(options);
    const parts: Buffer[] = [];
    for await (const part of data as AsyncIterable<string | Uint8Array>)
      parts.push(Buffer.from(part as string, encoding));
    whole = Buffer.concat(parts);
  }
  await write(descriptorOf(file), whole, options);
}

function attempt(
  work: Work,
  args: readonly unknown[],
): { readonly value?: unknown; readonly error: unknown } {
  try {
    return { value: work(...args), error: null };
  } catch (error) {
    return { error };
  }
}

const HINTS: Readonly<Record<string, string>> = {
  symlink: "give the file itself, or a copy",
  mkstemp: "use mkdtemp, and open a file in that folder",
  Utf8Stream: "use createWriteStream",
};

/** Instances of these classes only hold data, so programs get the real ones. */
const PLAIN_DATA: ReadonlySet<string> = new Set(["Dirent", "Stats"]);

/**
 * Replaces the module's functions with stubs that report them as not simulated. Classes can still be
 * inspected.
 */
function refusals(name: string, module: object): Record<string, unknown> {
  const functions = Object.entries(module).filter(
    ([property, value]) => typeof value === "function" && !PLAIN_DATA.has(property),
  );
  return Object.fromEntries(
    functions.map(([property, value]) => {
      const hint = HINTS[property.replace(/Sync$/, "")];
      return [property, refusal(`${name}.${property}`, value as object, hint)];
    }),
  );
}

const REFUSED = refusals("fs", fs);
const REFUSED_PROMISES = refusals("fs.promises", fs.promises);

/** Wraps the `fs` function `name` so that it returns file names in the requested encoding. */
function withEncoding(name: string, work: Work): Work {
  if (!WITH_TEXT.has(name)) return work;
  return (...args) => encoded(work(...args), optionsOf<object>(args[1]).encoding);
}

function encoded(value: unknown, encoding: BufferEncoding | "buffer" | null | undefined): unknown {
  if (encoding === undefined || encoding === null || /^utf-?8$/i.test(encoding)) return value;
  if (Array.isArray(value)) return value.map((each) => encoded(each, encoding));
  if (value instanceof fs.Dirent) return Object.assign(value, { name: encoded(value.name, encoding) });
  const bytes = Buffer.from(value as string);
  return encoding === "buffer" ? bytes : bytes.toString(encoding);
}

/** Returns the `signal` option, if the last argument has one. */
function signalOf(args: readonly unknown[]): AbortSignal | undefined {
  const { signal } = Object(args.at(-1)) as { readonly signal?: unknown };
  return signal instanceof AbortSignal ? signal : undefined;
}

function abortError({ reason }: AbortSignal): Error {
  const error = new Error("The operation was aborted", { cause: reason });
  return Object.assign(error, { name: "AbortError", code: "ABORT_ERR" });
}
