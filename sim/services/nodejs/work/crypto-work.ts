/** The parts of `node:crypto` that Node leaves to other threads. */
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
/** These work in another thread only when they are given a callback. */
const WITH_CALLBACK = ["sign", "verify"] as const;

/**
 * Done at once, and the callback runs in the next turn.
 *
 * @param own functions that take the place of Node's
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
        const { publicKey, privateKey } = (isPair ? result : {}) as {
          publicKey?: unknown;
          privateKey?: unknown;
        };
        finish = isPair ? () => callback(null, publicKey, privateKey) : () => callback(null, result);
      } catch (error) {
        // What is wrong with the arguments is thrown in either case.
        if (error instanceof TypeError || error instanceof RangeError) throw error;
        finish = () => callback(error);
      }
      later(finish);
      return undefined;
    };
  }

  /** It has two results, so a promise of it has a form of its own. */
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
 * Node has no other way to do these than in other threads.
 *
 * @param own take the place of Node's, unless they return null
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
