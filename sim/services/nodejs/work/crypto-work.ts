/** Deterministic versions of the `node:crypto` functions that Node runs on other threads. */
import crypto from "node:crypto";
import { promisify } from "node:util";
import { likeOriginal } from "../like-original.ts";
import { runningInstance } from "../program-instance.ts";
import { after, holdMsOf } from "./held-work.ts";
import { realWork } from "./real-work.ts";

type Work = (...args: readonly unknown[]) => unknown;
type Callback = (error: unknown, ...results: readonly unknown[]) => void;

const WITH_SYNC = [
  "pbkdf2",
  "scrypt",
  "hkdf",
  "generateKeyPair",
  "generateKey",
  "generatePrime",
  "checkPrime",
  ...("argon2" in crypto ? ["argon2"] : []),
];
/** These functions use another thread only when they are given a callback. */
const WITH_CALLBACK = ["sign", "verify"] as const;

/**
 * Creates async crypto functions that compute synchronously and call back in the next event loop turn.
 *
 * @param own synchronous implementations to use instead of Node's
 */
export function inTurns(
  later: (work: () => void) => void,
  own: Readonly<Record<string, unknown>>,
): Readonly<Record<string, Work>> {
  function withCallback(work: Work): Work {
    return (...args) => {
      const callback = args.at(-1) as Callback;
      if (typeof callback !== "function") return work(...args);
      const begin = args.slice(0, -1);
      let finish: () => void;
      try {
        const result = work(...begin);
        const isPair = typeof result === "object" && result !== null && "publicKey" in result;
        const results = isPair ? [result.publicKey, Reflect.get(result, "privateKey")] : [result];
        finish = () => callback(null, ...results);
      } catch (error) {
        // Node throws argument errors synchronously, even from the callback form.
        if (error instanceof TypeError || error instanceof RangeError) throw error;
        finish = () => callback(error);
      }
      later(finish);
      return undefined;
    };
  }

  /** Adds a custom `promisify` form, because `generateKeyPair` passes two results to its callback. */
  function withPairs(generate: Work): Work {
    const value = (...args: readonly unknown[]): Promise<unknown> =>
      new Promise((resolve, reject) => {
        generate(...args, (error: Error | null, publicKey: unknown, privateKey: unknown) => {
          if (error === null) resolve({ publicKey, privateKey });
          else reject(error);
        });
      });
    return Object.defineProperty(generate, promisify.custom, { value });
  }

  const real = crypto as unknown as Readonly<Record<string, Work>>;
  const atOnce = (name: string): Work => (own[name] ?? real[name]) as Work;
  const replaced = Object.fromEntries([
    ...WITH_SYNC.map((name) => [name, withCallback(atOnce(`${name}Sync`))]),
    ...WITH_CALLBACK.map((name) => [name, withCallback(atOnce(name))]),
  ]) as Record<string, Work>;
  return { ...replaced, generateKeyPair: withPairs(replaced["generateKeyPair"] as Work) };
}

/**
 * Wraps `crypto.subtle`, which has no synchronous form, so that the simulation waits for its threads.
 *
 * @param own methods to use instead of Node's; returning null falls back to Node's
 */
export function createSubtle(
  own: Readonly<Record<string, (...args: never[]) => Promise<unknown> | null>>,
): typeof globalThis.crypto.subtle {
  const { subtle } = globalThis.crypto;
  return new Proxy(subtle, {
    get(_target, name) {
      const value = Reflect.get(subtle, name, subtle) as unknown;
      if (typeof value !== "function") return value;
      const method = (...args: never[]) => {
        const result = realWork(
          () => own[String(name)]?.(...args) ?? (Reflect.apply(value, subtle, args) as Promise<unknown>),
        );
        const instance = runningInstance();
        const holdMs = instance === null ? 0 : holdMsOf(instance, "thread");
        if (instance === null || holdMs === 0) return result;
        return new Promise((resolve) => after(instance, holdMs, () => resolve(result)));
      };
      return likeOriginal(method, value);
    },
  });
}
