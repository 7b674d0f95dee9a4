/**
 * Parses Zod and Ajv errors in a response to learn each field's required shape. For a bundled validator, this
 * is the only clue.
 */
import { type Fields, fieldsOf, isObject, jsonOf, listOf, textOf } from "../../workloads/openapi/json.ts";
import { type Shape, TEXT_LENGTH } from "../../workloads/route-table.ts";

export interface Demand {
  readonly path: readonly string[];
  /** The shape that the field must have, or undefined if the field must be removed. */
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
const OWN_FORMATS: readonly (readonly [RegExp, Shape])[] = [
  [/mail/i, "email"],
  [/^uri/i, "url"],
  [/object.?id|mongo/i, "0123456789abcdef01234567"],
  [/amount|price|money|decimal/i, "10.00"],
];
const LENGTH_MAX = 500;

/** Extracts the required type of each rejected field from the body of an error response. */
export function demandsIn(text: string): Demand[] {
  const all = [jsonOf(text)];
  const demands: Demand[] = [];
  for (const value of all) {
    // An error's message may itself be a JSON array of validation issues.
    if (typeof value === "string" && /^\s*\[/.test(value)) all.push(...listOf(jsonOf(value)));
    else if (isObject(value) && Array.isArray(value["path"]) && "code" in value)
      demands.push(...demandsOf(value));
    else if (isObject(value) && "keyword" in value && isObject(value["params"])) {
      // The ajv-errors plugin nests the original errors in `params`.
      if (value["keyword"] === "errorMessage") all.push(value["params"]);
      else demands.push(...demandsOfAjv(value));
    } else if (typeof value === "object" && value !== null) all.push(...(Object.values(value) as unknown[]));
  }
  return demands;
}

const demandFor = (path: readonly string[], shape: Shape | undefined): Demand[] =>
  shape === undefined || path.length === 0 ? [] : [{ path, shape }];

function demandsOf(issue: Fields): Demand[] {
  const path = listOf(issue["path"]).map((name) => (typeof name === "number" ? "0" : String(name)));
  if (issue["code"] === "unrecognized_keys")
    return listOf(issue["keys"]).map((key) => ({ path: [...path, String(key)], shape: undefined }));
  return demandFor(path, shapeFor(issue));
}

/**
 * Ajv 6 uses `dataPath`, in pointer or JavaScript syntax. Missing fields are skipped, as their shape is
 * guessed from the name.
 */
function demandsOfAjv({ keyword, instancePath, dataPath, params }: Fields): Demand[] {
  const path = (textOf(instancePath ?? dataPath).match(/[\w$-]+/g) ?? []).map((name) =>
    name.replace(/^\d+$/, "0"),
  );
  const { type, format, allowedValues, additionalProperty, limit, comparison } = fieldsOf(params);
  if (keyword === "additionalProperties")
    return [{ path: [...path, String(additionalProperty)], shape: undefined }];
  const bound = /^(?:exclusive)?(min|max)(imum|Length)$/i.exec(textOf(keyword));
  if (keyword === "format") return demandFor(path, formatShape(textOf(format)));
  const issue =
    bound === null
      ? { code: "invalid_type", values: allowedValues, expected: String(type).split(",")[0] }
      : {
          code: bound[1]?.toLowerCase() === "min" ? "too_small" : "too_big",
          origin: bound[2] === "Length" ? "string" : "number",
          minimum: limit,
          maximum: limit,
          inclusive: comparison !== ">" && comparison !== "<",
        };
  return demandFor(path, shapeFor(issue));
}

/** Returns the shape for a standard string format, or guesses it from the name of a custom format. */
const formatShape = (format: string): Shape | undefined =>
  FORMATS[format.replace("-", "")] ?? OWN_FORMATS.find(([test]) => test.test(format))?.[1];

/** Returns the shape that a Zod issue asks for. Zod 3 and Zod 4 name the same properties differently. */
function shapeFor(issue: Fields): Shape | undefined {
  const { code, expected, values, options, format, validation } = issue;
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
  const { origin, type, minimum, maximum, inclusive } = issue;
  const [bound, step] = code === "too_small" ? [Number(minimum), 1] : [Number(maximum), -1];
  if (/^(?:number|int)$/.test(textOf(origin ?? type))) return inclusive === false ? bound + step : bound;
  if ((origin ?? type) !== "string" || bound > LENGTH_MAX) return undefined;
  return code === "too_small" && bound <= TEXT_LENGTH ? "text" : "a".repeat(bound);
}
