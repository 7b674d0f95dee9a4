/**
 * Memoizes expensive pure functions, such as password hashes, across all runs on this thread. Programs must
 * not be able to detect a hit. Inputs are kept only as a digest, and never on disk, because that digest is
 * easy to crack.
 */
import { createHash } from "node:crypto";
import { isAnyArrayBuffer } from "node:util/types";

export type MemoValue = Uint8Array | string | boolean;

const BYTES_MAX = 16 * 1024 * 1024;
/** The approximate memory overhead of one map entry, including its key. */
const ENTRY_BYTES = 200;

const sizeOf = (value: MemoValue): number => ENTRY_BYTES + (typeof value === "boolean" ? 0 : value.length);

/**
 * Copies a buffer into its own memory, because programs can mutate it and can see whether it comes from
 * Node's pool.
 */
const copyOf = <T extends MemoValue>(value: T): T =>
  value instanceof Uint8Array ? (Buffer.from(new Uint8Array(value).buffer) as Uint8Array as T) : value;

/** A size-limited map that evicts the least recently used entry. */
export class Memo {
  private readonly values = new Map<string, MemoValue>();
  private readonly bytesMax: number;
  private bytes = 0;

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  /** Returns the stored value. Bytes are returned as a fresh `Buffer` copy. */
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

/** Hashes a function's name and arguments into a key. Returns null unless they are all plain data. */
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
    // Reject getters, because calling one would be visible to the program.
    return fields.every(([, field]) => "value" in field && add(field.value, depth + 1));
  }
  return add(inputs, 0) ? hash.digest("base64") : null;
}

const DEPTH_MAX = 4;

/** Memoizes `compute` under {@link memoKey} of `inputs`. Errors are not memoized. */
export function remembered<T extends MemoValue>(inputs: readonly unknown[], compute: () => T): T {
  const key = memoKey(inputs);
  if (key === null) return compute();
  const known = memo.get(key) as T | undefined;
  if (known !== undefined) return known;
  const value = compute();
  memo.set(key, value);
  return value;
}
