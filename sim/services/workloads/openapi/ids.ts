/**
 * Heuristics that find resource ids in responses and id fields in requests, for both random runs and the race
 * search.
 */
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { fieldsOf, type Id, isObject, listOf, plainName, stemOf, wordsOf } from "./json.ts";

/** Matches the names of id fields, such as `projectId`, `project_id` and `tagIds`. */
export const REFERENCE = /^(.+?)(?:[_-](?:uu?)?id|I[dD]|Uu?id)s?$/;

/**
 * Finds the resource's value for a parameter. For `noteSlug`, it tries the fields `noteSlug` and `slug`, then
 * any id-like field.
 */
export function findId(
  { kind, fields }: { readonly kind: string; readonly fields: ReadonlyMap<string, Id> },
  parameter: string,
): Id | undefined {
  const lastWord = wordsOf(parameter).at(-1) ?? "";
  const named = [parameter, lastWord, "id", "uuid", "uid", "objectId"]
    .map(plainName)
    .find((name) => fields.has(name));
  const name =
    named ?? [...fields.keys()].find((each) => each.endsWith("id") && stemOf(each.slice(0, -2)) === kind);
  return (
    fields.get(name ?? "slug") ??
    fields.get("key") ??
    fields.get("name") ??
    [...fields].find(([each]) => stemOf(each) === kind)?.[1]
  );
}

/** Extracts the items of a list response, even from an envelope such as `{ data: { items: [] } }`. */
export function itemsIn(body: unknown): readonly unknown[] {
  const inner = Object.values(fieldsOf(body));
  const list = [body, ...inner, ...inner.flatMap((each) => Object.values(fieldsOf(each)))].find((each) =>
    isObject(listOf(each)[0]),
  );
  return listOf(list ?? [body]);
}

export function lastSegment(location = ""): string | undefined {
  return tryOr(() => decodeURIComponent(/([^/?#]*)\/?(?:[?#]|$)/.exec(location)?.[1] ?? ""), undefined);
}

/** Converts an id to a string or a number, because the response that it came from may use the other type. */
export const idAs = (isText: boolean, id: unknown): unknown =>
  isText ? String(id) : /^\d{1,15}$/.test(String(id)) ? Number(id) : id;
