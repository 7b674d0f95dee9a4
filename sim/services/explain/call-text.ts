/**
 * Describes calls and call patterns in sentences, which state only what the recorded bytes and times show.
 */
import { isRemote } from "../../campaign/report/calls/call-outcome.ts";
import { basename } from "../nodejs/host/paths.ts";
import type { Call, LostWrite, SourceLine } from "../../engine/contract/call.ts";
import type { Pattern } from "../../campaign/explain/story-of-calls.ts";
import { actorOf, idempotencyKeyOf } from "./patterns.ts";

export const lineText = ({ file, line }: SourceLine): string => `${basename(file)}:${line}`;

/**
 * Prefixes the request summary with the target machine, unless the summary already names the host, as in
 * HTTP.
 */
export function requestText({ protocol, kind, to, request }: Call): string {
  return protocol === "http" || protocol === "http2" || kind === "connect"
    ? request.summary
    : `${to}: ${request.summary}`;
}

const CHANGES = {
  write: { does: "writes to", did: "wrote to", unsynced: "it" },
  rename: { does: "renames a file to", did: "renamed a file to", unsynced: "its folder" },
  removal: { does: "removes", did: "removed", unsynced: "its folder" },
} as const;

export const changeText = ({ what, file }: LostWrite): string => `${CHANGES[what].does} ${file}`;

export function lossText({ machine, what, file, source }: LostWrite): string {
  const { did, unsynced } = CHANGES[what];
  return `${machine} ${did} ${file}${source === null ? "" : ` at ${lineText(source)}`} and had not synced ${unsynced} before the machine stopped.`;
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
  let key = keys.has(undefined) ? "without an Idempotency-Key header" : "with the same idempotency key";
  if (keys.size > 1) key = "with different idempotency keys";
  const isSame = calls.every(
    ({ request }) => request.summary === first.request.summary && request.body === first.request.body,
  );
  const times = calls.length === 2 ? "twice" : `${calls.length} times`;
  // Mention idempotency keys only for retries. They do not apply to requests of different operations.
  const isRetry =
    isRemote(first) &&
    calls.every(({ operation, parent }) => parent === null || operation === first.operation);
  const senders = [...new Set(calls.map((call) => call.from + at(call)))].join(" and ");
  return `${first.to} received ${isSame ? "the same " : ""}"${first.kind}" ${times}${isRetry ? `, ${key}` : ""}, from ${senders}.`;
}
