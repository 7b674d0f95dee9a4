/** Builds request bodies that share only some values, such as two articles with the same new tag. */
import { REFERENCE } from "./ids.ts";
import { fieldsOf, isObject, leavesOf, mapFields } from "./json.ts";

/**
 * Fields that often must be unique, so that a second request with the same value would be rejected before
 * doing anything.
 */
const IDENTIFYING = /^(?:title|name|slug|user_?name|e-?mail|login|handle|code|sku|key|url|subject)$/i;
/** Free-text fields, which services do not look up and which therefore cannot cause a conflict. */
const FREE_TEXT = /pass|body|text|content|description|comment|message|note|bio|summary|first|last/i;

/**
 * Returns `first` with the names and ids of `second`. Undefined if there are none, or no shared string is
 * left to conflict.
 */
export function withOtherNames(first: unknown, second: unknown): unknown {
  const fields = Object.entries(fieldsOf(first));
  const [envelope, inner] = fields[0] ?? [""];
  if (fields.length === 1 && isObject(inner)) {
    const changed = withOtherNames(inner, fieldsOf(second)[envelope]);
    return changed && { [envelope]: changed };
  }
  const isOwn = (name: string): boolean => IDENTIFYING.test(name) && name in fieldsOf(second);
  const isShared = ([name, field]: readonly [string, unknown]): boolean =>
    !isOwn(name) &&
    !FREE_TEXT.test(name) &&
    !REFERENCE.test(name) &&
    leavesOf(field).some(([, value]) => typeof value === "string");
  if (!fields.some(([name]) => isOwn(name)) || !fields.some(isShared)) return undefined;
  return mapFields(first, (field, name) => (isOwn(name) ? fieldsOf(second)[name] : field));
}
