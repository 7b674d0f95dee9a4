import { type CacheEvent, edgeOf } from "../../../src/index.ts";

/** Texts that come of a value which nobody has thought of. */
const SLIPS = /\bundefined\b|\bNaN\b|\[object /;

/**
 * Follows what one incarnation of a node reports each operation: all of it is about the same key, and it ends as what it began as. Each
 * event returns what is wrong, or null.
 */
export function createTrailWatch(): (event: CacheEvent) => string | null {
  const begun = new Map<string, { readonly type: string; readonly key: string }>();
  return (event) => {
    const { type, operation } = event;
    if ("error" in event && SLIPS.test(event.error)) return `${type} says "${event.error}"`;
    if (operation === null) return null;
    const { key } = event;
    const edge = edgeOf(type);
    const start = begun.get(operation);
    if (edge === "start") begun.set(operation, { type, key });
    if (start === undefined) return null;
    if (edge === "end") begun.delete(operation);
    if (start.key !== key) return `${operation} began with "${start.key}", and ${type} is about "${key}"`;
    return edge === "end" && kindOf(start.type) !== kindOf(type)
      ? `${operation} began as a ${kindOf(start.type)}, and ended with ${type}`
      : null;
  };
}

/** The second word of a type of events, such as "get" of "cache.get.hit". */
function kindOf(type: string): string {
  const start = type.indexOf(".") + 1;
  const end = type.indexOf(".", start);
  return type.slice(start, end < 0 ? undefined : end);
}
