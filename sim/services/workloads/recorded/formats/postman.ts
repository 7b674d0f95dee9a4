/**
 * Reads a Postman collection with Postman's library, which users install themselves. Scripts are not run. If
 * a script saves a response field in a variable, the request gets a fake response with just that field, so
 * that later requests can refer to it.
 */
import { METHODS } from "node:http";
import { createRequire } from "node:module";
import { BackendError } from "../../../backends/backend-error.ts";
import { findPackages } from "../../../backends/optional-packages.ts";
import { type Node, oxc, walk } from "../../../../engine/files/syntax.ts";
import { WorkloadError } from "../../generated-workload.ts";
import { type Fields, fieldsOf, parsedJson, textOf } from "../../openapi/json.ts";
import {
  absoluteUrl,
  basicAuthorization,
  createUnknowns,
  type FormField,
  type RecordedRequest,
} from "./recorded-request.ts";
import { hostPath, resolve } from "../../../nodejs/host/paths.ts";

/**
 * The part of `postman-collection` that is used here. The package's own type declarations lack most of it.
 */
interface Library {
  readonly Collection: new (definition: object) => { forEachItem(visit: (item: Item) => void): void };
  readonly Property: {
    findSubstitutions(text: string): string[];
    replaceSubstitutions(text: string, variables: object[]): string;
  };
}

interface Pair {
  readonly key?: string | null;
  readonly id?: string;
  value?: unknown;
  readonly disabled?: boolean;
  readonly type?: string;
  readonly src?: unknown;
}

interface Pairs {
  all(): Pair[];
}

interface Item {
  readonly request: {
    readonly method: string;
    readonly url: { readonly variables: Pairs; toString(): string };
    readonly headers: Pairs;
    readonly body?: Fields & { readonly urlencoded?: Pairs; readonly formdata?: Pairs };
  };
  getAuth(): { readonly type: string; parameters(): Pairs } | undefined;
  getEvents(name: "test"): { readonly script?: { toSource(): string | undefined } }[];
  forEachParent(options: { withRoot: true }, visit: (parent: { variables?: Pairs }) => void): void;
}

function loadLibrary(): Library {
  try {
    const [file] = findPackages("the library for Postman collections", resolve("package.json"), [
      "postman-collection@5",
    ]);
    return createRequire(hostPath(file))(hostPath(file)) as Library;
  } catch (error) {
    throw error instanceof BackendError ? new WorkloadError(error.message) : error;
  }
}

/**
 * Fixed values for Postman's dynamic variables, such as `{{$randomEmail}}`, which the library would generate
 * at random.
 */
const DYNAMIC: readonly (readonly [name: RegExp, sample: (count: number) => string])[] = [
  [/guid|uuid/i, (count) => `00000000-0000-4000-8000-${String(count).padStart(12, "0")}`],
  [/email/i, (count) => `random${count}@example.com`],
  [/isoTimestamp|date/i, () => "2027-01-01T00:00:00.000Z"],
  [/timestamp/i, () => "1798761600"],
  [/int$|price/i, () => "1"],
  [/boolean/i, () => "true"],
  [/url/i, () => "https://example.com/"],
  [/./, (count) => `Random text ${count}`],
];

/** The depth limit for following script constants that refer to other constants. */
const NESTING_MAX = 20;

export function parsePostman(document: unknown): RecordedRequest[] {
  // Postman's API wraps the definition in a `collection` field.
  const definition = fieldsOf(fieldsOf(document)["collection"] ?? document);
  if (!Array.isArray(definition["item"])) throw new WorkloadError(whyNoCollection(definition));
  const { Collection, Property } = loadLibrary();
  const requests: RecordedRequest[] = [];
  const unknown = createUnknowns();
  const saved: Record<string, string> = {};
  let dynamicCount = 0;
  const sampleOf = (name: string): string =>
    name.startsWith("$")
      ? (DYNAMIC.find(([rule]) => rule.test(name))?.[1](++dynamicCount) ?? "")
      : unknown(name);

  function add(item: Item): void {
    if (item.request.url.toString() === "") return;
    const given: [string, string][] = [];
    item.forEachParent({ withRoot: true }, ({ variables }) => given.unshift(...pairsOf(variables)));
    const known = { ...Object.fromEntries(given.filter(([, value]) => value !== "")), ...saved };
    function filled(text: string): string {
      const names = Property.findSubstitutions([text, ...Object.values(known)].join());
      const samples = Object.fromEntries(names.map((name) => [name, () => sampleOf(name)]));
      return Property.replaceSubstitutions(text, [known, samples]);
    }
    const made = requestOf(item, filled);
    if (made === undefined) throw new WorkloadError(`request ${requests.length + 1} has no valid URL`);
    if (!METHODS.includes(made.method))
      throw new WorkloadError(`request ${requests.length + 1} has no valid method`);
    const body = {};
    for (const [variable, path] of savedBy(item)) {
      saved[variable] = unknown(`${variable} of ${requests.length}`);
      const outer = path.slice(0, -1).reduce<object>((at, name) => fieldsOf((Object(at)[name] ??= {})), body);
      if (path.length > 0) Reflect.set(outer, path.at(-1) as string, Number(saved[variable]));
    }
    const response = { status: 200, headers: [], text: JSON.stringify(body) };
    requests.push(Object.keys(body).length === 0 ? made : { ...made, response });
  }

  try {
    new Collection(definition).forEachItem(add);
  } catch (error) {
    // Replace the library's error message, which may quote private data from the collection.
    throw error instanceof WorkloadError
      ? error
      : new WorkloadError("it is not a valid Postman collection: export it again");
  }
  return requests;
}

function whyNoCollection({ requests, values, openapi, swagger }: Fields): string {
  if (Array.isArray(requests)) return "it is a Postman collection of version 1: export it as version 2.1";
  if (Array.isArray(values)) return "it is a Postman environment: export the collection";
  if ((openapi ?? swagger) !== undefined) return "it is a description of an API: give it to openapi()";
  return 'expected a HAR file, with "log", or a Postman collection, with "item"';
}

const enabled = (list: Pairs | undefined): Pair[] =>
  (list?.all() ?? []).filter(({ disabled }) => disabled !== true);
const pairOf = ({ key, id, value }: Pair): [string, string] => [
  textOf(key ?? id),
  typeof value === "string" ? value : (JSON.stringify(value ?? undefined) ?? ""),
];
const pairsOf = (list: Pairs | undefined): [string, string][] => enabled(list).map(pairOf);

function requestOf(item: Item, filled: (text: string) => string): RecordedRequest | undefined {
  const { request } = item;
  const filledPairs = (list: Pairs | undefined): [string, string][] =>
    pairsOf(list).map(([key, value]) => [key, filled(value)]);
  for (const variable of request.url.variables.all())
    variable.value = pairOf(variable)[1] || `{{${variable.key}}}`;
  const address = absoluteUrl(filled(request.url.toString()).replace(/(?<!:)\/\//, "/"));
  if (address === undefined) return undefined;
  const url = new URL(address);
  const headers = Object.fromEntries(
    filledPairs(request.headers).map(([name, value]) => [name.toLowerCase(), value]),
  );
  const auth = item.getAuth();
  const type = auth?.type ?? "";
  const parameters = Object.fromEntries(filledPairs(auth?.parameters()));
  const { token, accessToken, username, password, key = "", value = "", in: where } = parameters;
  if (type === "basic") headers["authorization"] = basicAuthorization(`${username}:${password}`);
  else if (/^(?:bearer|oauth2|jwt)$/.test(type))
    headers["authorization"] = `Bearer ${token || accessToken || filled("{{token}}")}`;
  else if (type === "apikey" && where === "query") url.searchParams.set(key, value);
  else if (type === "apikey") headers[key.toLowerCase()] = value;

  const { mode, raw, urlencoded, formdata, graphql, options, disabled } = request.body ?? {};
  let body: RecordedRequest["body"];
  if (mode === "urlencoded")
    [body, headers["content-type"]] = [filledPairs(urlencoded), "application/x-www-form-urlencoded"];
  else if (mode === "formdata") {
    body = enabled(formdata).map((field): FormField => {
      const [name, text] = pairOf(field);
      return [name, field.type === "file" ? { $file: textOf([field.src].flat()[0]) } : filled(text)];
    });
    headers["content-type"] = "multipart/form-data";
  } else if (mode === "graphql") {
    const { query, variables } = fieldsOf(graphql);
    body = JSON.stringify({ query: filled(textOf(query)), variables: parsedJson(filled(textOf(variables))) });
    headers["content-type"] = "application/json";
  } else if (textOf(raw) !== "") {
    // Strip comments, which Postman allows in JSON.
    const plain = filled(textOf(raw)).replaceAll(/("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[^]*?\*\//g, "$1");
    const isJson =
      fieldsOf(fieldsOf(options)["raw"])["language"] === "json" || parsedJson(plain) !== undefined;
    body = isJson ? plain : filled(textOf(raw));
    headers["content-type"] ??= isJson ? "application/json" : "text/plain";
  }
  const method = request.method.trim() || "GET";
  return { method, url: url.href, headers, body: disabled === true || method === "GET" ? undefined : body };
}

/**
 * Finds the variables that a request's test scripts set, each with its path in the response body if that can
 * be inferred.
 */
function savedBy(item: Item): [variable: string, path: string[]][] {
  const code = item.getEvents("test").flatMap(({ script }) => script?.toSource() ?? []);
  if (code.length === 0) return [];
  const constants = new Map<string, Node>();
  const found: [string, string[]][] = [];

  function pathOf(node: Node | undefined, depth = 0): string[] | undefined {
    if (node === undefined || depth > NESTING_MAX) return undefined;
    if (node.type === "ChainExpression") return pathOf(node.expression, depth + 1);
    if (node.type === "Identifier") return pathOf(constants.get(node.name), depth + 1);
    if (node.type === "CallExpression")
      return /^(?:json|parse)$/.test(memberOf(node.callee) ?? "") ? [] : undefined;
    const outer = node.type === "MemberExpression" ? pathOf(node.object, depth + 1) : undefined;
    const name = memberOf(node);
    return outer === undefined || name === undefined || name in {} ? undefined : [...outer, name];
  }

  walk(oxc().parseSync("test.js", code.join("\n"), {}).program, (node) => {
    if (node.type === "VariableDeclarator" && node.id.type === "Identifier" && node.init)
      constants.set(node.id.name, node.init);
    if (
      node.type !== "CallExpression" ||
      !/^set(?:(?:Environment|Global)Variable)?$/.test(memberOf(node.callee) ?? "")
    )
      return;
    const [name, value] = node.arguments;
    if (name?.type === "Literal") found.push([String(name.value), pathOf(value) ?? []]);
  });
  return found;
}

function memberOf(node: Node): string | undefined {
  if (node.type !== "MemberExpression") return undefined;
  const { property, computed } = node;
  if (property.type === "Literal") return String(property.value);
  return property.type === "Identifier" && !computed ? property.name : undefined;
}
