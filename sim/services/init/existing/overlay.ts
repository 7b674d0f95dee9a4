import { isDeepStrictEqual } from "node:util";
import { definedFields, fieldsOf, isObject, mapFields } from "../../workloads/openapi/json.ts";

/**
 * Applies the differences between `base` and `next` to the user's value `own`. This does for a boot's machine
 * settings what `merge.ts` does for the file's text. Nothing is removed, and new `setup` steps follow the
 * user's.
 */
export function overlay(own: unknown, base: unknown, next: unknown): unknown {
  if (typeof base === "function" || isDeepStrictEqual(base, next)) return own;
  if (!isObject(next) || !isObject(own)) return next;
  const changed = mapFields(next, (value, name) =>
    name === "setup" ? [own[name] ?? [], value].flat() : overlay(own[name], fieldsOf(base)[name], value),
  );
  return { ...own, ...definedFields(changed) };
}
