/** Detects fields that a program expects but does not find in a stub's responses, which are tagged with the stub's name. */
import { replaceMethod } from "../../nodejs/replacement.ts";
import { isObject } from "../../workloads/openapi/json.ts";

export const STAND_IN_FIELD = "$standIn";

/** Runs `work`, and collects for each HTTP stub the response fields that the program tried to read but did not find. */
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
