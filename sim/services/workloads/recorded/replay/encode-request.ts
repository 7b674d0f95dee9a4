/** Serializes a request into its URL path, headers and body bytes. */
import {
  CONTENT_TYPES,
  DEFAULT_ACCEPT,
  encodeForm,
  encodeMultipart,
  type FormPart,
  pairsOf,
  textOrJson,
  withQuery,
} from "../../encode-request.ts";
import { type Fields, fieldsOf, textOf } from "../../openapi/json.ts";
import type { EncodedRequest } from "../../send-request.ts";
import type { HttpRequest } from "../http-request.ts";

/** A 1x1 PNG image. */
const PNG =
  "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNkYPhfDwAChwGA60e6kgAAAABJRU5ErkJggg==";

const FILE_TYPES: Fields = { pdf: "application/pdf", csv: "text/csv", json: "application/json" };
const FILE_CONTENTS: Fields = { pdf: "%PDF-1.4\n%%EOF\n", json: "{}" };

export function encoded(request: HttpRequest): Omit<EncodedRequest, "method"> {
  const { path, query, headers, encoding } = request;
  const named = Object.entries(headers).map(
    ([name, value]) => [name, textOrJson(value).replace(/^(\w+ )(?=\1)/, "")] as const,
  );
  const origin = textOf(headers["origin"]);
  return {
    target: withQuery(path, encodeForm(pairsOf(query))),
    headers: {
      accept: DEFAULT_ACCEPT,
      ...(encoding !== undefined && { "content-type": CONTENT_TYPES[encoding] }),
      ...(origin !== "" && { referer: `${origin}/` }),
      // Send this header as a proxy would, or the service will not set secure cookies.
      ...(origin.startsWith("https:") && { "x-forwarded-proto": "https" }),
      ...Object.fromEntries(named.filter(([, value]) => !/^(?:\w+ )?$/.test(value))),
    },
    body: bodyOf(request),
  };
}

function bodyOf({ headers, encoding, body }: HttpRequest): EncodedRequest["body"] {
  if (encoding === undefined || body === undefined) return null;
  if (encoding === "multipart") return encodeMultipart(pairsOf(body).map(partOf));
  if (encoding === "form") return encodeForm(pairsOf(body));
  if (encoding === "json") return JSON.stringify(body);
  return textOf(headers["content-type"]).startsWith("image/")
    ? new Uint8Array(Buffer.from(PNG, "base64"))
    : textOrJson(body);
}

/** Builds a multipart section. File uploads get dummy content. */
function partOf([name, value]: [string, unknown]): FormPart {
  const filename = fieldsOf(value)["$file"];
  if (typeof filename !== "string") return { name, content: textOrJson(value) };
  const extension = filename.replace(/^.*\./, "");
  if (/^(?:png|jpe?g|gif|webp)$/.test(extension))
    return { name, filename: "file.png", type: "image/png", content: Buffer.from(PNG, "base64") };
  const content = textOf(FILE_CONTENTS[extension]) || "text\n";
  return { name, filename, type: textOf(FILE_TYPES[extension]) || "text/plain", content };
}
