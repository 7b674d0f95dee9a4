/**
 * Freezes a value recursively, handling cycles and any depth. JavaScript cannot freeze the contents of a
 * `Map` or `Set`, so their mutating methods are overridden instead.
 */
export function deepFreeze<T>(root: T): T {
  const pending: unknown[] = [root];
  const seen = new Set<object>();
  while (pending.length > 0) {
    const value = pending.pop();
    // Typed arrays and other buffer views cannot be frozen.
    if (value === null || typeof value !== "object" || seen.has(value) || ArrayBuffer.isView(value)) continue;
    seen.add(value);
    if (value instanceof Map) {
      for (const [key, held] of value) pending.push(key, held);
      coverMethods(value, ["set", "delete", "clear"]);
    } else if (value instanceof Set) {
      for (const held of value) pending.push(held);
      coverMethods(value, ["add", "delete", "clear"]);
    }
    for (const held of Object.values(value)) pending.push(held);
    Object.freeze(value);
  }
  return root;
}

function refuse(): never {
  throw new TypeError("a snapshot cannot be changed");
}

function coverMethods(target: object, names: readonly string[]): void {
  for (const name of names) Object.defineProperty(target, name, { value: refuse });
}
