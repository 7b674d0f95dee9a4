/**
 * Memoizes password-hashing addons. A memoized result is delivered with the same timing as one that the addon
 * has computed.
 */
import { isPromise } from "node:util/types";
import { areHashesWatched, noteHash } from "../work/hash-watch.ts";
import { memo, memoKey, type MemoValue } from "../work/memo.ts";
import type { Native } from "./native-call.ts";

/**
 * The deterministic functions of each package. The hash functions of `@node-rs` are omitted because they
 * generate their own salt.
 */
const PURE: readonly (readonly [file: RegExp, members: readonly string[]])[] = [
  [/^bcrypt\//, ["encrypt", "encrypt_sync", "compare", "compare_sync"]],
  [/^argon2\//, ["hash"]],
  [/^@node-rs\/(?:argon2|bcrypt)[-/]/, ["verify", "verifySync", "compare", "compareSync"]],
];

const BCRYPT_HASH = /^\$2[ab]\$\d\d\$.{53}$/;

const setImmediateNow = setImmediate;

const isValue = (value: unknown): value is MemoValue =>
  typeof value === "string" || typeof value === "boolean" || Buffer.isBuffer(value);

/** @param addon `name` is the path of the addon's file, starting at its package name */
export function withMemo(
  addon: { readonly name: string; readonly file: string },
  member: string,
  call: Native,
): Native {
  if (!PURE.some(([name, members]) => name.test(addon.name) && members.includes(member))) return call;
  return (...args) => {
    const callback = typeof args.at(-1) === "function" ? (args.at(-1) as Native) : null;
    const inputs = callback === null ? args : args.slice(0, -1);
    const keyOf = (name: string, ...values: unknown[]) =>
      memoKey([addon.file, name, callback === null, ...values]);
    const key = keyOf(member, ...inputs);
    if (key === null) return call(...args);
    const known = memo.get(key);
    if (known !== undefined) {
      if (callback !== null) return void setImmediateNow(() => callback(undefined, known));
      return /sync$/i.test(member) ? known : new Promise((resolve) => setImmediateNow(resolve, known));
    }

    function keep(value: unknown): void {
      if (!isValue(value)) return;
      memo.set(key as string, value);
      // Also memoize the matching `compare`, because a login usually follows a sign-up and would compute the
      // same hash.
      const [password] = inputs;
      if (member.startsWith("encrypt") && typeof password === "string" && BCRYPT_HASH.test(String(value)))
        memo.set(keyOf(member.replace("encrypt", "compare"), password, value) as string, true);
    }
    return callAndObserve(call, args, (error, value) => void (error === undefined && keep(value)));
  };
}

/**
 * Calls an addon function and reports its result, whether that arrives by callback, by promise or
 * synchronously.
 */
function callAndObserve(
  call: Native,
  args: readonly unknown[],
  observe: (error: unknown, value: unknown) => void,
): unknown {
  const callback = args.at(-1);
  if (typeof callback === "function") {
    return call(...args.slice(0, -1), (...results: unknown[]) => {
      observe(results[0], results[1]);
      return (callback as Native)(...results);
    });
  }
  const result = call(...args);
  const succeeded = (value: unknown): void => observe(undefined, value);
  if (isPromise(result)) result.then(succeeded, () => {});
  else succeeded(result);
  return result;
}

/** Wraps a hash function so that it reports each password and its hash to `noteHash`. */
export function withHashNote(name: string, member: string, call: Native): Native {
  if (!areHashesWatched() || !PURE.some(([file]) => file.test(name)) || !/^(?:encrypt|hash)/.test(member))
    return call;
  return (...args) => {
    // The `argon2` addon takes one options object, which contains the password.
    const password = (Object(args[0]) as { password?: unknown }).password ?? args[0];
    return callAndObserve(call, args, (_error, hash) => noteHash([password], hash));
  };
}
