/** Memoizes the deliberately slow key derivation functions of `node:crypto`. */
import crypto, { type webcrypto } from "node:crypto";
import { isCryptoKey } from "node:util/types";
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { noteHash } from "./hash-watch.ts";
import { memo, memoKey, type MemoValue, remembered } from "./memo.ts";

type Pure = (...args: readonly unknown[]) => MemoValue;

const real = crypto as unknown as Readonly<Record<string, Pure>>;
/** Argon2 exists only in Node 24.7 and later. */
const NAMES = ["pbkdf2Sync", "scryptSync", "argon2Sync"].filter((name) => name in crypto);

function remembering(name: string): Pure {
  return (...args) => {
    const result = remembered([name, ...args], () => (real[name] as Pure)(...args));
    noteHash([name === "argon2Sync" ? (args[1] as { message: unknown }).message : args[0]], result);
    return result;
  };
}

type ScryptState = Readonly<Record<"N" | "r" | "p" | "dkLen", number>>;

/**
 * Computes the key for the scrypt of @noble/hashes, and puts its bytes in place of the work area `V`. The
 * package's loops still read the clock, report progress and yield, but mix empty blocks. If OpenSSL rejects
 * the parameters, the package does the work.
 */
export function withNativeScrypt(state: ScryptState, password: unknown, salt: unknown): object {
  const { N, r, p, dkLen } = state;
  const options = { N, r, p, maxmem: Number.MAX_SAFE_INTEGER };
  const derive = () => remembering("scryptSync")(password, salt, dkLen, options) as Buffer;
  // OpenSSL would replace a zero by its default.
  const key = r * p === 0 ? null : tryOr(derive, null);
  return key === null ? state : { ...state, V: new Uint8Array(key), r: 0, blockSize32: 0 };
}

export function createDerivations(): Readonly<Record<string, Pure>> {
  const hash: Pure = (...args) => {
    const result = (real["hash"] as Pure)(...args);
    noteHash([args[1]], result, false);
    return result;
  };
  return { ...Object.fromEntries(NAMES.map((name) => [name, remembering(name)])), hash };
}

/** Memoized PBKDF2 for `crypto.subtle`, which `pg` uses to log in. Returns null for other algorithms. */
export function deriveBits(
  algorithm: webcrypto.Pbkdf2Params | undefined,
  password: webcrypto.CryptoKey | undefined,
  length: number,
): Promise<ArrayBuffer> | null {
  if (algorithm?.name !== "PBKDF2" || !isCryptoKey(password) || password.algorithm.name !== "PBKDF2")
    return null;
  const secret = crypto.KeyObject.from(password).export();
  const key = memoKey(["deriveBits", algorithm, secret, length]);
  if (key === null) return null;
  const known = memo.get(key) as Buffer | undefined;
  // If the result is memoized, still run one iteration, so that arguments are validated and the result
  // arrives in the same way.
  const asked = known === undefined ? algorithm : { ...algorithm, iterations: 1 };
  return crypto.subtle.deriveBits(asked, password, length).then((bits) => {
    if (known === undefined) memo.set(key, new Uint8Array(bits));
    else new Uint8Array(bits).set(known);
    noteHash([secret], bits);
    return bits;
  });
}
