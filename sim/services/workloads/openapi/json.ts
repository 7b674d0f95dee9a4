/** Reads JSON of unknown shape: descriptions have mistakes, and services may answer anything. */

export type Fields = Readonly<Record<string, unknown>>;
export type Id = string | number;

export const isObject = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value);
export const fieldsOf = (value: unknown): Fields => (isObject(value) ? value : {});
export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
export const textOf = (value: unknown): string => (typeof value === "string" ? value : "");
export const isId = (value: unknown): value is Id => typeof value === "number" || textOf(value) !== "";

export function mapFields<T>(value: unknown, change: (field: unknown, name: string) => T): Record<string, T> {
  return Object.fromEntries(
    Object.entries(fieldsOf(value)).map(([name, field]) => [name, change(field, name)]),
  );
}

/** All texts and numbers with the names of their fields, the outermost first. */
export function leavesOf(value: unknown): (readonly [name: string, value: Id])[] {
  const all: (readonly [string, unknown])[] = [["", value]];
  for (const [name, each] of all) {
    for (const item of listOf(each)) all.push([name, item]);
    for (const entry of Object.entries(fieldsOf(each))) all.push(entry);
  }
  return all.filter((entry): entry is [string, Id] => isId(entry[1]));
}

/** The same for `user_id`, `userId` and `UserID`. */
export const plainName = (name: string): string => name.toLowerCase().replaceAll(/[^\p{L}\d]/gu, "");

/** The same for the singular and the plural of most English nouns. */
export const stemOf = (noun: string): string => plainName(noun).replace(/(?<=.)(?:ies?|y|s*e?s?)$/, "");
