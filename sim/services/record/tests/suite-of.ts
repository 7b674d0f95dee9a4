/**
 * Picks out the requests to the service from all those that the tests caused, and names each one after its
 * test.
 */
import { groupBy } from "../../../engine/kernel/collections.ts";
import { relative, resolve } from "../../nodejs/host/paths.ts";
import { requestId, type TestRequest } from "../../workloads/recorded-tests/suite.ts";
import type { TestName } from "../events.ts";
import type { Capture, Captured } from "./capture.ts";

export type Answered = Captured & { readonly end: NonNullable<Captured["end"]> };

/**
 * Drops requests to mock servers. A mock gets requests only while the service is handling one, and uses no
 * database.
 */
export function withoutMocks(all: readonly Answered[]): Answered[] {
  const isInner = (inner: Answered): boolean =>
    inner.isBesideAnother ||
    (inner.process.peers.every(({ protocol }) => protocol === "http") &&
      all.some(
        ({ process, atMs, end }) =>
          process !== inner.process &&
          atMs <= inner.atMs &&
          inner.end.atMs <= end.atMs &&
          process.peers.some(({ port }) => port === inner.port),
      ));
  const mocks = new Set(
    [...groupBy(all, ({ server }) => server)].flatMap(([server, own]) => (own.every(isInner) ? server : [])),
  );
  return all.filter(({ server }) => !mocks.has(server));
}

/** A tolerance for comparing timestamps, since two processes read the clock at slightly different moments. */
const SLACK_MS = 2;

export function testRequestsOf(
  served: readonly Answered[],
  sent: Capture["sent"],
  root: string,
): TestRequest[] {
  const senders = groupBy(
    sent.toSorted((a, b) => a.atMs - b.atMs),
    ({ request }) => request,
  );
  const textOf = ({ file, titles }: TestName): string =>
    [file && relative(root, resolve(file)), ...titles].filter(Boolean).join(" > ");
  const counts = new Map<string, number>();
  return served.map(({ test: own, atMs, clockMs, state, end: { url, ...request } }) => {
    const path = url.replace(/^\w+:\/\/[^/]*/, "");
    const senderOf = (line: string) =>
      senders.get(line)?.findLast((each) => each.atMs <= atMs + SLACK_MS)?.test;
    const name = own ?? senderOf(`${request.method} ${path}`) ?? senderOf("");
    const test = name === undefined ? "" : textOf(name);
    const nth = (counts.get(`${test} ${request.label}`) ?? 0) + 1;
    counts.set(`${test} ${request.label}`, nth);
    const parts = [...state.values()];
    const versions = parts.find((each) => typeof each === "string") ?? (parts.flat() as number[]);
    return {
      id: requestId(test, request.label, nth),
      test,
      path,
      ...request,
      atMs,
      clockMs,
      state: versions,
    };
  });
}
