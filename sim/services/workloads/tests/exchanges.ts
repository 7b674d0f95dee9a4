/** Records a test's request and its response, for `recorded(tests(...))`. */
import { fieldsOf, listOf, textOf } from "../openapi/json.ts";
import type { RecordedRequest } from "../recorded/formats/recorded-request.ts";
import { pairsOf } from "../encode-request.ts";

export async function fetchExchange(
  send: typeof fetch,
  request: Request,
  onExchange: (exchange: RecordedRequest) => void,
): Promise<Response> {
  const body = (await request.clone().text()) || undefined;
  const response = await send(request);
  // Do not read the body of an event stream, which never ends.
  const isStream = response.headers.get("content-type")?.startsWith("text/event-stream") === true;
  onExchange({
    method: request.method,
    url: request.url,
    headers: Object.fromEntries(request.headers),
    body,
    response: {
      status: response.status,
      headers: [...response.headers],
      text: isStream ? undefined : await response.clone().text(),
    },
  });
  return response;
}

/** supertest has no public API for reading a request, so this uses superagent's private fields. */
export function supertestExchange(test: object, service: URL): (response: object) => RecordedRequest {
  const { method, _data: data, _formData: form } = fieldsOf(test);
  // Copy the parts now, since form-data empties its list while sending. A function in the list marks the end
  // of a part.
  const parts = listOf(fieldsOf(form)["_streams"]).map((part) =>
    typeof part === "function" ? "\r\n" : textOf(part),
  );
  return (response) => {
    const { status, headers, text } = fieldsOf(response);
    const sent = fieldsOf(test)["req"] as { readonly path: string; getHeaders(): object };
    const requestHeaders = Object.fromEntries(textPairsOf(sent.getHeaders()));
    const isForm = typeof data === "object" && /urlencoded/.test(requestHeaders["content-type"] ?? "");
    return {
      method: textOf(method),
      url: service.origin + sent.path,
      headers: requestHeaders,
      body: bodyOf(parts, data, isForm),
      response: { status: Number(status), headers: textPairsOf(headers), text: textOf(text) },
    };
  };
}

const textPairsOf = (fields: unknown): [string, string][] =>
  pairsOf(fields).map(([name, value]) => [name, String(value)]);

function bodyOf(parts: readonly string[], data: unknown, isForm: boolean): RecordedRequest["body"] {
  if (parts.length > 0) return parts.join("");
  if (isForm) return textPairsOf(data);
  return typeof data === "string" ? data : JSON.stringify(data);
}
