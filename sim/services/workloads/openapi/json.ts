/**
 * Helpers for JSON of unknown shape, since API descriptions contain mistakes and services may return
 * anything.
 */

export type Fields = Readonly<Record<string, unknown>>;
export type Id = string | number;

export const isObject = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value);
export const fieldsOf = (value: unknown): Fields => (isObject(value) ? value : {});
export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
export const textOf = (value: unknown): string => (typeof value === "string" ? value : "");
export const isId = (value: unknown): value is Id => typeof value === "number" || textOf(value) !== "";

/** Follows a path of field names and array indexes. Returns undefined if it leads nowhere. */
export const valueAt = (data: unknown, path: readonly string[]): unknown =>
  path.reduce<unknown>((outer, name) => Reflect.get(Object(outer), name), data);

export const unescapePointer = (segment: string): string =>
  segment.replaceAll("~1", "/").replaceAll("~0", "~");

export function mapFields<T>(value: unknown, change: (field: unknown, name: string) => T): Record<string, T> {
  return Object.fromEntries(
    Object.entries(fieldsOf(value)).map(([name, field]) => [name, change(field, name)]),
  );
}

export function filterFields<T>(
  fields: Readonly<Record<string, T>>,
  keeps: (field: T, name: string) => boolean,
): Record<string, T> {
  return Object.fromEntries(Object.entries(fields).filter(([name, field]) => keeps(field, name)));
}

export const definedFields = (fields: Fields): Fields => filterFields(fields, (field) => field !== undefined);

export const withLowerCaseNames = <T>(fields: Readonly<Record<string, T>>): Record<string, T> =>
  Object.fromEntries(Object.entries(fields).map(([name, value]) => [name.toLowerCase(), value]));

/** All strings and numbers in a value, with their field names, outermost first. */
export function leavesOf(value: unknown): (readonly [name: string, value: Id])[] {
  const all: (readonly [string, unknown])[] = [["", value]];
  for (const [name, each] of all) {
    for (const item of listOf(each)) all.push([name, item]);
    for (const entry of Object.entries(fieldsOf(each))) all.push(entry);
  }
  return all.filter((entry): entry is [string, Id] => isId(entry[1]));
}

export const textsIn = (data: unknown): string[] => leavesOf(data).map(([, value]) => String(value));

/** All objects in a value, with their field names, outermost first. */
export function objectsIn(value: unknown): (readonly [name: string, object: Fields])[] {
  const all = [value]
    .flat()
    .filter(isObject)
    .map((each): readonly [string, Fields] => ["", each]);
  for (const [, object] of all)
    for (const [name, field] of Object.entries(object))
      for (const each of [field].flat()) if (isObject(each)) all.push([name, each]);
  return all;
}

/** Splits an identifier into lower-case words. */
export const wordsOf = (name: string): string[] =>
  name
    .split(/[^\p{L}\d]+|(?<=[a-z\d])(?=[A-Z])/u)
    .filter(Boolean)
    .map((word) => word.toLowerCase());

/** Normalizes a name, so that `user_id`, `userId` and `UserID` are equal. */
export const plainName = (name: string): string => name.toLowerCase().replaceAll(/[^\p{L}\d]/gu, "");

/** Reduces a noun to a stem that is the same for the singular and plural of most English nouns. */
export const stemOf = (noun: string): string => plainName(noun).replace(/(?<=.)(?:ies?|y|s*e?s?)$/, "");

/** Matches integers that may be too long for a JavaScript number to hold exactly. */
export const LONG_INTEGER = /^-?\d{16,}$/;
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/** Parses JSON, or returns the text unchanged if it is not JSON. */
export function jsonOf(text: string): unknown {
  const value = parsedJson(text);
  return value === undefined ? text : value;
}

/**
 * Parses JSON, or returns undefined if it is invalid. Integers above 2^53 become strings, so that ids stay
 * exact.
 */
export function parsedJson(text: string): unknown {
  const quoted = (token: string): string =>
    LONG_INTEGER.test(token) && !Number.isSafeInteger(Number(token)) ? `"${token}"` : token;
  try {
    const value: unknown = JSON.parse(text);
    return /\d{16}/.test(text) ? JSON.parse(text.replaceAll(TOKEN, quoted)) : value;
  } catch {
    return undefined;
  }
}
