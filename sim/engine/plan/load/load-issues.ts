import type { z } from "zod";
import { alternatives, didYouMean } from "../../text/suggest.ts";
import { type ContentProblem, type Path, shown } from "./load-problem.ts";

/** An error message lists at most this many valid names, so that it does not fill the screen. */
const NAMES_LISTED_MAX = 100;

/**
 * Converts the issues of a schema to problems that people understand: what was expected, what was found, and
 * what the author most likely meant.
 */
export function findingsOf(schema: z.ZodType, value: unknown, issues: readonly Issue[]): ContentProblem[] {
  return issues.flatMap((issue) => findings(schema, value, issue, issue.path as Path));
}

type Issue = z.core.$ZodIssue;

function findings(schema: z.ZodType, root: unknown, issue: Issue, path: Path): ContentProblem[] {
  if (issue.code === "unrecognized_keys") {
    const known = keysAt(schema, root, path);
    return issue.keys.map((key) => unknownKey(path, key, known, valueAt(root, path)));
  }
  if (issue.code === "invalid_union" && issue.errors.length > 0) {
    const meant = likeliestBranch(issue);
    if (meant !== null) {
      return meant.flatMap((inner) => findings(schema, root, inner, [...path, ...(inner.path as Path)]));
    }
  }
  const expected = expectation(issue);
  if (issue.code === "invalid_key") {
    return [{ path, at: "key", message: `expected ${expected}, got ${shown(String(path.at(-1)))}` }];
  }
  const value = valueAt(root, path);
  // A refinement rejects what a mapping contains, so "got a mapping" would mislead. Quantities have `params`.
  const isRefined = issue.code === "custom" && issue.params === undefined && shown(value) === "a mapping";
  const got = isRefined ? "" : `, got ${shown(value)}${meantBy(issue, value)}`;
  const message = value === undefined ? `missing: expected ${expected}` : `expected ${expected}${got}`;
  return [{ path, at: "value", message }];
}

function unknownKey(path: Path, key: string, known: readonly string[], owner: unknown): ContentProblem {
  const free = known.filter((name) => !Object.hasOwn(owner as object, name));
  const rest = free.length === 0 ? "no other key" : alternatives(free);
  return {
    path: [...path, key],
    at: "key",
    message: `unknown key: expected ${rest}${didYouMean(key, free)}`,
  };
}

/** The alternative of a union that the author most likely meant, or null if that is not clear. */
function likeliestBranch({ errors, message }: z.core.$ZodIssueInvalidUnion): Issue[] | null {
  // Prefer an alternative whose outer shape matches the value, so that all of its errors are in nested
  // fields.
  const inside = errors.find((branch) => branch.every((inner) => inner.path.length > 0));
  if (inside !== undefined) return inside;
  if (message !== "Invalid input") return null;
  const isOfType = (branch: Issue[]): boolean =>
    branch.every((inner) => inner.code !== "invalid_type" || inner.path.length > 0);
  return errors.find(isOfType) ?? errors[0] ?? null;
}

/** What the schema expects, as a phrase after the word "expected". */
function expectation(issue: Issue): string {
  if (issue.code === "invalid_type") return TYPE_NAMES[issue.expected] ?? issue.expected;
  if (issue.code === "invalid_value") {
    const names = issue.values.map(String);
    return names.length > NAMES_LISTED_MAX ? `one of the ${names.length} names` : alternatives(names);
  }
  if (issue.code === "invalid_union" && tagsOf(issue).length > 0) return alternatives(tagsOf(issue));
  if (issue.code === "invalid_key") {
    const [inner] = issue.issues;
    return inner?.code === "invalid_format" ? inner.message : "a shorter name";
  }
  if (issue.code === "too_small") {
    return bound(issue.origin, issue.inclusive === false ? "more than" : "at least", issue.minimum);
  }
  if (issue.code === "too_big") {
    return bound(issue.origin, issue.inclusive === false ? "less than" : "at most", issue.maximum);
  }
  return issue.message.replace(/^expected /, "");
}

/** The possible tags of a tagged union, if the issue is an unknown tag. */
function tagsOf(issue: z.core.$ZodIssueInvalidUnion): string[] {
  return "options" in issue ? (issue.options ?? []).map(String) : [];
}

const TYPE_NAMES: Readonly<Record<string, string>> = {
  string: "text",
  number: "a number",
  int: "a whole number",
  boolean: "true or false",
  array: "a list",
  object: "a mapping",
  record: "a mapping",
};

function bound(origin: string, relation: string, limit: number | bigint): string {
  const unit = { string: "character", array: "item" }[origin];
  if (unit === undefined) return `${relation} ${limit}`;
  return `${relation} ${limit} ${unit}${limit === 1 ? "" : "s"}`;
}

function meantBy(issue: Issue, value: unknown): string {
  if (issue.code === "custom") {
    const suggestion: unknown = issue.params?.["suggestion"];
    return typeof suggestion === "string" ? `; did you mean "${suggestion}"?` : "";
  }
  if (typeof value !== "string") return "";
  if (issue.code === "invalid_value" && issue.values.map(String).includes(value)) {
    return ": write it without quotes";
  }
  if (issue.code === "invalid_value") return didYouMean(value, issue.values.map(String));
  if (issue.code === "invalid_union") return didYouMean(value, tagsOf(issue));
  return "";
}

export function valueAt(root: unknown, path: Path): unknown {
  let value = root;
  for (const part of path) {
    if (typeof value !== "object" || value === null || !Object.hasOwn(value, part)) return undefined;
    value = (value as Record<string | number, unknown>)[part];
  }
  return value;
}

/** The names that the schema allows in a mapping at `path`. Empty if the schema does not list them. */
export function keysAt(schema: z.ZodType, root: unknown, path: Path): string[] {
  let inner: z.core.$ZodType | undefined = schema;
  for (let depth = 0; inner !== undefined; depth++) {
    const def = definition(unwrap(inner, valueAt(root, path.slice(0, depth))));
    if (depth === path.length) return def.type === "object" ? Object.keys(def.shape) : [];
    inner = partOf(def, path[depth]);
  }
  return [];
}

type Definition = z.core.$ZodTypes["_zod"]["def"];

function definition(schema: z.core.$ZodType): Definition {
  return (schema as z.core.$ZodTypes)._zod.def;
}

function partOf(def: Definition, part: string | number | undefined): z.core.$ZodType | undefined {
  if (def.type === "object") return def.shape[String(part)];
  if (def.type === "array") return def.element;
  return def.type === "record" ? def.valueType : undefined;
}

/**
 * Removes wrappers such as `optional` and `default` from a schema. For a union, it picks the member that the
 * value most likely means.
 */
function unwrap(schema: z.core.$ZodType, value: unknown): z.core.$ZodType {
  const def = definition(schema);
  if (def.type === "optional" || def.type === "default" || def.type === "prefault") {
    return unwrap(def.innerType, value);
  }
  if (def.type === "pipe") return unwrap(def.in, value);
  if (def.type !== "union") return schema;
  const { discriminator: tag } = def as Partial<z.core.$ZodDiscriminatedUnionDef>;
  const member = def.options.find((option) => {
    const inner = definition(unwrap(option, value));
    if (tag === undefined) return inner.type === (Array.isArray(value) ? "array" : "object");
    const literal = inner.type === "object" ? inner.shape[tag] : undefined;
    return literal?._zod.values?.has(valueAt(value, [tag]) as z.core.util.Primitive) === true;
  });
  return member === undefined ? schema : unwrap(member, value);
}
