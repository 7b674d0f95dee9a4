/**
 * Lists the process-wide objects that all simulated programs share: Node's classes, JavaScript built-ins and
 * default settings.
 */
import assert from "node:assert";
import asyncHooks from "node:async_hooks";
import buffer from "node:buffer";
import crypto from "node:crypto";
import dgram from "node:dgram";
import events from "node:events";
import http from "node:http";
import http2 from "node:http2";
import https from "node:https";
import net from "node:net";
import stream from "node:stream";
import { StringDecoder } from "node:string_decoder";
import tls from "node:tls";
import { inspect, promisify, types } from "node:util";
import zlib from "node:zlib";

export type Shared = Record<PropertyKey, unknown>;

const GLOBALS =
  `Array ArrayBuffer Atomics BigInt Boolean DataView Date Error Function Intl Iterator JSON Map Number Object Promise RangeError
  Reflect RegExp Set String Symbol SyntaxError TypeError Uint8Array WeakMap WeakSet AbortController Blob Buffer Event EventTarget
  ReadableStream TextDecoder TextEncoder URL URLSearchParams WritableStream AggregateError EvalError ReferenceError URIError
  SharedArrayBuffer Int8Array Int16Array Int32Array Uint8ClampedArray Uint16Array Uint32Array Float32Array Float64Array BigInt64Array
  BigUint64Array TransformStream`.split(/\s+/);

/** Lists a module's classes without calling getters, which may load code or print warnings. */
const classesIn = (module: object): [string, unknown][] =>
  Object.entries(Object.getOwnPropertyDescriptors(module)).flatMap(
    ([name, { value }]): [string, unknown][] =>
      /^[A-Z]/.test(name) && typeof value === "function" ? [[name, value]] : [],
  );

const roots: readonly (readonly [string, unknown])[] = [
  ...GLOBALS.map((name) => [name, Reflect.get(globalThis, name)] as const),
  ...[Intl, asyncHooks, dgram, events, http, http2, https, net, stream, tls, zlib].flatMap(classesIn),
  ...Object.entries({
    globalThis,
    TypedArray: Object.getPrototypeOf(Uint8Array) as unknown,
    Hash: crypto.Hash,
    StringDecoder,
    assert,
    inspect,
    promisify,
    types,
    styles: inspect.styles,
    promises: stream.promises,
    versions: process.versions,
    STATUS_CODES: http.STATUS_CODES,
    METHODS: http.METHODS,
  }),
];

/** Maps each shared object to the name that code uses for it, such as `BigInt.prototype`. */
export const SHARED: ReadonlyMap<Shared, string> = new Map(
  roots.flatMap(([name, root]) => {
    const both = [
      [root, name],
      [/^[A-Z]/.test(name) ? (root as Shared | undefined)?.["prototype"] : undefined, `${name}.prototype`],
    ];
    return both.filter(([object]) => object !== undefined) as [Shared, string][];
  }),
);

export interface Setting {
  get(): unknown;
  set(value: never): void;
}

const property = (owner: object, name: string): Setting => ({
  get: () => (owner as Shared)[name],
  set: (value) => void ((owner as Shared)[name] = value),
});

/**
 * Process-wide defaults that are hidden behind accessors or functions, so comparing properties would miss
 * changes to them.
 */
export const SETTINGS: readonly Setting[] = [
  property(events, "defaultMaxListeners"),
  property(events, "captureRejections"),
  property(buffer, "INSPECT_MAX_BYTES"),
  { get: net.getDefaultAutoSelectFamily, set: net.setDefaultAutoSelectFamily },
  { get: net.getDefaultAutoSelectFamilyAttemptTimeout, set: net.setDefaultAutoSelectFamilyAttemptTimeout },
  ...Object.keys(inspect.defaultOptions).map((name) => property(inspect.defaultOptions, name)),
  ...[false, true].map((isOfObjects) => ({
    get: () => stream.getDefaultHighWaterMark(isOfObjects),
    set: (value: number) => stream.setDefaultHighWaterMark(isOfObjects, value),
  })),
];
