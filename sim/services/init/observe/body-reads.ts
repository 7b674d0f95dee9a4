/**
 * Shows which fields of a request's body a program reads. Every framework parses bodies with `JSON.parse`, so while this is on, that
 * returns a proxy for a text that ends with `MARK`.
 */
import { replaceMethod } from "../../nodejs/replacement.ts";

/** White space, so the text stays valid JSON. */
export const MARK = " \t \t";

/** What libraries ask of any object. */
const NO_FIELD =
  /^[_$@]|^(?:then|length|inspect|nodeType|prototype|(?:to|as)[A-Z]\w*|is(?:Joi|Immutable|Mongoose|Sequelize|Raw)\w*)$|\W/;

const reads = new Set<string>();

/** Of class-validator, which checks a copy of the body. */
export interface FieldError {
  readonly property?: string;
  readonly value?: unknown;
  readonly children?: readonly FieldError[];
}

export function noteMissing(errors: readonly FieldError[], prefix = ""): void {
  for (const { property, value, children = [] } of errors) {
    if (property !== undefined && value === undefined) reads.add(prefix + property);
    noteMissing(children, `${prefix}${property}.`);
  }
}

/** @param work gets the paths of the missing fields that were read, such as `user.email`, and may clear them */
export async function withBodyReads<T>(work: (reads: Set<string>) => Promise<T>): Promise<T> {
  function watched(value: unknown, prefix: string): unknown {
    if (Array.isArray(value)) return value.map((each) => watched(each, `${prefix}0.`));
    if (typeof value !== "object" || value === null) return value;
    const fields = Object.fromEntries(
      Object.entries(value).map(([name, each]) => [name, watched(each, `${prefix}${name}.`)]),
    );
    return new Proxy(fields, {
      get(target, name): unknown {
        if (typeof name === "string" && !(name in target) && !NO_FIELD.test(name)) reads.add(prefix + name);
        return Reflect.get(target, name);
      },
    });
  }
  const replacement = replaceMethod<typeof JSON.parse>(
    JSON,
    "parse",
    (parse) =>
      (text: unknown, reviver): unknown => {
        const value: unknown = parse(text as string, reviver);
        return String(text).endsWith(MARK) ? watched(value, "") : value;
      },
  );
  replacement.install();
  try {
    return await work(reads);
  } finally {
    replacement.remove();
  }
}
