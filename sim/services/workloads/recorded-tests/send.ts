/** Sends a test's request with its own headers and bytes. `fetch` would add headers, and replace `Host`. */
import type * as http from "node:http";
import type { Data } from "../../../engine/contract/history.ts";
import { jsonOrText } from "../../stores/store.ts";
import type { StartedInstance } from "../../nodejs/start-instance.ts";
import { Body } from "../../wire/http-body.ts";
import { decoded } from "../recorded/script/decode-request.ts";
import type { TestRequest } from "./suite.ts";

/** Headers that describe the test's original connection, and so are not replayed. */
const OF_CONNECTION = new Set(["connection", "keep-alive", "transfer-encoding", "content-length", "expect"]);
const RESPONSE_BYTES_MAX = 2_000_000;

interface Target {
  readonly host: string;
  readonly port: number;
  readonly signal: AbortSignal;
}

interface Output {
  readonly status: number;
  readonly body: Data;
}

function sendOnce(clients: StartedInstance, request: TestRequest, target: Target): Promise<Output> {
  const { method, path } = request;
  const bytes = Buffer.from(request.body, "base64");
  const headers = Object.fromEntries(request.headers.filter(([name]) => !OF_CONNECTION.has(name)));
  if (bytes.length > 0) headers["content-length"] = String(bytes.length);
  return new Promise((resolve, reject) => {
    const { request: begin } = clients.builtIn("http") as typeof http;
    begin({ ...target, method, path, headers, agent: false }, (response) => {
      const answer = new Body(RESPONSE_BYTES_MAX);
      response.on("data", answer.add).on("error", reject);
      response.on("end", () => {
        const text = answer.bytes(response.headers["content-encoding"]).toString();
        resolve({ status: response.statusCode ?? 0, body: jsonOrText(text) });
      });
    })
      .on("error", reject)
      .end(bytes);
  });
}

/**
 * Retries once from a new client address after a 429. @throws if the outcome is unknown (5xx or network
 * error)
 */
export async function send(clients: StartedInstance, request: TestRequest, target: Target): Promise<Output> {
  let output = await sendOnce(clients, request, target);
  if (output.status === 429) {
    clients.machine.sockets.addAddress?.();
    output = await sendOnce(clients, request, target);
  }
  if (output.status < 500) return output;
  const text = typeof output.body === "string" ? output.body : JSON.stringify(output.body);
  throw new Error(`HTTP ${output.status} ${text.replaceAll(/<head\b.*?<\/head>|<[^<>]*>/gs, " ")}`);
}

/**
 * Returns the values that the request sends, so that the checks can distinguish client data from
 * server-generated data.
 */
export function valuesOf({ method, path, headers, body: base64 }: TestRequest): Data {
  const url = new URL(`http://service/${path.slice(1)}`);
  const text = Buffer.from(base64, "base64").toString() || undefined;
  const { query, body = null } = decoded(
    { method, url: url.href, headers: Object.fromEntries(headers), body: text },
    url,
  );
  return { path: url.pathname.split("/").slice(1), query, body } as Data;
}
