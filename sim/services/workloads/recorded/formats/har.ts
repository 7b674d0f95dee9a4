/** Reads the entries of a HAR file one by one, as Chrome, Firefox and Playwright write them. */
import { unescape } from "node:querystring";
import { JSONParser } from "@streamparser/json";
import { WorkloadError } from "../../generated-workload.ts";
import { type Fields, fieldsOf, listOf, textOf } from "../../openapi/json.ts";
import type { FormField, RecordedRequest } from "./recorded-request.ts";

/** Reads a body that Playwright saved in a separate file. */
export type Attachments = (name: string) => Uint8Array | undefined;

/** Larger response bodies are not searched for values that later requests reuse. */
export const BODY_BYTES_MAX = 2_000_000;

export async function readHar(
  pieces: AsyncIterable<string>,
  attachments: Attachments,
  onRequest: (request: RecordedRequest) => void,
): Promise<void> {
  const parser = new JSONParser({ paths: ["$.log.entries.*"], keepStack: false, stringBufferSize: 65_536 });
  const entries: unknown[] = [];
  let count = 0;
  parser.onValue = ({ value }) => void entries.push(value);
  for await (const piece of pieces) {
    try {
      parser.write(piece);
    } catch {
      throw new WorkloadError(`it is not valid JSON after entry ${count + entries.length}: export it again`);
    }
    for (const entry of entries.splice(0)) {
      count++;
      const request = requestOf(fieldsOf(entry), attachments);
      if (URL.canParse(request.url)) onRequest(request);
    }
  }
  if (!parser.isEnded) throw new WorkloadError(`it is cut off after entry ${count}: export it again`);
}

function requestOf(entry: Fields, attachments: Attachments): RecordedRequest {
  const [request, response] = [fieldsOf(entry["request"]), fieldsOf(entry["response"])];
  const [post, content] = [fieldsOf(request["postData"]), fieldsOf(response["content"])];
  const status = Number(response["status"]);
  const headers = Object.fromEntries(headersOf(request, post));
  // HTTP/2 sends each cookie in a header of its own.
  const cookies = headersOf(request, {}).flatMap(([name, value]) => (name === "cookie" ? value : []));
  const isMultipart = headers["content-type"]?.startsWith("multipart/") === true;
  const fields = listOf(post["params"]).map((each) => fieldOf(fieldsOf(each), isMultipart));
  const responseHeaders = headersOf(response, content);
  const isText = !/^(?:image|font|audio|video)\/|script|css|wasm/.test(textOf(content["mimeType"]));
  const isEmpty = responseHeaders.some(([name, value]) => name === "content-length" && value === "0");
  let text = isEmpty ? "" : undefined;
  if (isText) text ??= textIn(content, attachments);
  return {
    atMs: Date.parse(textOf(entry["startedDateTime"])) + Math.max(0, Number(entry["time"]) || 0) || undefined,
    method: textOf(request["method"]).toUpperCase(),
    url: textOf(request["url"]),
    headers: { ...headers, ...(cookies.length > 0 && { cookie: cookies.join("; ") }) },
    body: textIn(post, attachments) ?? (fields.length > 0 ? fields : undefined),
    // Status 0 or -1 means that the request was cancelled or blocked, and a 304 only repeats an older
    // response.
    response: status > 0 && status !== 304 ? { status, headers: responseHeaders, text } : undefined,
    resourceType: textOf(entry["_resourceType"]),
    messageCount: listOf(entry["_webSocketMessages"]).filter((each) => fieldsOf(each)["type"] === "send")
      .length,
  };
}

/** Returns the headers with lower-case names, omitting HTTP/2 pseudo-headers. */
function headersOf(message: Fields, { mimeType }: Fields): [string, string][] {
  const headers = listOf(message["headers"])
    .map(fieldsOf)
    .map(({ name, value }): [string, string] => [textOf(name).toLowerCase(), textOf(value)])
    .filter(([name]) => !name.startsWith(":"));
  return textOf(mimeType) === "" ? headers : [["content-type", textOf(mimeType)], ...headers];
}

/** Decodes a form field, which Chrome leaves percent-encoded. */
function fieldOf({ name, value, fileName }: Fields, isMultipart: boolean): FormField {
  const plain = (text: unknown): string =>
    isMultipart ? textOf(text) : unescape(textOf(text).replaceAll("+", " "));
  return [
    plain(name),
    fileName !== undefined || value === "(binary)" ? { $file: textOf(fileName) } : plain(value),
  ];
}

function textIn({ text, encoding, _file }: Fields, attachments: Attachments): string | undefined {
  const bytes = typeof _file === "string" ? attachments(_file) : undefined;
  if (bytes !== undefined) return Buffer.from(bytes).toString();
  if (typeof text !== "string" || text === "" || text.length > BODY_BYTES_MAX) return undefined;
  return encoding === "base64" ? Buffer.from(text, "base64").toString() : text;
}
