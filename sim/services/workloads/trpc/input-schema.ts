/** Derives a JSON schema from a tRPC procedure's input validator. */
import { z } from "zod";
import { type Fields, fieldsOf, listOf, mapFields } from "../openapi/json.ts";
import { resolveReferences } from "../openapi/references.ts";

/** An internal schema keyword that names the type, such as `Date`, that superjson must restore. */
export const NATIVE_TYPE = "x-native-type";

const DATE = { type: "string", format: "date-time", [NATIVE_TYPE]: "Date" };
const BIGINT = { type: "integer", [NATIVE_TYPE]: "bigint" };

/**
 * Supports Zod 3, Zod 4 and validators that implement Standard JSON Schema. Returns undefined for any other
 * validator.
 */
export function inputSchema(parser: unknown): Fields | undefined {
  const { _zod, _def, "~standard": standard } = Object(parser) as Fields;
  try {
    if (_zod !== undefined) return resolved(ofZod4(parser as z.ZodType));
    if (fieldsOf(_def)["typeName"] !== undefined) return ofZod3(parser as Zod3, []);
    const { jsonSchema } = fieldsOf(standard) as { jsonSchema?: { input(options: object): object } };
    return jsonSchema && resolved(jsonSchema.input({ target: "draft-2020-12" }));
  } catch {
    // The validator contains something that JSON Schema cannot express.
    return undefined;
  }
}

function resolved(given: object): Fields {
  const schema = { ...(JSON.parse(JSON.stringify(given)) as object), $id: "input.json" };
  const files = { root: "file:///router", read: () => undefined };
  return fieldsOf(resolveReferences({ openapi: "3.1.0", schema }, files, "the input").document["schema"]);
}

function ofZod4(parser: z.ZodType): object {
  return z.toJSONSchema(parser, {
    io: "input",
    unrepresentable: "any",
    override({ zodSchema, jsonSchema }) {
      const { type } = zodSchema._zod.def;
      Object.assign(jsonSchema, type === "date" ? DATE : type === "bigint" ? BIGINT : {});
    },
  });
}

interface Zod3 {
  readonly _def: Fields;
  readonly shape?: Readonly<Record<string, Zod3>>;
  /** The inner schema of a `z.lazy()`. */
  readonly schema?: Zod3;
}

const FORMATS: Fields = { email: "email", url: "uri", uuid: "uuid", datetime: "date-time", date: "date" };
const PATTERNS: Fields = {
  cuid: "^c[a-z0-9]{24}$",
  cuid2: "^[a-z][a-z0-9]{23}$",
  ulid: "^0[0-9A-HJKMNP-TV-Z]{25}$",
  nanoid: "^[a-z0-9]{21}$",
};
/** The fields in which Zod's wrapper types, such as optional or pipeline, hold their inner schema. */
const INNER = ["innerType", "schema", "in", "type"];
/** The maximum nesting depth of `z.lazy()` schemas. */
const RECURSIONS_MAX = 2;

/**
 * Converts a Zod 3 schema, since Zod 3 has no built-in converter. `outer` holds the enclosing lazy schemas.
 */
function ofZod3(parser: Zod3, outer: readonly Zod3[]): Fields {
  const { _def: def } = parser;
  const of = (each: unknown): Fields => ofZod3(each as Zod3, outer);
  const checks = listOf(def["checks"]).map(fieldsOf);
  switch (def["typeName"]) {
    case "ZodString":
      return Object.assign({ type: "string" }, ...checks.map(textKeywords)) as Fields;
    case "ZodNumber":
      return Object.assign({ type: "number" }, ...checks.map(numberKeywords)) as Fields;
    case "ZodBoolean":
      return { type: "boolean" };
    case "ZodDate":
      return DATE;
    case "ZodBigInt":
      return BIGINT;
    case "ZodNull":
    case "ZodVoid":
    case "ZodUndefined":
      return { type: "null" };
    case "ZodLiteral":
      return { const: def["value"] };
    case "ZodEnum":
      return { enum: [...listOf(def["values"])] };
    case "ZodNativeEnum": {
      // Skip the reverse mappings that a numeric TypeScript enum has from numbers to names.
      const values = fieldsOf(def["values"]);
      return { enum: Object.values(values).filter((each) => typeof values[String(each)] !== "number") };
    }
    case "ZodArray": {
      const [exact, min = exact, max = exact] = ["exactLength", "minLength", "maxLength"].map(
        (name) => fieldsOf(def[name])["value"],
      );
      return { type: "array", items: of(def["type"]), minItems: min, maxItems: max };
    }
    case "ZodTuple":
      return { type: "array", prefixItems: listOf(def["items"]).map(of) };
    case "ZodObject": {
      const shape = parser.shape ?? {};
      const required = Object.keys(shape).filter((name) => !isOptional(shape[name]));
      return { type: "object", properties: mapFields(shape, of), required };
    }
    case "ZodRecord":
      return { type: "object" };
    case "ZodUnion":
    case "ZodDiscriminatedUnion":
      return { anyOf: [...(def["options"] as Zod3[]).values()].map(of) };
    case "ZodIntersection":
      return { allOf: [of(def["left"]), of(def["right"])] };
    case "ZodLazy":
      return outer.length < RECURSIONS_MAX ? ofZod3(parser.schema as Zod3, [...outer, parser]) : {};
    default: {
      const inner = innerOf(parser);
      return inner === undefined ? {} : of(inner);
    }
  }
}

const innerOf = ({ _def: def }: Zod3): Zod3 | undefined =>
  INNER.map((name) => def[name] as Zod3 | undefined).find((each) => each?._def !== undefined);

/** Avoids Zod's own `isOptional()`, which would run the program's refinement functions. */
function isOptional(parser: Zod3 | undefined): boolean {
  const type = String(parser?._def["typeName"]);
  if (/^Zod(?:Optional|Default|Catch|Any|Unknown|Undefined|Void)$/.test(type)) return true;
  return parser !== undefined && type !== "ZodArray" && isOptional(innerOf(parser));
}

function textKeywords({ kind, value, regex }: Fields): Fields {
  const name = String(kind);
  if (name in FORMATS) return { format: FORMATS[name] };
  if (name in PATTERNS) return { pattern: PATTERNS[name] };
  if (kind === "regex") return { pattern: (regex as RegExp).source };
  if (kind === "length") return { minLength: value, maxLength: value };
  return kind === "min" || kind === "max" ? { [`${kind}Length`]: value } : {};
}

function numberKeywords({ kind, value, inclusive }: Fields): Fields {
  if (kind === "int") return { type: "integer" };
  if (kind === "min") return { [inclusive === true ? "minimum" : "exclusiveMinimum"]: value };
  if (kind === "max") return { [inclusive === true ? "maximum" : "exclusiveMaximum"]: value };
  return kind === "multipleOf" ? { multipleOf: value } : {};
}
