/** Runs the S3rver package on a Unix socket, storing its data on the simulated machine's disk. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import http, { type IncomingHttpHeaders, type IncomingMessage, type RequestListener } from "node:http";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { buffer } from "node:stream/consumers";
import type { S3Object } from "../store-access.ts";
import type { S3Request } from "./s3-request.ts";

export interface S3Response {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export type Send = (request: S3Request) => Promise<S3Response>;

type S3rver = new (options: object) => { configureBuckets(): Promise<unknown>; callback(): RequestListener };

const FOLDER = "/tmp/cache-sim-buckets";
const SOCKET = `${FOLDER}.sock`;
/** The suffixes that S3rver appends to an object's key to name its files. */
const SUFFIX = { body: "._S3rver_object", headers: "._S3rver_metadata.json", md5: "._S3rver_object.md5" };

/** @param main the main file of the S3rver package */
export async function startS3rver(main: string, buckets: readonly string[]): Promise<Send> {
  mkdirSync(FOLDER, { recursive: true });
  const app = new (createRequire(main)(main) as S3rver)({
    directory: FOLDER,
    silent: true,
    vhostBuckets: false,
    allowMismatchedSignatures: true,
    configureBuckets: buckets.map((name) => ({ name })),
  });
  await app.configureBuckets();
  http.createServer({ keepAliveTimeout: 0 }, app.callback()).listen(SOCKET);
  const agent = new http.Agent({ keepAlive: true });
  return async ({ method, path, query, headers, body }) => {
    const request = http.request({ socketPath: SOCKET, agent, method, path: path + query, headers });
    const [response] = (await once(
      request.end(body).on("error", () => {}),
      "response",
    )) as [IncomingMessage];
    const { connection: _, ...kept } = response.headers;
    return { status: response.statusCode as number, headers: kept, body: await buffer(response) };
  };
}

export function readObjects(): S3Object[] {
  const paths = readdirSync(FOLDER, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(SUFFIX.body))
    .map((name) => name.slice(0, -SUFFIX.body.length))
    .filter((path) => existsSync(`${FOLDER}/${path}${SUFFIX.headers}`));
  return paths.toSorted().map((path) => {
    const [bucket = "", ...key] = path.split("/");
    const body = readFileSync(`${FOLDER}/${path}${SUFFIX.body}`);
    const headers = JSON.parse(
      readFileSync(`${FOLDER}/${path}${SUFFIX.headers}`, "utf8"),
    ) as S3Object["headers"];
    return { bucket, key: key.join("/"), body, text: body.toString(), headers };
  });
}

export function writeObject(path: string, object: Pick<S3Object, "body" | "headers"> | null): void {
  const file = `${FOLDER}/${path}`;
  let folder = dirname(file + SUFFIX.body);
  mkdirSync(folder, { recursive: true });
  if (object === null) {
    for (const suffix of Object.values(SUFFIX)) rmSync(file + suffix, { force: true });
    // Remove empty folders, which S3rver would list as key prefixes.
    for (; dirname(folder) !== FOLDER && readdirSync(folder).length === 0; folder = dirname(folder))
      rmdirSync(folder);
    return;
  }
  writeFileSync(file + SUFFIX.body, object.body);
  writeFileSync(file + SUFFIX.headers, JSON.stringify(object.headers));
  writeFileSync(file + SUFFIX.md5, createHash("md5").update(object.body).digest("hex"));
}
