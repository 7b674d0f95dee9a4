/**
 * Results of costly pure functions, such as the hash of a password, for all runs of this thread. A program must not be able to tell
 * whether a result was remembered. Inputs are kept only as a digest, and nothing is written to disk: that digest is quick to crack.
 */
import { createHash } from "node:crypto";
import { isAnyArrayBuffer } from "node:util/types";

export type MemoValue = Uint8Array | string | boolean;

const BYTES_MAX = 16 * 1024 * 1024;
/** Roughly, for its key and its place in the map. */
const ENTRY_BYTES = 200;

const sizeOf = (value: MemoValue): number => ENTRY_BYTES + (typeof value === "boolean" ? 0 : value.length);

/** Programs change buffers, and can see whether one is part of Node's pool. */
const copyOf = <T extends MemoValue>(value: T): T =>
  value instanceof Uint8Array ? (Buffer.from(new Uint8Array(value).buffer) as Uint8Array as T) : value;

/** Drops what has been unused for longest. */
export class Memo {
  private readonly values = new Map<string, MemoValue>();
  private readonly bytesMax: number;
  private bytes = 0;

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  /** Bytes come as a new `Buffer`. */
  get(key: string): MemoValue | undefined {
    const value = this.values.get(key);
    if (value === undefined) return undefined;
    this.values.delete(key);
    this.values.set(key, value);
    return copyOf(value);
  }

  set(key: string, value: MemoValue): void {
    if (this.values.has(key) || sizeOf(value) > this.bytesMax) return;
    this.values.set(key, copyOf(value));
    this.bytes += sizeOf(value);
    for (const [oldest, its] of this.values) {
      if (this.bytes <= this.bytesMax) break;
      this.values.delete(oldest);
      this.bytes -= sizeOf(its);
    }
  }
}

export const memo = new Memo(BYTES_MAX);

/** @param inputs the name of the function and all that its result depends on. @returns null unless they are plain data */
export function memoKey(inputs: readonly unknown[]): string | null {
  const hash = createHash("sha256");
  function add(value: unknown, depth: number): boolean {
    if (ArrayBuffer.isView(value) || isAnyArrayBuffer(value)) {
      const isView = ArrayBuffer.isView(value);
      const bytes = isView
        ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
        : new Uint8Array(value);
      hash.update(`${value.constructor.name} ${bytes.length}:`).update(bytes);
      return true;
    }
    if (typeof value === "function" || typeof value === "symbol") return false;
    if (typeof value !== "object" || value === null) {
      hash.update(`${typeof value} ${JSON.stringify(String(value))}`);
      return true;
    }
    const isPlain = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
    if (!isPlain || depth === DEPTH_MAX) return false;
    const fields = Object.entries(Object.getOwnPropertyDescriptors(value)).sort(([a], [b]) =>
      a < b ? -1 : 1,
    );
    hash.update(JSON.stringify(fields.map(([name]) => name)));
    // A getter would notice.
    return fields.every(([, field]) => "value" in field && add(field.value, depth + 1));
  }
  return add(inputs, 0) ? hash.digest("base64") : null;
}

const DEPTH_MAX = 4;

/** Errors are not remembered. @param inputs as for {@link memoKey} */
export function remembered<T extends MemoValue>(inputs: readonly unknown[], compute: () => T): T {
  const key = memoKey(inputs);
  if (key === null) return compute();
  const known = memo.get(key) as T | undefined;
  if (known !== undefined) return known;
  const value = compute();
  memo.set(key, value);
  return value;
}
