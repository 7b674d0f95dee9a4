/**
 * Records the short strings that programs hash, and the results, so that `init` can learn the passwords in a
 * database's seed data.
 */
import { isUtf8 } from "node:buffer";
import crypto from "node:crypto";
import { runningInstance } from "../program-instance.ts";
import { type Replacement, replaceMethod } from "../replacement.ts";

export interface Hashed {
  /** The hash's inputs. There may be several, such as a salt followed by a password. */
  readonly texts: readonly string[];
  /**
   * Fragments of the hash in common encodings, each `MARK_LENGTH` characters long, to search for in stored
   * data.
   */
  readonly marks: readonly string[];
  /** Whether the hash function is a deliberately slow one for passwords. */
  readonly isSlow: boolean;
}

export const MARK_LENGTH = 16;
const TEXT_LENGTH_MAX = 256;
/**
 * The most hashes to record. Slow and fast hashes are counted separately, so that checksums do not crowd out
 * passwords.
 */
const COUNT_MAX = 5000;

type Listener = (hashed: Hashed) => void;
type Method = (this: object, ...args: unknown[]) => unknown;

const listeners = new Set<Listener>();
let replacements: readonly Replacement[] = [];

export const areHashesWatched = (): boolean => listeners.size > 0;

function bytesOf(value: unknown): Buffer | undefined {
  if (ArrayBuffer.isView(value)) return Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  return value instanceof ArrayBuffer ? Buffer.from(value) : undefined;
}

function textsOf(value: unknown): string[] {
  const given = typeof value === "string" ? value : bytesOf(value);
  if (given === undefined || given.length === 0 || given.length > TEXT_LENGTH_MAX) return [];
  return typeof given === "string" || isUtf8(given) ? [given.toString()] : [];
}

/** @param result the hash as bytes, or a string that ends with it, as bcrypt and Argon2 return */
export function noteHash(inputs: readonly unknown[], result: unknown, isSlow = true): void {
  if (!areHashesWatched()) return;
  const [texts, bytes] = [inputs.flatMap(textsOf), bytesOf(result)];
  const encoded =
    typeof result === "string"
      ? [result.slice(-MARK_LENGTH - 2)]
      : (["hex", "base64", "base64url"] as const).map((encoding) => bytes?.toString(encoding) ?? "");
  const marks = encoded.flatMap((each) => (each.length < MARK_LENGTH ? [] : each.slice(0, MARK_LENGTH)));
  if (texts.length > 0 && marks.length > 0)
    for (const listener of listeners) listener({ texts, marks, isSlow });
}

function watchDigests(): Replacement[] {
  const inputs = new WeakMap<object, unknown[]>();
  const after = (
    owner: object,
    name: string,
    note: (self: object, args: unknown[], result: unknown) => void,
  ) =>
    replaceMethod<Method>(
      owner,
      name,
      (original) =>
        function (...args) {
          const result = original.apply(this, args);
          if (runningInstance() !== null) note(this, args, result);
          return result;
        },
    );
  return [
    ...[crypto.createHash("sha256"), crypto.createHmac("sha256", "key")]
      .map((sample) => Object.getPrototypeOf(sample) as object)
      .flatMap((prototype) => [
        after(prototype, "update", (self, [data]) =>
          inputs.set(self, [...(inputs.get(self) ?? []).slice(-2), data]),
        ),
        after(prototype, "digest", (self, _, result) => noteHash(inputs.get(self) ?? [], result, false)),
      ]),
    after(Object.getPrototypeOf(crypto.webcrypto.subtle) as object, "digest", (_, [, data], result) => {
      void (result as Promise<unknown>).then(
        (bytes) => noteHash([data], bytes, false),
        () => {},
      );
    }),
  ];
}

/** @param work receives the list of recorded hashes, which grows while it runs */
export async function withHashes<T>(work: (hashed: readonly Hashed[]) => Promise<T>): Promise<T> {
  const all: Hashed[] = [];
  const counts = { slow: 0, fast: 0 };
  const listener: Listener = (hashed) => {
    if (counts[hashed.isSlow ? "slow" : "fast"]++ < COUNT_MAX) all.push(hashed);
  };
  if (!areHashesWatched()) for (const each of (replacements = watchDigests())) each.install();
  listeners.add(listener);
  try {
    return await work(all);
  } finally {
    listeners.delete(listener);
    if (!areHashesWatched()) for (const each of replacements) each.remove();
  }
}
