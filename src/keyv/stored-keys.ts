/**
 * Keyv's stores take any text as a key or a namespace, and the cache does not. A text that the cache would
 * reject is replaced by its SHA-256 hash. All other texts stay as they are.
 */
import { isUint8Array } from "node:util/types";
import { LONE_SURROGATE } from "../base/arguments.ts";
import { prefixOf } from "../base/key-names.ts";
import { nodeCrypto } from "../base/lazy-builtins.ts";
import { isNamespaceName } from "../operations/namespace.ts";

/** A hashed key ends with this character and the hash in Base64. */
const MARK = "\u0000";
const SUFFIX_LENGTH = 1 + 43;
const HEAD_LENGTH_MAX = 128;
/** A UTF-16 code unit takes at most this many bytes in UTF-8. */
const UNIT_BYTES_MAX = 3;

/** The value of a hashed key. It includes the original key, for iterators. */
interface KeyedValue {
  readonly key: string;
  readonly value?: unknown;
  readonly base64?: string;
}

/** The name of the cache's namespace for a namespace of Keyv 5. */
export function namespaceNameOf(namespace: string | undefined): string {
  if (namespace === undefined) return "keyv";
  const name = `keyv:${namespace}`;
  return isNamespaceName(name) ? name : `keyv#${hashOf(name)}`;
}

export class StoredKeys {
  private readonly bytesMax: number;
  private readonly headLength: number;

  /**
   * @param keepsHead whether a hashed key begins like the original. Keyv 6 puts its namespace there, and
   *   finds the keys to clear by it
   */
  constructor(namespaceName: string, keyBytesMax: number, keepsHead: boolean) {
    this.bytesMax = keyBytesMax - Buffer.byteLength(prefixOf(namespaceName, ""));
    const fitting = Math.max(0, Math.floor((this.bytesMax - SUFFIX_LENGTH) / UNIT_BYTES_MAX));
    this.headLength = keepsHead ? Math.min(HEAD_LENGTH_MAX, fitting) : 0;
  }

  /** @param given Keyv passes on a number as it is */
  of(given: string | number): string {
    const key = String(given);
    const fits = key.length * UNIT_BYTES_MAX <= this.bytesMax || Buffer.byteLength(key) <= this.bytesMax;
    if (fits && key !== "" && !isHashed(key) && !LONE_SURROGATE.test(key)) return key;
    return this.headOf(key) + MARK + hashOf(key);
  }

  /** Whether the original of this stored key can begin with the prefix. */
  mayStartWith(stored: string, prefix: string): boolean {
    return stored.startsWith(isHashed(stored) ? this.headOf(prefix) : prefix);
  }

  private headOf(text: string): string {
    return text.slice(0, this.headLength).replace(/[\ud800-\udfff]/g, "?");
  }
}

export function isHashed(stored: string): boolean {
  return stored.length >= SUFFIX_LENGTH && stored[stored.length - SUFFIX_LENGTH] === MARK;
}

export function withKey(key: string, value: unknown): KeyedValue {
  return isUint8Array(value) ? { key, base64: Buffer.from(value).toString("base64") } : { key, value };
}

/** Returns the key and value that Keyv gave, from those that the cache holds. */
export function originalOf<Value>(storedKey: string, stored: unknown): [key: string, value: Value] {
  if (stored === undefined || !isHashed(storedKey)) return [storedKey, stored as Value];
  const { key, value, base64 } = stored as KeyedValue;
  return [key, (base64 === undefined ? value : Buffer.from(base64, "base64")) as Value];
}

/** Hashes the UTF-16 code units, because UTF-8 cannot tell lone surrogates apart. */
function hashOf(text: string): string {
  return nodeCrypto().createHash("sha256").update(text, "utf16le").digest("base64url");
}
