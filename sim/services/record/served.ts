/** Converts a request that a process served to `RecordedRequest`, the format that all recordings share. */
import type { RecordedRequest } from "../workloads/recorded/formats/recorded-request.ts";
import { isRead, labelOf } from "../workloads/recorded/http-request.ts";
import { decoded } from "../workloads/recorded/script/decode-request.ts";
import { isCall } from "../workloads/recorded/script/select-requests.ts";
import type { RecordedCall } from "./providers/watch-calls.ts";

/** Removes the content of uploaded files from a multipart body. A replay generates its own content. */
const withoutUploads = (text: string): string => {
  const [boundary] = /^--\S+/.exec(text) ?? [];
  const emptied = (part: string): string => part.replace(/^(\r\n[^\r]*filename=.*?\r\n\r\n).*/s, "$1\r\n");
  return boundary === undefined ? text : text.split(boundary).map(emptied).join(boundary);
};

export function requestOf({ atMs, method, url, status, ...exchange }: RecordedCall): RecordedRequest {
  const [body, text] = [exchange.body, exchange.answer].map((each) => Buffer.from(each, "base64").toString());
  const headers = Object.fromEntries(exchange.headers);
  const isForm = headers["content-type"]?.startsWith("multipart/") === true;
  return {
    atMs,
    method,
    url,
    headers,
    body: body ? (isForm ? withoutUploads(body) : body) : undefined,
    // Omit a 304 response, which only refers to an earlier response that the browser has kept.
    response: status === 304 ? undefined : { status, headers: exchange.answerHeaders, text },
  };
}

/**
 * Returns the request's route label and whether it is a successful write. Undefined for assets, CORS
 * preflights and streams.
 */
export function kindOf(recorded: RecordedRequest): { label: string; isWrite: boolean } | undefined {
  const url = URL.canParse(recorded.url) ? new URL(recorded.url) : undefined;
  if (url === undefined || !isCall(recorded, url)) return undefined;
  const request = decoded(recorded, url);
  return { label: labelOf(request), isWrite: !isRead(request) && (recorded.response?.status ?? 0) < 400 };
}
