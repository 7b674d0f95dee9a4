/** Calls and their patterns in words. Each sentence says only what the bytes and their times show. */
import { basename } from "node:path";
import type { Call, LostWrite, SourceLine } from "../../engine/contract/call.ts";
import { shortened } from "../../engine/text/shortened.ts";
import { span } from "../../campaign/report/text/units.ts";
import { actorOf, idempotencyKeyOf, isRemote, type Pattern } from "../../campaign/explain/story-of-calls.ts";

const ANSWER_LENGTH_MAX = 80;
const SLOW_US = 250_000;

export const lineText = ({ file, line }: SourceLine): string => `${basename(file)}:${line}`;

/** An HTTP request names its host by itself. */
export function askedText({ protocol, kind, to, request }: Call): string {
  return protocol === "http" || protocol === "http2" || kind === "connect"
    ? request.summary
    : `${to}: ${request.summary}`;
}

/** What came of a call. */
export function outcomeText(call: Call): string {
  const { from, to, answer, problem, sentAt, receivedAt, answeredAt, endedAt } = call;
  const said = shortened(answer?.summary ?? "", ANSWER_LENGTH_MAX);
  const tookUs = (endedAt ?? sentAt).timeUs - sentAt.timeUs;
  const after = tookUs < SLOW_US ? "" : `, after ${span(tookUs / 1000)}`;
  const unanswered =
    call.kind === "connect"
      ? "no connection"
      : receivedAt === null
        ? `${to} never read it`
        : `${to} read it and did not answer`;
  const progress =
    answer === null ? unanswered : `${to} ${answeredAt === null ? "began to answer" : "answered"} ${said}`;
  switch (call.fate) {
    case "answered":
      return said + after;
    case "delivered":
      return `delivered${after}`;
    case "late": {
      const lateUs = (answeredAt?.timeUs ?? 0) - (endedAt?.timeUs ?? 0);
      return lateUs > 0
        ? `${progress}, ${span(lateUs / 1000)} after ${from} gave up`
        : `${progress}, but ${from} gave up before reading that`;
    }
    case "reset":
      return `${progress}; ${from} got ${problem ?? "a closed connection"}${after}`;
    case "crashed":
      return `${progress}; ${from} went down while it waited`;
    case "refused":
      return problem ?? "refused";
    case "lost":
      return answer === null ? progress : `${progress}; ${from} never read that`;
    case "abandoned":
    case "open":
      return progress;
  }
}

const CHANGES = {
  write: { does: "writes to", did: "wrote to", unsynced: "it" },
  rename: { does: "renames a file to", did: "renamed a file to", unsynced: "its folder" },
  removal: { does: "removes", did: "removed", unsynced: "its folder" },
} as const;

export const changeText = ({ what, file }: LostWrite): string => `${CHANGES[what].does} ${file}`;

export function lossText({ machine, what, file, source }: LostWrite): string {
  const { did, unsynced } = CHANGES[what];
  return `${machine} ${did} ${file}${source === null ? "" : ` at ${lineText(source)}`} and had not synced ${unsynced} when it went down.`;
}

export function patternText({ kind, calls }: Pattern): string {
  const [first, second, third] = calls as readonly [Call, Call, Call];
  const at = ({ source }: Call): string => (source === null ? "" : ` at ${lineText(source)}`);
  if (kind === "race") {
    const read = first.access.reads.filter((name) => second.access.writes.includes(name)).join(", ");
    return (
      `${actorOf(first)} read ${read}${at(first)} and then wrote ${third.access.writes.join(", ")}${at(third)}. ` +
      `In between, ${actorOf(second) === actorOf(first) ? "another of its requests" : actorOf(second)} ${second.transaction === null ? "wrote" : "committed its write to"} ${read}${at(second)}.`
    );
  }
  const keys = new Set(calls.map(idempotencyKeyOf));
  const key =
    keys.size > 1
      ? "with different idempotency keys"
      : keys.has(undefined)
        ? "without an Idempotency-Key header"
        : "with the same idempotency key";
  const isSame = calls.every(
    ({ request }) => request.summary === first.request.summary && request.body === first.request.body,
  );
  const times = calls.length === 2 ? "twice" : `${calls.length} times`;
  // Requests of different operations have nothing that a key could stand for.
  const isRetry =
    isRemote(first) &&
    calls.every(({ operation, parent }) => parent === null || operation === first.operation);
  const senders = [...new Set(calls.map((call) => call.from + at(call)))].join(" and ");
  return `${first.to} received ${isSame ? "the same " : ""}"${first.kind}" ${times}${isRetry ? `, ${key}` : ""}, from ${senders}.`;
}
