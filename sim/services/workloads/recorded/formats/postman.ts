/**
 * Reads a Postman collection, version 2.0 or 2.1. Its scripts are not run. Where one saves a field of the response in a
 * variable, the request gets a response with just that field, so that later requests link to it.
 */
import { METHODS } from "node:http";
import { type Node, oxc, walk } from "../../../nodejs/program/transform/syntax.ts";
import { WorkloadError } from "../../generated-workload.ts";
import { type Fields, fieldsOf, isObject, listOf, textOf } from "../../openapi/json.ts";
import { jsonOf } from "../http-request.ts";
import {
  absoluteUrl,
  basicAuthorization,
  createUnknowns,
  type FormField,
  type RecordedRequest,
} from "./recorded-request.ts";

/** Samples for Postman's dynamic variables, such as `{{$randomEmail}}`. */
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

/** A variable may name another. */
const NESTING_MAX = 5;

/** @throws WorkloadError */
export function parsePostman(document: unknown): RecordedRequest[] {
  // Postman's API wraps it.
  const collection = fieldsOf(fieldsOf(document)["collection"] ?? document);
  if (!Array.isArray(collection["item"])) throw new WorkloadError(whyNoCollection(collection));
  const requests: RecordedRequest[] = [];
  const unknown = createUnknowns();
  const saved = new Map<string, string>();
  let dynamicCount = 0;

  function visit(item: Fields, outerAuth: unknown, outerVariables: ReadonlyMap<string, string>): void {
    const variables = new Map([
      ...outerVariables,
      ...pairsOf(item["variable"]).filter(([, value]) => value !== ""),
    ]);
    const request =
      typeof item["request"] === "string" ? { url: item["request"] } : fieldsOf(item["request"]);
    const own = request["auth"] ?? item["auth"];
    const auth = isObject(own) && own["type"] !== "inherit" ? own : outerAuth;
    for (const inner of listOf(item["item"])) visit(fieldsOf(inner), auth, variables);
    if (request["url"] === undefined) return;
    const filled = (text: string, depth = 0): string =>
      text.replaceAll(/\{\{([^{}]+)\}\}/g, (_, name: string) => {
        if (name.startsWith("$")) return DYNAMIC.find(([rule]) => rule.test(name))?.[1](++dynamicCount) ?? "";
        const value = saved.get(name) ?? variables.get(name);
        return value === undefined || depth === NESTING_MAX ? unknown(name) : filled(value, depth + 1);
      });
    const made = requestOf(request, fieldsOf(auth), filled);
    if (made === undefined) throw new WorkloadError(`request ${requests.length + 1} has no valid URL`);
    if (!METHODS.includes(made.method))
      throw new WorkloadError(`request ${requests.length + 1} has no valid method`);
    const body = {};
    for (const [variable, path] of savedBy(item)) {
      saved.set(variable, unknown(`${variable} of ${requests.length}`));
      const outer = path.slice(0, -1).reduce<object>((at, name) => fieldsOf((Object(at)[name] ??= {})), body);
      if (path.length > 0) Reflect.set(outer, path.at(-1) as string, Number(saved.get(variable)));
    }
    const response = { status: 200, headers: [], text: JSON.stringify(body) };
    requests.push(Object.keys(body).length === 0 ? made : { ...made, response });
  }

  visit(collection, undefined, new Map());
  return requests;
}

function whyNoCollection({ requests, values, openapi, swagger }: Fields): string {
  if (Array.isArray(requests)) return "it is a Postman collection of version 1: export it as version 2.1";
  if (Array.isArray(values)) return "it is a Postman environment: export the collection";
  if ((openapi ?? swagger) !== undefined) return "it is a description of an API: give it to openapi()";
  return 'expected a HAR file, with "log", or a Postman collection, with "item"';
}

/** Version 2.0 writes some of these lists as objects. */
function pairsOf(list: unknown): [string, string][] {
  const entries = isObject(list)
    ? Object.entries(list).map(([key, value]): Fields => ({ key, value }))
    : listOf(list).map(fieldsOf);
  return entries
    .filter(({ disabled }) => disabled !== true)
    .map(({ key, id, value }) => [
      textOf(key ?? id),
      typeof value === "string" ? value : (JSON.stringify(value ?? undefined) ?? ""),
    ]);
}

function addressOf(url: unknown): string {
  if (typeof url === "string") return url;
  const { raw, protocol, host, port, path, query, variable } = fieldsOf(url);
  const joined = (part: unknown, separator: string): string =>
    [part ?? []].flat().map(textOf).join(separator);
  const search = pairsOf(query)
    .map((pair) => pair.join("="))
    .join("&");
  const address =
    host === undefined
      ? textOf(raw)
      : `${protocol ? `${textOf(protocol)}://` : ""}${joined(host, ".")}${port ? `:${textOf(port)}` : ""}/${joined(path, "/").replace(/^\//, "")}?${search}`;
  const values = new Map(pairsOf(variable));
  return address.replaceAll(/(?<=\/):(\w+)/g, (_, name: string) => values.get(name) || `{{${name}}}`);
}

function requestOf(
  request: Fields,
  auth: Fields,
  filled: (text: string) => string,
): RecordedRequest | undefined {
  const filledPairs = (list: unknown): [string, string][] =>
    pairsOf(list).map(([key, value]) => [key, filled(value)]);
  const address = absoluteUrl(filled(addressOf(request["url"])).replace(/(?<!:)\/\//, "/"));
  if (address === undefined) return undefined;
  const url = new URL(address);
  const headers = Object.fromEntries(
    filledPairs(request["header"]).map(([name, value]) => [name.toLowerCase(), value]),
  );
  const type = textOf(auth["type"]);
  const {
    token,
    accessToken,
    username,
    password,
    key = "",
    value = "",
    in: where,
  } = Object.fromEntries(filledPairs(auth[type]));
  if (type === "basic") headers["authorization"] = basicAuthorization(`${username}:${password}`);
  else if (/^(?:bearer|oauth2|jwt)$/.test(type))
    headers["authorization"] = `Bearer ${token || accessToken || filled("{{token}}")}`;
  else if (type === "apikey" && where === "query") url.searchParams.set(key, value);
  else if (type === "apikey") headers[key.toLowerCase()] = value;

  const { mode, raw, urlencoded, formdata, graphql, options, disabled } = fieldsOf(request["body"]);
  let body: RecordedRequest["body"];
  if (mode === "urlencoded")
    [body, headers["content-type"]] = [filledPairs(urlencoded), "application/x-www-form-urlencoded"];
  else if (mode === "formdata") {
    const files = listOf(formdata)
      .map(fieldsOf)
      .filter((each) => each["type"] === "file");
    body = filledPairs(formdata).map(([name, text]): FormField => {
      const file = files.find((each) => each["key"] === name);
      return [name, file === undefined ? text : { $file: textOf([file["src"]].flat()[0]) }];
    });
    headers["content-type"] = "multipart/form-data";
  } else if (mode === "graphql") {
    const { query, variables } = fieldsOf(graphql);
    body = JSON.stringify({ query: filled(textOf(query)), variables: jsonOf(filled(textOf(variables))) });
    headers["content-type"] = "application/json";
  } else if (textOf(raw) !== "") {
    // Postman allows comments in JSON.
    const plain = filled(textOf(raw)).replaceAll(/("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[^]*?\*\//g, "$1");
    const isJson = fieldsOf(fieldsOf(options)["raw"])["language"] === "json" || jsonOf(plain) !== undefined;
    body = isJson ? plain : filled(textOf(raw));
    headers["content-type"] ??= isJson ? "application/json" : "text/plain";
  }
  const method = textOf(request["method"]).trim().toUpperCase() || "GET";
  return { method, url: url.href, headers, body: disabled === true || method === "GET" ? undefined : body };
}

/** The variables that the tests of a request set, each with its path in the body of the response if that is plain to see. */
function savedBy({ event }: Fields): [variable: string, path: string[]][] {
  const code = listOf(event)
    .map(fieldsOf)
    .flatMap(({ listen, script }) =>
      listen === "test" ? [fieldsOf(script)["exec"]].flat().map(textOf) : [],
    );
  if (code.length === 0) return [];
  const constants = new Map<string, Node>();
  const found: [string, string[]][] = [];

  function pathOf(node: Node | undefined, depth = 0): string[] | undefined {
    if (node === undefined || depth > 4 * NESTING_MAX) return undefined;
    if (node.type === "ChainExpression") return pathOf(node.expression, depth + 1);
    if (node.type === "Identifier") return pathOf(constants.get(node.name), depth + 1);
    if (node.type === "CallExpression")
      return /^(?:json|parse)$/.test(memberOf(node.callee) ?? "") ? [] : undefined;
    const [outer, name] = [
      node.type === "MemberExpression" ? pathOf(node.object, depth + 1) : undefined,
      memberOf(node),
    ];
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
  return property.type === "Literal"
    ? String(property.value)
    : property.type === "Identifier" && !computed
      ? property.name
      : undefined;
}
