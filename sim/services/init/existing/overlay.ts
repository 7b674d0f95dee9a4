import { isDeepStrictEqual } from "node:util";
import { fieldsOf, isObject } from "../../workloads/openapi/json.ts";

/**
 * The user's value, with what differs between two that `init` has made. A boot gets its machines so, as `merge.ts` does it
 * for the text. Nothing is taken away, and the steps of a `setup` come after the user's.
 */
export function overlay(own: unknown, base: unknown, next: unknown): unknown {
  if (typeof base === "function" || isDeepStrictEqual(base, next)) return own;
  if (!isObject(next) || !isObject(own)) return next;
  const changed = Object.entries(next).map(
    ([name, value]) =>
      [
        name,
        name === "setup" ? [own[name] ?? [], value].flat() : overlay(own[name], fieldsOf(base)[name], value),
      ] as const,
  );
  return { ...own, ...Object.fromEntries(changed.filter(([, value]) => value !== undefined)) };
}
