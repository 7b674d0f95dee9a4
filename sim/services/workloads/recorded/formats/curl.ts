/** Reads `curl` commands, as browsers copy them for bash or for cmd, and as people write them. Nothing is executed. */
import { parseArgs } from "node:util";
import { type Assignment, type Command, parse, type Word, type WordPart } from "unbash";
import { WorkloadError } from "../../generated-workload.ts";
import { fieldsOf } from "../../openapi/json.ts";
import {
  absoluteUrl,
  basicAuthorization,
  createUnknowns,
  type FormField,
  type RecordedRequest,
} from "./recorded-request.ts";

/** The options that take a value, each with its letter. */
const VALUE_OPTIONS = `request:X header:H data:d data-raw data-binary data-ascii data-urlencode json form:F form-string user:u
  cookie:b cookie-jar:c url url-query referer:e user-agent:A oauth2-bearer upload-file:T output:o write-out:w dump-header:D
  max-time:m connect-timeout max-redirs retry retry-delay retry-max-time proxy:x proxy-user:U noproxy resolve connect-to
  cacert capath cert:E key range:r limit-rate unix-socket interface config:K stderr trace trace-ascii`;

const OPTIONS = {
  ...Object.fromEntries(
    VALUE_OPTIONS.split(/\s+/).map((option) => {
      const [name = "", short] = option.split(":");
      return [name, { type: "string", ...(short !== undefined && { short }) } as const];
    }),
  ),
  get: { type: "boolean", short: "G" },
  head: { type: "boolean", short: "I" },
} as const;

const CURL = /(?:^|[\\/])curl(?:\.exe)?$/;

interface Line {
  readonly offset: number;
  readonly words: readonly string[];
}

/**
 * The requests of all `curl` commands in a text. Other commands are skipped. A variable that the text does not set to a
 * constant stands for a value that an earlier response gives.
 *
 * @throws WorkloadError, which shows nothing of the text
 */
export function parseCurl(text: string): RecordedRequest[] {
  // Prompts, as in a README.
  const script = text.replaceAll("\r\n", "\n").replaceAll(/^\$ (?=curl)/gm, "");
  const lines = /^curl(?:\.exe)?(?: .*)? \^(?:"|$)/m.test(script) ? cmdLines(script) : bashLines(script);
  return lines.flatMap(({ words: [name = "", ...args], offset }) =>
    CURL.test(name) ? requestOf(args, (problem) => errorAt(script, offset, problem)) : [],
  );
}

const errorAt = (text: string, offset: number, problem: string): WorkloadError =>
  new WorkloadError(`line ${text.slice(0, offset).split("\n").length}: ${problem}`);

function bashLines(text: string): Line[] {
  const script = parse(text);
  const [error] = script.errors ?? [];
  if (error !== undefined) throw errorAt(text, error.pos, "no valid shell command: is a quote missing?");
  const lines: Line[] = [];
  const unknown = createUnknowns();
  const variables = new Map<string, string>();

  function valueOf(part: Word | WordPart | Assignment): string {
    if (part.type === "Assignment")
      return `${part.name}=${part.value.type === "Word" ? valueOf(part.value) : ""}`;
    if (part.type === "SimpleExpansion" || part.type === "ParameterExpansion") {
      const name = part.type === "SimpleExpansion" ? part.text.slice(1) : part.parameter;
      const operation = part.type === "ParameterExpansion" ? part.operation : undefined;
      return (
        variables.get(name) ?? (operation?.type === "Default" ? valueOf(operation.operand) : unknown(name))
      );
    }
    if (part.type === "CommandExpansion" || part.type === "ArithmeticExpansion") {
      if (part.type === "CommandExpansion") visit(part.script);
      return unknown(`at ${part.pos}`);
    }
    if ("parts" in part && part.parts !== undefined && /^(?:Word|DoubleQuoted)$/.test(part.type))
      return part.parts.map(valueOf).join("");
    return "value" in part ? part.value : part.text;
  }

  function add({ name, prefix, args, redirects, pos }: Command): void {
    const words = [...(name === undefined ? [] : [name]), ...args].map(valueOf);
    const assigned = prefix.flatMap((each) => (each.type === "Assignment" ? valueOf(each) : []));
    for (const assignment of [
      ...assigned,
      ...(/^(?:export|local|readonly)$/.test(words[0] ?? "") ? words : []),
    ]) {
      const [, variable, value = ""] = /^(\w+)=(.*)$/s.exec(assignment) ?? [];
      if (variable !== undefined) variables.set(variable, value);
    }
    const [input] = redirects.flatMap((each) =>
      each.type === "HereDoc" ? (each.body.parts?.map(valueOf).join("") ?? each.body.text) : [],
    );
    lines.push({ offset: pos, words: words.map((word) => (word === "@-" ? (input ?? word) : word)) });
  }

  function visit(node: unknown): void {
    if (fieldsOf(node)["type"] === "Command") add(node as Command);
    else if (typeof node === "object" && node !== null) Object.values(node).forEach(visit);
  }

  visit(script);
  return lines;
}

/** cmd removes its carets first. Then the program splits the line, at spaces outside of quotes. */
function cmdLines(text: string): Line[] {
  return [...text.matchAll(/(?:\^\n\n|\^[^]|"[^"\n]*"|[^\n&])+/g)].map(({ 0: command, index }) => {
    const plain = command.replaceAll(/\^\n(\n?)|\^(.)|("[^"\n]*")/g, "$1$2$3");
    const words = plain.match(/(?:"(?:\\[^]|[^"\\])*"|[^\s"])+/g) ?? [];
    const unquoted = (word: string): string =>
      word.replaceAll(/"((?:\\[^]|""|[^"\\])*)"/g, (_, inner: string) =>
        inner.replaceAll(/\\([\\"])|"(")/g, "$1$2"),
      );
    return { offset: index, words: words.map(unquoted) };
  });
}

function requestOf(args: readonly string[], error: (problem: string) => WorkloadError): RecordedRequest {
  const { tokens, values, positionals } = parseArgs({
    args: [...args],
    options: OPTIONS,
    strict: false,
    tokens: true,
  });
  const headers: Record<string, string> = {};
  const [data, query]: [string[], string[]] = [[], []];
  const fields: FormField[] = [];
  const encoded = (pair: string): string => pair.replace(/(?<==).*|^[^=]*$/s, encodeURIComponent);
  for (const token of tokens) {
    if (token.kind !== "option" || token.value === undefined) continue;
    const { name, value, rawName } = token;
    const [, key = "", rest = ""] =
      (name === "header" ? /^([^:]*): *(.*)$/s : /^([^=]*)=(.*)$/s).exec(value) ?? [];
    if (name === "upload-file" || (/^(?:data(?!-raw)|json)/.test(name) && value.startsWith("@")))
      throw error(`${rawName} names a file, which is not read: put the body into the command`);
    if (name === "header" && rest !== "") headers[key.toLowerCase()] = rest;
    else if (name === "data-urlencode") data.push(encoded(value));
    else if (name.startsWith("data") || name === "json") data.push(value);
    else if (name === "url-query") query.push(encoded(value));
    else if (name === "form-string") fields.push([key, rest]);
    else if (name === "form") fields.push([key, formValueOf(rest)]);
    else if (name === "user") headers["authorization"] = basicAuthorization(value);
    else if (name === "oauth2-bearer") headers["authorization"] = `Bearer ${value}`;
    // Without `=`, it names a file of cookies.
    else if (name === "referer" || (name === "cookie" && key !== "")) headers[name] = value;
  }
  const { url: named, request, get, head, json } = values as Readonly<Record<string, unknown>>;
  const address =
    typeof named === "string" ? named : (positionals.find((each) => each.includes("/")) ?? positionals[0]);
  if (get === true) query.push(...data.splice(0));
  // Browsers keep curl from expanding brackets.
  const url = address && absoluteUrl(address.replaceAll(/\\([[\]{}])/g, "$1"));
  if (!url) throw error("curl has no valid URL");
  const body = fields.length > 0 ? fields : data.length > 0 ? data.join("&") : undefined;
  if (fields.length > 0) headers["content-type"] = "multipart/form-data";
  else if (body !== undefined)
    headers["content-type"] ??= json === undefined ? "application/x-www-form-urlencoded" : "application/json";
  return {
    method:
      typeof request === "string"
        ? request.toUpperCase()
        : head
          ? "HEAD"
          : body === undefined
            ? "GET"
            : "POST",
    url: query.length === 0 ? url : `${url}${url.includes("?") ? "&" : "?"}${query.join("&")}`,
    headers,
    body,
  };
}

function formValueOf(text: string): FormField[1] {
  const value = text.replace(/;(?:type|filename)=.*$/, "").replace(/^([@<]?)"(.*)"$/s, "$1$2");
  return /^[@<]/.test(value) ? { $file: value.slice(1) } : value;
}
