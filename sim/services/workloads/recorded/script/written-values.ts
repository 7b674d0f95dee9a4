/**
 * Restores values as their author wrote them, since YAML reads `01234` as 1234, `1.10` as 1.1 and `0x10`
 * as 16.
 */
import { fieldsOf, isObject, listOf, LONG_INTEGER, mapFields, textOf } from "../../openapi/json.ts";

/**
 * Matches JSON numbers, and `.5`. A leading zero or plus sign indicates a postcode or a phone number instead.
 */
const NUMBER = /^-?(?:(?:0|[1-9]\d*)(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?$/i;

type Restore = (value: unknown, texts: unknown) => unknown;

const inItems = (items: readonly unknown[], texts: unknown, restore: Restore): unknown[] =>
  items.map((item, at) => restore(item, listOf(texts)[at]));

const inJson: Restore = (value, texts) => {
  if (Array.isArray(value)) return inItems(value, texts, inJson);
  if (isObject(value)) return mapFields(value, (field, name) => inJson(field, fieldsOf(texts)[name]));
  if (typeof value !== "number") return value;
  const text = textOf(texts);
  const isExact = LONG_INTEGER.test(text) ? Number.isSafeInteger(value) : Number.isFinite(value);
  return NUMBER.test(text) && isExact ? value : text;
};

/**
 * Restores a query or form field, which is sent as text. An array repeats the name, and an object is sent as
 * JSON.
 */
const inField: Restore = (value, texts) => {
  if (Array.isArray(value)) return inItems(value, texts, inField);
  if (isObject(value)) return inJson(value, texts);
  return JSON.stringify(value) === texts ? value : textOf(texts);
};

const inFields = (fields: unknown, texts: unknown, restore: Restore): unknown =>
  isObject(fields) ? mapFields(fields, (field, name) => restore(field, fieldsOf(texts)[name])) : fields;

const inHeader: Restore = (value, texts) => {
  if (typeof value === "number") return inField(value, texts);
  return typeof texts === "string" ? texts : value;
};

const inEntry: Restore = (entry, texts) =>
  !isObject(entry)
    ? entry
    : mapFields(entry, (value, name) => {
        const own = fieldsOf(texts)[name];
        if (name === "json" || name === "answer") return inJson(value, own);
        if (name === "query" || name === "form" || name === "multipart") return inFields(value, own, inField);
        if (name === "headers") return inFields(value, own, inHeader);
        return name === "text" ? own : value;
      });

/**
 * @param file a request file, parsed as normal YAML
 * @param texts the same file, parsed with every scalar as a string
 */
export const asWritten = (file: unknown, texts: unknown): unknown =>
  inFields(file, texts, (list, own) => (Array.isArray(list) ? inItems(list, own, inEntry) : list));
