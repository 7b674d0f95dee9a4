/**
 * Copies the arguments of a script's call. The call reaches its node later, and the caller may change the
 * arguments meanwhile, which a real cache would not notice. Invalid arguments stay as they are, for the cache
 * to reject.
 */
import { DEFAULT_LIMITS } from "../../../src/index.ts";
import { createValues, type Serializer } from "../../../src/storage/store/serializer.ts";

const VALUE_INDEX: Readonly<Record<string, number>> = { set: 1, compareAndSet: 2 };
const ANY_SIZE = { ...DEFAULT_LIMITS, valueBytesMax: Infinity };

export function copyArguments(
  method: string,
  args: readonly unknown[],
  serializer: Serializer | undefined,
): unknown[] {
  return args.map((each, index) => {
    if (typeof each !== "object" || each === null) return each;
    if (index === VALUE_INDEX[method]) return copyValue(each, serializer);
    if (index > 0 || !method.endsWith("Many") || !(Symbol.iterator in each)) return copyPlain(each);
    return Array.from(each as Iterable<unknown>, (entry) =>
      Array.isArray(entry) ? entry.map((part: unknown) => copyValue(part, serializer)) : entry,
    );
  });
}

/**
 * Copies a value through the serializer if there is one, because only the serializer knows how to copy class
 * instances.
 */
function copyValue(value: unknown, serializer: Serializer | undefined): unknown {
  if (typeof value !== "object") return value;
  const values = createValues(serializer, ANY_SIZE);
  try {
    const text = values.encode(value);
    const copy = values.decode(text);
    return values.encode(copy) === text ? copy : copyPlain(value);
  } catch {
    return copyPlain(value);
  }
}

/** Copies arrays and plain objects, and shares everything else, such as functions and signals. */
function copyPlain(value: unknown, copies = new Map<object, object>()): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return value;
  if (copies.has(value)) return copies.get(value);
  const copy = Array.isArray(value) ? value.slice() : { ...value };
  copies.set(value, copy);
  for (const [name, part] of Object.entries(copy)) Reflect.set(copy, name, copyPlain(part, copies));
  return copy;
}
