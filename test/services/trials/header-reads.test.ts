import { IncomingMessage } from "node:http";
import { Socket } from "node:net";
import { inspect } from "node:util";
import { expect, test } from "vitest";
import { watchHeader } from "../../../sim/services/nodejs/http/header-reads.ts";

type Parsed = IncomingMessage & { _addHeaderLines(lines: string[], count: number): void };
type Use = (request: IncomingMessage) => unknown;

function isRead(use: Use, counts = true): boolean {
  const request = new IncomingMessage(new Socket());
  const stop = watchHeader("idempotency-key", () => counts);
  try {
    (request as Parsed)._addHeaderLines(["host", "api", "Idempotency-Key", "k"], 4);
    use(request);
  } catch (error) {
    stop();
    throw error;
  }
  return stop();
}

const asFetch = ({ headers }: IncomingMessage): Headers => new Headers(headers as Record<string, string>);
const byName: Use = ({ headers }) => headers["idempotency-key"];

test.each<[string, Use]>([
  ["headers", byName],
  ["Headers.get", (request) => asFetch(request).get("Idempotency-Key")],
  ["a name beside a logger", (request) => [JSON.stringify(request.headers), byName(request)]],
])("reading the Idempotency-Key header through %s is detected", (_, use) => {
  expect([isRead(use), isRead(use, false)]).toEqual([true, false]);
});

test.each<[string, Use]>([
  ["another header", ({ headers }) => headers.host],
  ["a copy", ({ headers }) => ({ ...headers })],
  ["JSON", ({ headers }) => JSON.stringify(headers)],
  ["printing", ({ headers }) => inspect(headers)],
  [
    "a loop over Headers",
    (request) => [...asFetch(request).keys()].map(Headers.prototype.get, asFetch(request)),
  ],
])("%s does not count as reading the Idempotency-Key header", (_, use) => {
  expect(isRead(use)).toBe(false);
});
