import type { CacheRecord } from "../base/record.ts";
import type { Version } from "../base/version.ts";
import type { Json, PolicyReply, PolicyRequest } from "../base/messages.ts";
import type { Incarnations } from "./membership/incarnations.ts";
import type { Rpc } from "../wire/transport/rpc.ts";

/** Builds a policy-specific request, which takes the node's next request number. */
export function policyRequest(
  { incarnation, rpc }: { readonly incarnation: number; readonly rpc: Rpc },
  kind: string,
  key: string,
  record: CacheRecord | null,
  body: Json,
): PolicyRequest {
  return { type: "policy", incarnation, request: rpc.nextRequest(), kind, key, record, body };
}

/**
 * Builds the reply to a policy-specific request. The first argument supplies the responding node's
 * incarnation number, and those that it knows of its peers.
 */
export function replyTo(
  { incarnation, incarnations }: { readonly incarnation: number; readonly incarnations: Incarnations },
  { request, incarnation: requester }: PolicyRequest,
  body: Json,
  record: CacheRecord | null = null,
): PolicyReply {
  const known = incarnations.restarted;
  return { type: "policy-reply", incarnation, request, requester, known, record, body };
}

export function isObject(body: Json | undefined): body is { readonly [name: string]: Json } {
  return typeof body === "object" && body !== null && !Array.isArray(body);
}

export function listOf(value: Json | undefined): readonly Json[] {
  return Array.isArray(value) ? (value as readonly Json[]) : [];
}

export function isCount(value: Json | undefined): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}

/** Parses a version without its revision. Returns null if the body is not a version. */
export function readWriteVersion(body: Json | undefined): Version | null {
  if (!isObject(body)) return null;
  const { counter, node, incarnation } = body;
  return isCount(counter) && typeof node === "string" && isCount(incarnation)
    ? { counter, node, incarnation }
    : null;
}

export function writeWriteVersion(version: Version | null): Json {
  if (version === null) return null;
  return { counter: version.counter, node: version.node, incarnation: version.incarnation };
}
