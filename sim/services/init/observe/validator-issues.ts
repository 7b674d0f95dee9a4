/** Reads the issues of Zod and of validators like it as data: each names a field and what it has to be. */
import { type Fields, isObject, jsonOf, listOf, textOf } from "../../workloads/openapi/json.ts";
import { type Shape, TEXT_LENGTH } from "../../workloads/route-table.ts";

export interface Demand {
  readonly path: readonly string[];
  /** Undefined removes the field. */
  readonly shape: Shape | undefined;
}

const TYPES: Readonly<Record<string, Shape>> = {
  string: "string",
  number: "integer",
  int: "integer",
  integer: "integer",
  boolean: "boolean",
  array: ["string"],
  object: {},
  record: {},
  date: "date-time",
};
const FORMATS: Readonly<Record<string, Shape>> = {
  email: "email",
  url: "url",
  uuid: "uuid",
  guid: "uuid",
  date: "date",
  datetime: "date-time",
};
const LENGTH_MAX = 500;

/** @param text the body of an answer */
export function demandsIn(text: string): Demand[] {
  const all = [jsonOf(text)];
  const demands: Demand[] = [];
  for (const value of all) {
    // The message of an error may be its issues as JSON.
    if (typeof value === "string" && /^\s*\[/.test(value)) all.push(...listOf(jsonOf(value)));
    else if (isObject(value) && Array.isArray(value["path"]) && "code" in value)
      demands.push(...demandsOf(value));
    else if (typeof value === "object" && value !== null) all.push(...(Object.values(value) as unknown[]));
  }
  return demands;
}

function demandsOf(issue: Fields): Demand[] {
  const path = listOf(issue["path"]).map((name) => (typeof name === "number" ? "0" : String(name)));
  if (issue["code"] === "unrecognized_keys")
    return listOf(issue["keys"]).map((key) => ({ path: [...path, String(key)], shape: undefined }));
  const shape = shapeFor(issue);
  return shape === undefined || path.length === 0 ? [] : [{ path, shape }];
}

/** Zod 3 and 4 have other names for the same. */
function shapeFor({
  code,
  expected,
  values,
  options,
  format,
  validation,
  origin,
  type,
  minimum,
  maximum,
  inclusive,
}: Fields): Shape | undefined {
  const choices = listOf(values ?? options);
  if (choices.length > 0) return typeof choices[0] === "string" ? choices.join("|") : (choices[0] as Shape);
  if (code === "invalid_literal") return expected as Shape;
  if (code === "invalid_type")
    return (
      TYPES[textOf(expected)] ??
      textOf(expected)
        .match(/(?<=')[^' |]+(?=')/g)
        ?.join("|")
    );
  if (code !== "too_small" && code !== "too_big") return FORMATS[textOf(format ?? validation)];
  const [bound, step] = code === "too_small" ? [Number(minimum), 1] : [Number(maximum), -1];
  if (/^(?:number|int)$/.test(textOf(origin ?? type))) return inclusive === false ? bound + step : bound;
  if ((origin ?? type) !== "string" || bound > LENGTH_MAX) return undefined;
  return code === "too_small" && bound <= TEXT_LENGTH ? "text" : "a".repeat(bound);
}
