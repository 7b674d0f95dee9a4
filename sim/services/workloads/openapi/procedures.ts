/**
 * Converts GraphQL fields and tRPC procedures to routes. Each gets the method and path that a REST API would
 * use: `updateNote(id, input)` becomes `PATCH /note/{id}`. Id tracking and resource checks work on these
 * routes, and `Procedure.encode` builds the real request.
 */
import { says, suggestsSignIn } from "../request-names.ts";
import { idAs } from "./ids.ts";
import { type Fields, fieldsOf, isObject, listOf, stemOf, wordsOf } from "./json.ts";
import { type Input, type ProcedureCall, type Route, uniqueName } from "./routes.ts";

export interface Procedure extends Omit<ProcedureCall, "inputOf"> {
  /** The procedure's name, such as `addNote` or `notes.add`. */
  readonly name: string;
  readonly isWrite: boolean;
  /** The JSON schema of the input, or undefined if the procedure takes none. */
  readonly input: Fields | undefined;
  /** The resource type in the result. Undefined if there is none or it is unknown. */
  readonly returns?: { readonly type: string; readonly isList: boolean } | undefined;
}

type Verb = "create" | "update" | "delete";

const VERBS: readonly (readonly [RegExp, Verb])[] = [
  [/^(?:create|add|insert|new)$/, "create"],
  [/^(?:update|edit|patch|modify|rename)$/, "update"],
  [/^(?:delete|remove|destroy|clear|purge)$/, "delete"],
];
const FILLER =
  /^(?:get|find|fetch|read|show|view|load|list|all|one|many|my|a|an|unique|single|details?|info|infinite|paginated|router)$/;
const PREPOSITION = /^(?:by|to|from|for|of|in|into|on|with)$/;
const TYPE_SUFFIX = /(?<=.)(?:Dto|DTO|Type|Entity|Model|Object|Node|Response|Output|Gql)$/;

/** The meaning that is inferred from a procedure's name and result type. */
interface Meaning {
  readonly verb: Verb | undefined;
  /** The words of the name before any preposition, without the verb. */
  readonly noun: readonly string[];
  /** The stem of `noun`, or else the stem of the router's name. */
  readonly subject: string;
  readonly namespace: string;
  /** The resource kind in the procedure's result. */
  readonly returned: string | undefined;
  readonly isList: boolean;
}

function meaningOf({ name, isWrite, returns }: Procedure): Meaning {
  const [last = "", outer = ""] = name.split(".").toReversed();
  const words = wordsOf(last);
  const [verb] = words.flatMap((word) => VERBS.flatMap(([test, each]) => (test.test(word) ? each : [])));
  const end = words.findIndex((word) => PREPOSITION.test(word));
  const noun = words
    .slice(0, end < 0 ? undefined : end)
    .filter((word) => !FILLER.test(word) && !(isWrite && VERBS.some(([test]) => test.test(word))));
  const namespace = stemOf(outer.replace(/(?<=.)(?:Router|Mutations?|Query|Queries)$/, ""));
  return {
    // `removeTagFromNote` is not a deletion: both the tag and the note still exist.
    verb: isWrite && !(verb === "delete" && words.includes("from")) ? verb : undefined,
    noun,
    subject: stemOf(noun.join("")) || namespace,
    namespace,
    returned: returns && stemOf(returns.type.replace(TYPE_SUFFIX, "")),
    isList: returns?.isList ?? words.some((word) => /^(?:list|all|many|infinite|paginated)$/.test(word)),
  };
}

/**
 * The resource kind that a procedure creates. The result type alone is not enough: `addComment` may return
 * the post.
 */
function createdKind({ verb, subject, returned }: Meaning, { name }: Procedure): string | undefined {
  if (verb !== "create") return undefined;
  if (returned === undefined) return subject || undefined;
  const isSame = subject.endsWith(returned) || returned.endsWith(subject) || /(?:^|\.)create/.test(name);
  return isSame ? returned : undefined;
}

/** The input field that identifies one resource. */
interface Key {
  /** The path to the field. Empty if the whole input is the id. */
  readonly at: readonly string[];
  readonly schema: Fields;
}

const propertiesOf = (schema: unknown): Fields => fieldsOf(fieldsOf(schema)["properties"]);
const isRequired = (schema: unknown, name: string): boolean =>
  listOf(fieldsOf(schema)["required"]).includes(name);
const isScalar = ({ type }: Fields): boolean => /^(?:string|integer|number)$/.test(String(type));

function keyOf(input: Fields, kind: string, isOptional: boolean): Key | undefined {
  if (isScalar(input)) return { at: [], schema: input };
  const wrappers = Object.keys(propertiesOf(input)).filter((name) =>
    /^(?:input|where|data|params|args|pk_columns)$|Input$/.test(name),
  );
  const fields = [[], ...wrappers.map((name) => [name])].flatMap((outer) => {
    const owner = outer[0] === undefined ? input : propertiesOf(input)[outer[0]];
    return Object.entries(propertiesOf(owner)).map(([name, schema]) => ({
      at: [...outer, name],
      schema: fieldsOf(schema),
      words: wordsOf(name),
      isNeeded: isRequired(owner, name),
    }));
  });
  const named = (ending: RegExp, mayBeOptional: boolean) =>
    fields.find(({ words, isNeeded }) => {
      const owner = stemOf(words.slice(0, -1).join(""));
      return ending.test(words.at(-1) ?? "") && kind.endsWith(owner) && (isNeeded || mayBeOptional);
    });
  return named(/^(?:id|uuid)$/, isOptional) ?? named(/^(?:ids|slug|key)$/, false);
}

function without(schema: Fields, [name, ...rest]: readonly string[]): Fields | undefined {
  if (name === undefined) return undefined;
  const inner = without(fieldsOf(propertiesOf(schema)[name]), rest);
  const properties = Object.entries({ ...propertiesOf(schema), [name]: inner }).filter(([, each]) => each);
  if (properties.length === 0) return undefined;
  const required = listOf(schema["required"]).filter((each) => each !== name || inner !== undefined);
  return { ...schema, properties: Object.fromEntries(properties), required };
}

export function withValue(outer: unknown, [name, ...rest]: readonly string[], value: unknown): unknown {
  return name === undefined
    ? value
    : { ...fieldsOf(outer), [name]: withValue(fieldsOf(outer)[name], rest, value) };
}

const typed = (id: unknown, { type, items }: Fields): unknown =>
  type === "array" ? [typed(id, fieldsOf(items))] : idAs(type === "string", id);

interface Place extends Pick<Route, "method" | "path" | "kind"> {
  readonly key?: Key & { readonly kind: string };
}

/**
 * Chooses the REST method and path for a procedure. `kinds` holds all resource kinds that any procedure
 * creates or returns.
 */
function placeOf(procedure: Procedure, meaning: Meaning, kinds: ReadonlySet<string>): Place {
  const { name, isWrite, input = {} } = procedure;
  const { verb, noun, subject, namespace, returned, isList } = meaning;
  const action = name.replace(/.*\./, "");
  const method = isWrite ? "POST" : "GET";

  // Use `/register` and `/login`, because the `init` command detects authentication by these paths.
  if (hasPassword(input) && !/reset|change|update|verify|confirm/i.test(action)) {
    if (says("sign-up", action)) return { method: "POST", path: "/register", kind: "register" };
    if (suggestsSignIn(action) || /token|session/i.test(action))
      return { method: "POST", path: "/login", kind: "login" };
  }
  const created = createdKind(meaning, procedure);
  // In `post.addComment({ id })`, the id belongs to the post, so the route is nested under the post.
  const isBelow = namespace !== created && kinds.has(namespace) && isRequired(input, "id");
  if (created !== undefined && !isBelow) return { method, path: `/${created}`, kind: created };

  const phrases = noun.map((_, at) => stemOf(noun.slice(at).join("")));
  const mentioned = [...phrases, ...wordsOf(action).toReversed().map(stemOf), namespace];
  const kind =
    (isBelow ? namespace : undefined) ??
    (!isWrite && !isList ? returned : undefined) ??
    mentioned.find((each) => kinds.has(each)) ??
    returned ??
    (subject || stemOf(action));
  const isAboutKind = subject === kind || subject === "" || (returned === kind && !isWrite);
  const found = keyOf(input, kind, !isList);
  // In a query that lists resources, such as `notes(ids)` or `search(text)`, the argument is a filter and not
  // a parent's id.
  const isFilter = !isWrite && isList && (returned ?? subject) === kind;
  if (found !== undefined && !(isFilter && !kinds.has(namespace)) && !(isFilter && isAboutKind)) {
    const key = { ...found, kind };
    const item = `/${kind}/{${slotName(key)}}`;
    if (isAboutKind && !isWrite && !isList) return { method, path: item, kind, key };
    if (isAboutKind && verb === "update") return { method: "PATCH", path: item, kind, key };
    if (isAboutKind && verb === "delete") return { method: "DELETE", path: item, kind, key };
    return { method, path: `${item}/${action}`, kind: (isList && returned) || stemOf(action), key };
  }
  if (!isWrite) {
    const listed = isList || returned === undefined ? (returned ?? subject) : stemOf(action);
    return { method, path: listed === subject ? `/${listed}` : `/${action}`, kind: listed };
  }
  // Put `password` in the path, so that the `init` command excludes this route, which could lock the user
  // out.
  if (hasPassword(input)) return { method, path: `/${kind}/password`, kind: stemOf(action) };
  if (verb === "delete" && listOf(input["required"]).length === 0)
    return { method: "DELETE", path: `/${kind}`, kind };
  if (verb === "update") return { method: "PATCH", path: `/${kind}/${noun.join("-") || namespace}`, kind };
  return { method, path: `/${kind}/${action}`, kind: stemOf(action) };
}

const slotName = ({ at }: Key): string => at.at(-1)?.replace(/(?<=id)s$/i, "") ?? "id";

const hasPassword = (input: Fields): boolean =>
  [input, ...Object.values(propertiesOf(input))].some((each) =>
    Object.keys(propertiesOf(each)).some((name) => /pass/i.test(name)),
  );

/** @param taken the route names already in use. The new routes' names are added to it */
export function procedureRoutes(procedures: readonly Procedure[], taken: Set<string>): Route[] {
  const all = procedures.map((procedure) => ({ procedure, meaning: meaningOf(procedure) }));
  const kinds = new Set(
    all.flatMap(({ procedure, meaning }) => meaning.returned ?? createdKind(meaning, procedure) ?? []),
  );
  return all.map(({ procedure, meaning }) => routeOf(procedure, placeOf(procedure, meaning, kinds), taken));
}

function routeOf(procedure: Procedure, { key, ...place }: Place, taken: Set<string>): Route {
  const { name, isWrite, input } = procedure;
  const isItem = place.path.endsWith("}");
  const slots = key === undefined ? [] : [{ name: slotName(key), kind: key.kind }];
  const rest = input && key ? without(input, key.at) : input;
  // Unwrap a single argument such as `input` that holds all fields, because the race search varies only
  // top-level fields.
  const [only, ...others] = Object.entries(propertiesOf(rest));
  const wrapper =
    place.method !== "GET" && others.length === 0 && fieldsOf(only?.[1])["properties"] ? only : undefined;
  const schema = wrapper?.[1] ?? rest;
  const hasQuery = place.method === "GET" && isObject(rest?.["properties"]);
  const query = Object.entries(propertiesOf(hasQuery && rest))
    .map(([each, field]) => ({ name: each, in: "query", required: isRequired(rest, each), schema: field }))
    // Drop optional arguments when reading by id, because a second identifier such as a slug would contradict
    // the id.
    .filter(({ required }) => required || !isItem);
  const idSchema = fieldsOf(key?.schema["items"] ?? key?.schema);

  function inputOf({ path, query: given = {}, body }: Input): unknown {
    // Input from the user's `login` function may already include the wrapper argument, which must not be
    // added twice.
    const isBare = wrapper && (!(wrapper[0] in fieldsOf(body)) || wrapper[0] in propertiesOf(schema));
    const wrapped = isBare ? { [wrapper[0]]: body ?? {} } : body;
    const sent = hasQuery ? given : wrapped;
    return key === undefined ? sent : withValue(sent, key.at, typed(path?.[slotName(key)], key.schema));
  }

  const decode: ProcedureCall["decode"] = (status, body) => {
    const decoded = procedure.decode(status, body);
    const isMissing =
      (decoded.body === false && place.method === "DELETE") ||
      (decoded.body === null && (!isWrite || procedure.returns !== undefined));
    return decoded.status < 300 && isItem && isMissing ? { ...decoded, status: 404 } : decoded;
  };

  return {
    ...place,
    name: uniqueName(name.replace(/^[^a-z]+/i, ""), taken),
    operationId: name,
    label: `${isWrite ? "mutation" : "query"} ${name}`,
    basePath: "/",
    slots,
    isItem,
    parameters: [
      // Declare GraphQL ids as integers, so that generated ids are large numbers that match no seeded row.
      ...slots.map((slot) => ({
        name: slot.name,
        in: "path",
        schema: idSchema["format"] === "int64" ? { type: "integer" } : idSchema,
      })),
      ...query,
    ],
    body: schema === undefined || hasQuery ? undefined : { type: "application/json", media: { schema } },
    responses: {},
    procedure: { inputOf, encode: (given) => procedure.encode(given), decode },
  };
}
