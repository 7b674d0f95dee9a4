/** Builds the requests that one `curl` command sends. */
import { parsedJson } from "../../../openapi/json.ts";
import { basicAuthorization, hasUnknown, isUnknown, type RecordedRequest } from "../recorded-request.ts";
import { dataOf, encodedPair, fileNameOf, formFieldOf, unknownValueOf } from "./bodies.ts";
import { contentOf, NotUnderstood, type Option, optionsOf, type ReadFile, UNREAD } from "./options.ts";
import { addressOf, globbed } from "./urls.ts";

export function requestsOf(args: readonly string[], read: ReadFile): RecordedRequest[] {
  if (args.some((word) => word.includes(UNREAD)))
    throw new NotUnderstood(
      "a value depends on a condition, or on an expansion that is not supported: write it out",
    );
  if (args.some((word) => /^[‘’“”]|^[–—]+[a-z]/i.test(word)))
    throw new NotUnderstood(
      "it has curly quotes or long dashes, as a word processor writes them: type plain ones",
    );
  const groups: Option[][] = [[]];
  for (const option of optionsOf(args, read)) {
    if (option.name === "next") groups.push([]);
    else groups.at(-1)?.push(option);
  }
  return groups.flatMap((options) => requestsWith(options, read));
}

function requestsWith(options: readonly Option[], read: ReadFile): RecordedRequest[] {
  const all = (name: RegExp): Option[] => options.filter((each) => name.test(each.name));
  const last = (name: string): string | undefined => options.findLast((each) => each.name === name)?.value;
  const words = all(/^url$/).map(({ value }) => value);
  const [help] = all(/^(?:help|manual|version)$/);
  if (help !== undefined && !words.some((word) => word.includes("/"))) return [];
  if (help !== undefined) throw new NotUnderstood(`with ${help.shown}, curl sends nothing`);
  if (words.length === 0) throw new NotUnderstood("curl has no valid URL");

  const data = all(/^(?:data|json)/).reduce<string | undefined>(
    (before, each) => (before ? before + (each.name === "json" ? "" : "&") : "") + dataOf(each, read),
    undefined,
  );
  const fields = all(/^form/).map((each) => formFieldOf(each, read));
  const uploads = all(/^upload-file$/);
  const isInQuery = last("get") === "on";
  const query = [
    ...all(/^url-query$/).map((each) =>
      each.value.startsWith("+") ? each.value.slice(1) : encodedPair(each, read),
    ),
    ...(isInQuery && data ? [data] : []),
  ].join("&");
  const posted = fields.length > 0 ? fields : isInQuery ? undefined : data;
  if ([data !== undefined, fields.length > 0, uploads.length > 0].filter(Boolean).length > 1)
    throw new NotUnderstood("curl takes only one of --data, --form and --upload-file");
  const type =
    last("json") === undefined
      ? typeof posted === "string" && "application/x-www-form-urlencoded"
      : "application/json";

  return words.flatMap((word, at) =>
    (last("globoff") === "on" ? [word] : globbed(word)).map((text) => {
      const address = addressOf(text, words.length === 1);
      const upload = uploads[at];
      const body = upload === undefined ? posted : contentOf(upload, upload.value, read);
      const usual = upload ? "PUT" : last("head") === "on" ? "HEAD" : body === undefined ? "GET" : "POST";
      const method = last("request")?.toUpperCase() ?? usual;
      const headers = headersOf(options, read, {
        "content-type": type || undefined,
        authorization: authorizationOf(last("oauth2-bearer"), last("user") ?? address.user),
        cookie: all(/^cookie$/)
          .flatMap(cookiesOf)
          .join("; "),
        referer: last("referer")?.replace(/;auto$/, ""),
        "user-agent": last("user-agent"),
        range: last("range")?.replace(/^/, "bytes="),
      });
      if (fields.length > 0) headers["content-type"] = "multipart/form-data";
      const url = urlOf(address.url, { query, upload: upload?.value, target: last("request-target") });
      return checked({ method, url, headers, body });
    }),
  );
}

/**
 * A `--cookie` value without `=` is a file name. It is ignored, since the replay keeps cookies from earlier
 * responses anyway.
 */
const cookiesOf = ({ value }: Option): string[] => (value.includes("=") ? [value] : []);

function authorizationOf(token: string | undefined, user: string | undefined): string | undefined {
  if (token !== undefined) return `Bearer ${token}`;
  if (user === undefined) return undefined;
  // Keep an unknown value's placeholder unencoded, because base64 would hide it.
  const unknown = user.match(/\d+/g)?.findLast(isUnknown);
  return unknown === undefined
    ? basicAuthorization(user.includes(":") ? user : `${user}:`)
    : `Basic ${unknown}`;
}

/** `-H 'Name: value'` replaces a default header, `-H 'Name:'` removes it, and `-H 'Name;'` sends it empty. */
function headersOf(
  options: readonly Option[],
  read: ReadFile,
  own: Readonly<Record<string, string | undefined>>,
): Record<string, string> {
  const given = new Map<string, string[]>();
  for (const option of options.filter(({ name }) => name === "header")) {
    const { value, shown } = option;
    const lines = value.startsWith("@") ? contentOf(option, value.slice(1), read).split(/\r?\n/) : [value];
    for (const line of lines.map((each) => each.trim()).filter(Boolean)) {
      const [, name, text] = /^([\w!#$%&*+.^|~-]+)(?::\s*(.*)|;)$/.exec(line) ?? [];
      if (hasUnknown(name ?? line)) throw unknownValueOf(option);
      if (name === undefined) throw new NotUnderstood(`${shown} expects "Name: value"`);
      given.set(name.toLowerCase(), [
        ...(given.get(name.toLowerCase()) ?? []),
        ...(text === "" ? [] : [text ?? ""]),
      ]);
    }
  }
  // Join repeated headers the way Node.js does.
  const joined = (name: string, values: readonly string[]): string =>
    /^(?:content-type|authorization)$/.test(name)
      ? (values[0] ?? "")
      : values.join(name === "cookie" ? "; " : ", ");
  return Object.fromEntries([
    ...Object.entries(own).flatMap(([name, value]) =>
      value && !given.has(name) ? [[name, value] as const] : [],
    ),
    ...[...given].flatMap(([name, values]) =>
      values.length > 0 ? [[name, joined(name, values)] as const] : [],
    ),
  ]);
}

function urlOf(
  address: string,
  { query, upload, target }: Readonly<Record<"query" | "upload" | "target", string | undefined>>,
): string {
  if (target?.startsWith("/") === false) throw new NotUnderstood("--request-target is not a path");
  if (target !== undefined) return new URL(address).origin + target;
  const [base = "", search] = address.split(/\?(.*)/s);
  const lacksName = upload !== undefined && upload !== "-" && new URL(base).pathname.endsWith("/");
  const path = lacksName ? `${base.replace(/\/$/, "")}/${encodeURIComponent(fileNameOf(upload))}` : base;
  return [path, [search, query].filter(Boolean).join("&")].filter(Boolean).join("?");
}

/** Rejects a request that the replay could not send the way curl does. */
function checked(request: RecordedRequest): RecordedRequest {
  const { method, headers, body } = request;
  if (!/^(?:GET|HEAD|OPTIONS|POST|PUT|PATCH|DELETE)$/.test(method))
    throw new NotUnderstood("its method is not known, or cannot be replayed");
  if (method === "GET" && body !== undefined && body !== "")
    throw new NotUnderstood("a GET with a body cannot be replayed: -G puts the data into the query");
  // Reject only invalid JSON that looks like a quoting mistake. Other invalid JSON may be deliberate, to test
  // the service.
  const isSuspect = typeof body === "string" && (hasUnknown(body) || /^\s*(?:'|[[{]+\s*[\\\w])/.test(body));
  if (isSuspect && /[/+]json\b/.test(headers["content-type"] ?? "") && parsedJson(body) === undefined)
    throw new NotUnderstood(
      "its body is not valid JSON once the shell has read it: check its quotes and variables",
    );
  return request;
}
