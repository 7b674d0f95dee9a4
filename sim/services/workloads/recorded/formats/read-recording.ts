/** Reads a recording, detecting the format from its content. */
import { createReadStream, readFileSync, statSync } from "node:fs";
import { decodeStream, decodeText, TextError } from "@phyxius/text";
import { unpack } from "../../../../engine/files/unpack.ts";
import { WorkloadError } from "../../generated-workload.ts";
import { parsedJson } from "../../openapi/json.ts";
import { type Attachments, BODY_BYTES_MAX, readHar } from "./har.ts";
import type { RecordedRequest } from "./recorded-request.ts";
import { readInput, statInput } from "../../../nodejs/files/inputs.ts";
import { basename, dirname, join, resolve } from "../../../nodejs/host/paths.ts";

const MB = 1_000_000;
const HAR_BYTES_MAX = 500 * MB;
/** The size limit for formats other than HAR, which are read into memory whole. */
const TEXT_BYTES_MAX = 20 * MB;
const PIECE_BYTES = 1 << 20;
const SNIFF_LENGTH = 4096;

/**
 * Calls `onRequest` with each request in a HAR file (also zipped or gzipped), a `curl` script or a Postman
 * collection.
 *
 * @param name the file name for error messages, which never quote the content
 * @param onLeftOut called for each line that cannot be parsed
 * @returns the file's text instead, if it is a request file as written by `init`
 * @throws WorkloadError
 */
export async function readRecording(
  path: string,
  name: string,
  onRequest: (request: RecordedRequest) => void,
  onLeftOut: (problem: string) => void,
): Promise<string | undefined> {
  try {
    if (statSync(path).size > HAR_BYTES_MAX) throw tooLarge(HAR_BYTES_MAX);
    const { bytes, attachments } = await open(path);
    const pieces = decodeStream(limited(bytes));
    let text = "";
    const readTo = async (length: number): Promise<void> => {
      while (text.length < length) {
        const next = await pieces.next();
        if (next.done === true) return;
        text += next.value;
      }
    };
    try {
      await readTo(SNIFF_LENGTH);
      if (/^\s*\{\s*(?:"[^"]*"\s*:\s*"[^"]*"\s*,\s*)*"log"\s*:/.test(text)) {
        await readHar(following(text, pieces), attachments, onRequest);
        return undefined;
      }
      await readTo(TEXT_BYTES_MAX);
    } finally {
      await pieces.return(undefined);
    }
    if (text.length >= TEXT_BYTES_MAX) throw tooLarge(TEXT_BYTES_MAX);
    if (/^["']?(?:requests|signIn)["']? *:/m.test(text)) return text;
    const { requests, leftOut = [] } = await requestsIn(text, dirname(path));
    if (requests.length === 0 && leftOut.length > 0) throw new WorkloadError(leftOut.join("; "));
    for (const request of requests) onRequest(request);
    for (const problem of leftOut) onLeftOut(problem);
    return undefined;
  } catch (error) {
    if (error instanceof TextError) throw new WorkloadError(error.describe(name));
    if (error instanceof WorkloadError) throw new WorkloadError(`${name}: ${error.message}`);
    const { code, syscall } = error as NodeJS.ErrnoException;
    throw syscall === undefined ? error : new WorkloadError(`cannot read ${name} (${code})`);
  }
}

const tooLarge = (limit: number): WorkloadError =>
  new WorkloadError(
    `it is larger than the limit of ${limit / MB} MB: record less, or export only the requests to the service`,
  );

async function requestsIn(
  text: string,
  folder: string,
): Promise<{ requests: RecordedRequest[]; leftOut?: string[] }> {
  const hasCurl = /\bcurl\b/i.test(text);
  // A shell script may also start with `[` or `{`, so text that contains `curl` needs a stricter test for
  // JSON.
  if ((hasCurl ? /^[\s[]*\{\s*"/ : /^\s*[[{]/).test(text)) {
    const document = parsedJson(text);
    if (document === undefined)
      throw new WorkloadError("it is not valid JSON, or it is cut off: export it again");
    return { requests: (await import("./postman.ts")).parsePostman(document) };
  }
  if (hasCurl)
    return (await import("./curl.ts")).readCurl(
      text,
      (name) => namedFile(resolve(folder, name)) ?? namedFile(resolve(name)),
    );
  if (text.trim() === "") throw new WorkloadError("it is empty");
  throw new WorkloadError(
    /Invoke-WebRequest|\bfetch\(/.test(text)
      ? 'in the browser, choose "Copy as cURL" in place of PowerShell or fetch'
      : "expected a HAR file, curl commands, a Postman collection, or the requests that init writes",
  );
}

/** Reads a file that a script refers to, as in `-d @body.json`. */
function namedFile(path: string): string | undefined {
  let bytes: Buffer | undefined;
  try {
    const found = statInput(path);
    if (found?.isFile() !== true || found.size > BODY_BYTES_MAX) return undefined;
    bytes = readInput(path);
    // Line endings are part of the body, so normalize only Windows encodings (UTF-16, or UTF-8 with a BOM).
    return bytes.includes(0) || bytes[0] === 0xef ? decodeText(bytes) : bytes.toString();
  } catch {
    return bytes?.toString().replaceAll("\0", "\uFFFD");
  }
}

async function* following(first: string, rest: AsyncIterable<string>): AsyncGenerator<string> {
  yield first;
  yield* rest;
}

/** Decompresses with a size limit, since a small file may expand to any size. */
async function* limited(bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let count = 0;
  for await (const piece of unpack(bytes)) {
    if ((count += piece.length) > HAR_BYTES_MAX) throw tooLarge(HAR_BYTES_MAX);
    for (let at = 0; at < piece.length; at += PIECE_BYTES) yield piece.subarray(at, at + PIECE_BYTES);
  }
}

async function open(
  path: string,
): Promise<{ bytes: Parameters<typeof limited>[0]; attachments: Attachments }> {
  const beginning = Buffer.concat(await createReadStream(path, { end: 3 }).toArray());
  if (beginning.toString("latin1") === "PK\x03\x04") return openZip(path);
  function attachments(name: string): Uint8Array | undefined {
    const file = join(dirname(path), basename(name));
    const found = statSync(file, { throwIfNoEntry: false });
    return found?.isFile() === true && found.size <= BODY_BYTES_MAX ? readFileSync(file) : undefined;
  }
  return { bytes: createReadStream(path, { highWaterMark: PIECE_BYTES }), attachments };
}

async function openZip(path: string): ReturnType<typeof open> {
  const { unzipSync } = await import("fflate");
  const isHar = (name: string): boolean => name.endsWith(".har") && !name.startsWith("__MACOSX/");
  const archive = readFileSync(path);
  let byteCount = 0;
  let files: Record<string, Uint8Array>;
  try {
    files = unzipSync(archive, {
      filter({ name, originalSize }) {
        const isBody =
          originalSize <= BODY_BYTES_MAX && !/\.(?:m?js|css|png|jpe?g|gif|webp|svg|woff2?)$/.test(name);
        if (!isHar(name) && !isBody) return false;
        if ((byteCount += originalSize) > HAR_BYTES_MAX) throw tooLarge(HAR_BYTES_MAX);
        return true;
      },
    });
  } catch (error) {
    throw error instanceof WorkloadError
      ? error
      : new WorkloadError("the zip file is damaged or cut off: copy it again");
  }
  const har = files[Object.keys(files).find(isHar) ?? ""];
  if (har === undefined)
    throw new WorkloadError(
      "the zip file has no .har file in it: in Playwright, use recordHar, and not a trace",
    );
  return { bytes: [har], attachments: (name) => (Object.hasOwn(files, name) ? files[name] : undefined) };
}
