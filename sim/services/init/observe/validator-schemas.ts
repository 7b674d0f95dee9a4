/**
 * Builds JSON Schemas for validation libraries that have no converter of their own, or whose converter drops
 * constraints.
 */
import { type Fields, fieldsOf, isObject, listOf, mapFields, textOf } from "../../workloads/openapi/json.ts";

type Rule = readonly [name: unknown, ...args: unknown[]];

const text = (keywords: Fields) => (): Fields => ({ type: "string", ...keywords });
const bounds = (side: "min" | "max", limit: unknown): Fields =>
  typeof limit === "number"
    ? { [`${side}imum`]: limit, [`${side}Length`]: limit, [`${side}Items`]: limit }
    : {};

/**
 * Maps type and rule names from Joi, Yup, Valibot, class-validator and Mongoose to JSON Schema keywords.
 * Names are in lower case, without `is` and `_`. A bound sets the number, string and array keywords at once,
 * and only the relevant one applies.
 */
const KEYWORDS: Readonly<Record<string, (first: unknown, second: unknown) => Fields>> = {
  string: text({}),
  "number double decimal128": () => ({ type: "number" }),
  "integer int int32 safeinteger bigint": () => ({ type: "integer" }),
  boolean: () => ({ type: "boolean" }),
  array: () => ({ type: "array" }),
  "object record map": () => ({ type: "object" }),
  null: () => ({ type: "null" }),
  "email rfcemail": text({ format: "email" }),
  "url uri": text({ format: "uri" }),
  "uuid guid": text({ format: "uuid" }),
  "date datetime datestring iso8601 isotimestamp": text({ format: "date-time" }),
  isodate: text({ format: "date" }),
  "ip ipv4": text({ format: "ipv4" }),
  "hostname domain fqdn": text({ format: "hostname" }),
  "objectid mongoid": text({ pattern: "^[0-9a-f]{24}$" }),
  "hex hexadecimal": text({ pattern: "^[0-9a-f]+$" }),
  hexcolor: text({ pattern: "^#[0-9a-f]{6}$" }),
  "numberstring decimal digits": text({ pattern: "^[1-9][0-9]{0,2}$" }),
  uppercase: text({ pattern: "^[A-Z]+$" }),
  "pattern regex regexp matches": (pattern) => ({
    type: "string",
    pattern: (Object(pattern) as RegExp).source ?? pattern,
  }),
  "min minlength minvalue arrayminsize": (limit) => bounds("min", limit),
  "max maxlength maxvalue arraymaxsize": (limit) => bounds("max", limit),
  length: (min, max) => ({ ...bounds("min", min), ...bounds("max", max) }),
  "greater more gtvalue": (limit) => ({ exclusiveMinimum: limit }),
  "less ltvalue": (limit) => ({ exclusiveMaximum: limit }),
  positive: () => ({ exclusiveMinimum: 0 }),
  negative: () => ({ exclusiveMaximum: 0 }),
  "multiple multipleof divisibleby": (step) => ({ multipleOf: step }),
  "unique arrayunique": () => ({ uniqueItems: true }),
  "literal equals": (value) => ({ const: value }),
  // Skip the reverse (number to name) entries of a numeric TypeScript enum.
  "enum in picklist": (values) => ({
    enum: Object.values(Object(values) as Fields).filter(
      (each) => typeof fieldsOf(values)[String(each)] !== "number",
    ),
  }),
};

function keywordsOf(rules: readonly Rule[]): Fields {
  const all = rules.map(([name, first, second]) => {
    const plain = textOf(name)
      .replace(/^is(?=[A-Z])/, "")
      .replaceAll("_", "")
      .toLowerCase();
    return Object.entries(KEYWORDS).find(([names]) => names.split(" ").includes(plain))?.[1](first, second);
  });
  return Object.assign({}, ...all) as Fields;
}

function objectOf(
  fields: unknown,
  convert: (field: Fields) => Fields,
  isRequired: (field: Fields) => boolean,
): Fields {
  const required = Object.keys(fieldsOf(fields)).filter((name) =>
    isRequired(fieldsOf(fieldsOf(fields)[name])),
  );
  return { type: "object", properties: mapFields(fields, (each) => convert(fieldsOf(each))), required };
}

/** The maximum nesting depth of lazy (recursive) schemas. */
const RECURSIONS_MAX = 2;

/** Converts the result of a Joi schema's `describe()` to a JSON Schema. */
export function ofJoi(described: unknown): Fields {
  const { type, flags, allow, rules, keys, items, ordered, matches, dependencies } = fieldsOf(described);
  const { only, presence } = fieldsOf(flags);
  const values = listOf(allow).filter((each) => !isObject(each));
  if (presence === "forbidden") return { readOnly: true };
  if (only === true && values.length > 0) return { enum: values };
  const own = listOf(rules).map((rule): Rule => {
    const { limit, base, regex, sign } = fieldsOf(fieldsOf(rule)["args"]);
    const source = typeof regex === "string" ? regex.slice(1, regex.lastIndexOf("/")) : undefined;
    return [sign ?? fieldsOf(rule)["name"], limit ?? base ?? source, limit];
  });
  const needed = listOf(dependencies)
    .map(fieldsOf)
    .filter(({ rel }) => rel === "or" || rel === "xor");
  const firstPeers = new Set(needed.map(({ peers }) => fieldsOf(keys)[textOf(listOf(peers)[0])]));
  const isRequired = (key: Fields) =>
    fieldsOf(key["flags"])["presence"] === "required" || firstPeers.has(key);
  return {
    ...keywordsOf([[type], ...own]),
    ...(keys !== undefined && objectOf(keys, ofJoi, isRequired)),
    items: { anyOf: listOf(items).map(ofJoi) },
    prefixItems: ordered && listOf(ordered).map(ofJoi),
    anyOf: listOf(matches)
      .flatMap((each) => fieldsOf(each)["schema"] ?? fieldsOf(each)["then"] ?? [])
      .map(ofJoi),
  };
}

/** Converts the result of a Yup schema's `describe()` to a JSON Schema. */
export function ofYup(described: unknown): Fields {
  const { type, oneOf, tests, fields, innerType } = fieldsOf(described);
  const values = listOf(oneOf).filter((each) => !isObject(each));
  if (values.length > 0) return { enum: values };
  const own = listOf(tests).flatMap((test): Rule[] => {
    const params = Object.entries(fieldsOf(fieldsOf(test)["params"]));
    return [...params.map(([name, value]): Rule => [name, value, value]), [fieldsOf(test)["name"]]].filter(
      ([name]) => name !== "matches",
    ) as Rule[];
  });
  // Yup implements formats as complex patterns that generate unreadable values, so drop the pattern if there
  // is a format.
  const { pattern, ...keywords } = keywordsOf([[type === "tuple" ? "array" : type], ...own]);
  const isRequired = (field: Fields): boolean =>
    field["optional"] === false ||
    listOf(field["tests"]).some((test) => fieldsOf(test)["name"] === "required") ||
    Object.values(fieldsOf(field["fields"])).map(fieldsOf).some(isRequired);
  return {
    ...keywords,
    ...(keywords["format"] === undefined && { pattern }),
    ...(fields !== undefined && objectOf(fields, ofYup, isRequired)),
    items: Array.isArray(innerType) ? innerType.map(ofYup) : innerType && ofYup(innerType),
  };
}

export function ofValibot(schema: unknown, depth = 0): Fields {
  const { type, pipe, wrapped, getter, entries, item, items, options, literal } = fieldsOf(schema);
  const of = (each: unknown): Fields => ofValibot(each, depth);
  if (Array.isArray(pipe)) {
    // Rules after a transformation apply to its output rather than to the request, so stop there.
    const end = pipe
      .map(fieldsOf)
      .findIndex((each) => each["kind"] === "transformation" && !/^trim|_case$/.test(textOf(each["type"])));
    const [first, ...actions] = pipe.slice(0, end < 0 ? undefined : end).map(fieldsOf);
    const rules = actions.map(({ type: name, requirement }): Rule => [name, requirement, requirement]);
    return { ...of(first), ...keywordsOf(rules) };
  }
  if (wrapped !== undefined) return of(wrapped);
  if (typeof getter === "function")
    return depth < RECURSIONS_MAX ? ofValibot((getter as () => unknown)(), depth + 1) : {};
  if (entries !== undefined)
    return objectOf(entries, of, (each) => !/^(?:(?:exact_)?optional|nullish)$/.test(textOf(each["type"])));
  if (items !== undefined) return { type: "array", prefixItems: listOf(items).map(of) };
  if (type === "intersect") return { allOf: listOf(options).map(of) };
  if (type === "union" || type === "variant") return { anyOf: listOf(options).map(of) };
  return { ...keywordsOf([[type, options ?? literal]]), items: item && of(item) };
}

/** Converts a Mongoose schema to a JSON Schema. With `isUpdate`, no field is required. */
export function ofMongoose(schema: unknown, isUpdate: boolean, outer: readonly unknown[] = []): Fields {
  const { paths, options, $timestamps } = fieldsOf(schema);
  const automatic = new Set([
    "_id",
    fieldsOf(options)["versionKey"],
    ...Object.values(fieldsOf($timestamps)),
  ]);
  function ofPath({
    instance,
    validators,
    schema: inner,
    caster,
    embeddedSchemaType = caster,
  }: Fields): Fields {
    const rules = listOf(validators)
      .map(fieldsOf)
      .map((each): Rule => [each["type"], each["enumValues"] ?? each[textOf(each["type"])]]);
    let nested: Fields | undefined;
    if (inner !== undefined)
      nested = outer.includes(inner) ? { type: "object" } : ofMongoose(inner, false, [...outer, inner]);
    if (instance !== "Array") return nested ?? keywordsOf([[instance], ...rules]);
    return { type: "array", items: nested ?? ofPath(fieldsOf(embeddedSchemaType)) };
  }
  const parts = Object.entries(fieldsOf(paths))
    .filter(([path]) => !automatic.has(path) && !path.includes("$*"))
    .map(([path, field]) => {
      const { isRequired, defaultValue } = fieldsOf(field);
      const isNeeded = !isUpdate && isRequired === true && defaultValue === undefined;
      return path
        .split(".")
        .reduceRight(
          (inner: Fields, name) => ({ properties: { [name]: inner }, required: isNeeded ? [name] : [] }),
          ofPath(fieldsOf(field)),
        );
    });
  return { type: "object", allOf: parts };
}

/** The metadata that class-validator and class-transformer hold about a class. */
export interface Decorators {
  /** Returns the class's validation rules, each with `name`, `propertyName`, `constraints` and `each`. */
  of(target: unknown): readonly Fields[];
  /**
   * Returns a property's class, from `@Type` or TypeScript's metadata, and whether the property is declared
   * as an array.
   */
  typeOf(target: unknown, property: string): { readonly type: unknown; readonly isList: boolean };
}

export function ofClass(target: unknown, decorators: Decorators, around: readonly unknown[] = []): Fields {
  const all = around.includes(target) ? [] : decorators.of(target);
  const parts = [...new Set(all.map((each) => textOf(each["propertyName"])))].map((property) => {
    const own = all.filter((each) => each["propertyName"] === property);
    const has = (type: string): boolean => own.some((each) => each["type"] === type);
    const { type, isList } = decorators.typeOf(target, property);
    const rulesOf = (isEach: boolean): Rule[] =>
      own
        .filter(({ each }) => (each === true) === isEach)
        .map(({ name, constraints }) => [name, ...listOf(constraints)]);
    const base = has("nestedValidation")
      ? ofClass(type, decorators, [...around, target])
      : // Ignore the types `Object` and `Array`. TypeScript's metadata says `Object` for any type that it cannot name.
        keywordsOf([[(type as { name?: string } | undefined)?.name?.replace(/^(?:Object|Array)$/, "")]]);
    const outer = keywordsOf(rulesOf(false));
    const schema =
      isList || outer["type"] === "array" || rulesOf(true).length > 0
        ? { ...outer, type: "array", items: { ...base, ...keywordsOf(rulesOf(true)) } }
        : { ...base, ...outer };
    return { properties: { [property]: schema }, required: has("conditionalValidation") ? [] : [property] };
  });
  return { type: "object", allOf: parts };
}

/** Copies a JSON Schema with its `$ref`s resolved. `find` looks up another schema by its id. */
export function ofJsonSchema(root: unknown, find: (id: string) => unknown): unknown {
  const copies = new Map<unknown, object>();
  function copy(value: unknown, document: unknown): unknown {
    if (typeof value !== "object" || value === null) return value;
    if (Array.isArray(value)) return value.map((each) => copy(each, document));
    if (copies.has(value)) return copies.get(value);
    const result = {};
    copies.set(value, result);
    const { $ref } = value as Fields;
    Object.assign(
      result,
      mapFields(value, (each) => copy(each, document)),
    );
    if (typeof $ref !== "string") return result;
    const [id = "", pointer = ""] = $ref.split("#");
    const other = id === "" ? document : find(id);
    const target = pointer
      .split("/")
      .slice(1)
      .reduce((at, name) => fieldsOf(at)[name], other);
    return Object.assign(result, { allOf: [copy(target, other)] });
  }
  return copy(root, root);
}
