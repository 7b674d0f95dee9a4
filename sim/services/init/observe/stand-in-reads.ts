/** Shows which fields a program misses in the answers of stand-ins. In a boot, these name their machine in a field of their own. */
import { replaceMethod } from "../../nodejs/replacement.ts";
import { isObject } from "../../workloads/openapi/json.ts";

export const STAND_IN_FIELD = "$standIn";

/** @returns the fields that were read and not there, by the name of the stand-in */
export async function withStandInReads<T>(
  work: () => Promise<T>,
): Promise<{ value: T; reads: Map<string, Set<string>> }> {
  const reads = new Map<string, Set<string>>();
  const replacement = replaceMethod<typeof JSON.parse>(JSON, "parse", (parse) => (text, reviver): unknown => {
    const value: unknown = parse(text, reviver);
    if (!isObject(value) || !Object.hasOwn(value, STAND_IN_FIELD)) return value;
    const { [STAND_IN_FIELD]: machine, ...fields } = value;
    const missed = reads.get(String(machine)) ?? new Set();
    reads.set(String(machine), missed);
    return new Proxy(fields, {
      get(target, name): unknown {
        if (typeof name === "string" && !(name in target)) missed.add(name);
        return Reflect.get(target, name);
      },
    });
  });
  replacement.install();
  try {
    return { value: await work(), reads };
  } finally {
    replacement.remove();
  }
}
