/**
 * Parses the arguments of `node:fs` functions. Invalid arguments are passed to Node, so that it throws its
 * own errors.
 */
import fs from "node:fs";
import { inspect } from "node:util";
import { pathOfUrl } from "../host/paths.ts";
import { fsConstants } from "../host/constants.ts";

const { O_RDONLY, O_WRONLY, O_RDWR, O_CREAT, O_EXCL, O_TRUNC, O_APPEND, O_SYNC } = fsConstants;

export function pathOf(value: unknown): string {
  if (typeof value === "string" && !value.includes("\0")) return value;
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  if (value instanceof URL) return pathOfUrl(value);
  fs.accessSync(value as string);
  return String(value);
}

const WAYS: Readonly<Record<string, number>> = {
  r: O_RDONLY,
  "r+": O_RDWR,
  w: O_TRUNC | O_CREAT | O_WRONLY,
  "w+": O_TRUNC | O_CREAT | O_RDWR,
  a: O_APPEND | O_CREAT | O_WRONLY,
  "a+": O_APPEND | O_CREAT | O_RDWR,
};

export function flagsOf(flags: string | number | null = "r"): number {
  if (typeof flags === "number") return flags;
  const text = flags ?? "r";
  const way = WAYS[text.replace(/[sx]/g, "")];
  if (way === undefined) return fs.openSync("/", text);
  return way | (text.includes("x") ? O_EXCL : 0) | (text.includes("s") ? O_SYNC : 0);
}

/** Many `fs` functions accept either an encoding or an options object. */
export function optionsOf<T extends object>(options: unknown): T & { readonly encoding?: BufferEncoding } {
  if (typeof options === "string") return { encoding: options } as T & { readonly encoding: BufferEncoding };
  return { ...(options as T) };
}

export function bytesOf(data: unknown, encoding?: BufferEncoding): Uint8Array {
  if (typeof data === "string") return Buffer.from(data, encoding);
  if (ArrayBuffer.isView(data)) return new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
  const message =
    'The "data" argument must be of type string or an instance of Buffer, TypedArray, or DataView. ' +
    `Received ${nameOf(data)}`;
  throw Object.assign(new TypeError(message), { code: "ERR_INVALID_ARG_TYPE" });
}

function nameOf(value: unknown): string {
  if (value === undefined || value === null) return String(value);
  if (typeof value === "object") return `an instance of ${value.constructor?.name ?? "Object"}`;
  return `type ${typeof value} (${inspect(value)})`;
}

/** Parses a file mode, given as a number or an octal string, and keeps its 12 permission bits. */
export function modeOf(mode: number | string | null | undefined, usual: number): number {
  const bits = typeof mode === "string" ? Number.parseInt(mode.replace(/^0o/, ""), 8) : (mode ?? usual);
  return bits & 0o7777;
}

/** Converts a `Date` or a number of seconds to milliseconds. */
export function timeOf(time: unknown): number {
  return time instanceof Date ? time.getTime() : Number(time) * 1000;
}
