/**
 * Rewrites a request into the one form that S3rver understands: the bucket in the path, its own access key,
 * and a plain body.
 */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";

export interface S3Request {
  readonly method: string;
  /** The percent-encoded path, in the form `/BUCKET/KEY`. */
  readonly path: string;
  /** The query string including its `?`, or an empty string. */
  readonly query: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

const ACCESS_KEY = "S3RVER";
/** Matches the access key in an AWS Signature Version 4 or Version 2 header. */
const KEY_IN_HEADER = /(?<=Credential=)[^/]*|(?<=^AWS )[^:]*/;
const KEY_IN_QUERY = /(?<=[?&]X-Amz-Credential=).*?(?=%2F|\/)|(?<=[?&]AWSAccessKeyId=)[^&]*/i;

/**
 * @param host the name of the S3 machine
 * @returns null if the body is malformed
 */
export function normalizeRequest(incoming: IncomingMessage, bytes: Buffer, host: string): S3Request | null {
  const { method = "GET", url = "/" } = incoming;
  const { expect: _, connection: __, "transfer-encoding": ___, ...headers } = incoming.headers;
  const isChunked = String(headers["x-amz-content-sha256"]).startsWith("STREAMING-");
  const body = isChunked ? joinChunks(bytes) : bytes;
  if (body === null) return null;
  if (isChunked) {
    headers["x-amz-content-sha256"] = "UNSIGNED-PAYLOAD";
    const others = headers["content-encoding"]?.split(/\s*,\s*/).filter((name) => name !== "aws-chunked");
    if (others?.length) headers["content-encoding"] = others.join();
    else delete headers["content-encoding"];
  }
  headers["content-length"] = String(body.length);
  headers.authorization &&= headers.authorization.replace(KEY_IN_HEADER, ACCESS_KEY);

  const [name = ""] = (headers.host ?? "").split(":");
  const bucket = name.endsWith(`.${host}`) ? name.slice(0, -host.length - 1) : null;
  if (bucket !== null) headers.host = headers.host?.slice(bucket.length + 1);
  const [path = ""] = url.split("?");
  const query = url.slice(path.length).replace(KEY_IN_QUERY, ACCESS_KEY);
  return { method, path: bucket === null ? path : `/${bucket}${path}`, query, headers, body };
}

/**
 * Decodes the `aws-chunked` encoding that the AWS SDKs use for streams. Signatures and trailing checksums are
 * ignored.
 */
function joinChunks(bytes: Buffer): Buffer | null {
  const chunks: Buffer[] = [];
  for (let at = 0; ;) {
    const lineEnd = bytes.indexOf("\r\n", at);
    const length = Number.parseInt(bytes.toString("latin1", at, lineEnd), 16);
    if (lineEnd < 0 || !(length >= 0)) return null;
    if (length === 0) return Buffer.concat(chunks);
    chunks.push(bytes.subarray(lineEnd + 2, lineEnd + 2 + length));
    at = lineEnd + length + 4;
  }
}
