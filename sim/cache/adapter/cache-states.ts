/** Extracts state changes, internal errors and health check results from the cache's events. */
import type { CacheEvent } from "../../../src/index.ts";
import type { AspectChange, CheckedPeer } from "../../engine/contract/system-note.ts";
import { placeOfError } from "../../engine/kernel/user-lines.ts";
import { captureStack } from "../../engine/kernel/caller.ts";

/** All states that events report, as `stateName` formats them. */
export const STATES: readonly string[] = [
  "leadership leads",
  "leadership deposed",
  "configuration changing",
  "configuration settled",
  "disk none",
  "disk whole",
  "disk damaged",
  "disk failed",
  "background failed",
  "background running",
];

type Reading<Type> = (event: Extract<CacheEvent, { readonly type: Type }>) => AspectChange;

const READINGS: { readonly [Type in CacheEvent["type"]]?: Reading<Type> } = {
  "cache.failover.completed": ({ key }) => ({ aspect: "leadership", of: key, state: "leads" }),
  "cache.failover.deposed": ({ key }) => ({ aspect: "leadership", of: key, state: "deposed" }),
  "cache.membership.changed": ({ previous }) => ({
    aspect: "configuration",
    of: "configuration",
    state: previous === null ? "settled" : "changing",
  }),
  "cache.disk.opened": ({ found }) => ({ aspect: "disk", of: "disk", state: found }),
  "cache.disk.error": () => ({ aspect: "disk", of: "disk", state: "failed" }),
  "cache.background.failure": ({ process }) => ({ aspect: "background", of: process, state: "failed" }),
  "cache.background.restarted": ({ process }) => ({ aspect: "background", of: process, state: "running" }),
};

/** Returns the state change that an event reports. Most events report none. */
export function stateIn<Type extends CacheEvent["type"]>(
  event: Extract<CacheEvent, { readonly type: Type }>,
): AspectChange | undefined {
  const { type }: { readonly type: Type } = event;
  return READINGS[type]?.(event);
}

/** Describes the event if it reports an error that can only be a bug in the cache or its policy. */
export function mistakeIn(event: CacheEvent): string | undefined {
  if (event.type === "cache.policy.error") return `its policy threw ${event.error}`;
  return event.type === "cache.node.failed" ? `it has ended its life, since ${event.error}` : undefined;
}

/** The line of a user's policy that caused the error of `mistakeIn`. Call it while the event is emitted. */
export function placeIn(event: CacheEvent): string | undefined {
  if (event.type === "cache.policy.error") return placeOfError(event.cause);
  return event.type === "cache.node.failed" ? placeOfError({ stack: captureStack() }) : undefined;
}

/** Returns the peer health results of a completed health check event, or undefined for other events. */
export function checkedIn(event: CacheEvent): CheckedPeer[] | undefined {
  if (event.type !== "cache.health_check.completed") return undefined;
  return event.nodes.map(({ nodeId, latencyMs, status, avgLatencyMs }) => {
    return { peer: nodeId, latencyMs, status, meanMs: avgLatencyMs };
  });
}
