/** The steps of one attempt of a request, for each way to use a cache. */
import type { ApplicationSettings } from "../../engine/contract/application.ts";

/** What a cache call returned. A read has `hit` if the cache had a value, and `loaded` if the value came from a loader. */
export interface CacheResponse {
  readonly error: string | null;
  readonly hit?: string | undefined;
  readonly loaded?: string | undefined;
}

/** After the attempt has timed out, no `then` is called. */
export interface Attempt {
  callCache(f: "get" | "set" | "delete" | "getOrLoad", then?: (response: CacheResponse) => void): void;
  /** A query that fails ends the attempt. */
  queryOrigin(kind: "read" | "write", then: () => void): void;
  readonly end: (response: CacheResponse) => void;
}

type Steps = (attempt: Attempt) => void;

const DONE: CacheResponse = { error: null };

/** A cache that cannot be read counts as a miss. The response does not wait until the value is stored. */
const readAside: Steps = (attempt) =>
  attempt.callCache("get", (response) => {
    if (response.hit !== undefined) return attempt.end(response);
    attempt.queryOrigin("read", () => {
      attempt.callCache("set");
      attempt.end(DONE);
    });
  });

const writeAndInvalidate: Steps = (attempt) =>
  attempt.queryOrigin("write", () => attempt.callCache("delete", attempt.end));

const ACCESS_PATTERNS: Readonly<Record<ApplicationSettings["reads"], { read: Steps; write: Steps }>> = {
  "cache-aside": { read: readAside, write: writeAndInvalidate },
  getOrLoad: { read: (attempt) => attempt.callCache("getOrLoad", attempt.end), write: writeAndInvalidate },
  direct: {
    read: (attempt) => attempt.queryOrigin("read", () => attempt.end(DONE)),
    write: (attempt) => attempt.queryOrigin("write", () => attempt.end(DONE)),
  },
};

/** @param reads null without an origin, where a request is a single cache call */
export function stepsOf(reads: ApplicationSettings["reads"] | null, f: string): Steps {
  const isRead = f === "get" || f === "getOrLoad";
  if (reads !== null) return ACCESS_PATTERNS[reads][isRead ? "read" : "write"];
  return (attempt) => attempt.callCache(isRead ? "get" : f === "delete" ? f : "set", attempt.end);
}
