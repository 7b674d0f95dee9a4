/** Gives generated values, such as UUIDs, other names wherever they occur: in a field, inside a text, or as a key. */

export type Aliases = ReadonlyMap<string, string | number>;

/** Shorter values occur in too many places to stand for one thing. */
export const isDistinctive = (value: unknown): value is string | number =>
  typeof value === "number"
    ? Math.abs(value) >= 100_000
    : typeof value === "string" && (value.length >= 8 || /^\d{6}/.test(value));

/** The same requests give results of the same shape. Where two of them differ, one value stands for the other. */
export function aliasesBetween(
  now: unknown,
  first: unknown,
  aliases = new Map<string, string | number>(),
): Aliases {
  if (typeof now === "object" && typeof first === "object") {
    const [fields, others] = [Object.entries(now ?? {}), Object.entries(first ?? {})];
    if (fields.length !== others.length) return aliases;
    for (const [at, field] of fields.entries())
      for (const part of [0, 1]) aliasesBetween(field[part], others[at]?.[part], aliases);
  } else if (now !== first && isDistinctive(now) && isDistinctive(first) && !aliases.has(String(now)))
    aliases.set(String(now), first);
  return aliases;
}

export function renamed<T>(value: T, aliases: Aliases): T {
  if (Array.isArray(value)) return value.map((each: unknown) => renamed(each, aliases)) as T;
  if (typeof value === "object" && value !== null)
    return Object.fromEntries(Object.entries(value).map((field) => renamed(field, aliases))) as T;
  if (!isDistinctive(value)) return value;
  const whole = aliases.get(String(value));
  if (typeof value === "number") return (whole === undefined ? value : Number(whole) || whole) as T;
  return String(whole ?? value.replaceAll(/[\w-]{6,}/g, (word) => String(aliases.get(word) ?? word))) as T;
}
