/** Audit events that always mean a bug, although the node carries on. */
import type { CacheEvent } from "../../../src/index.ts";
import type { Plan } from "../../engine/contract/plan.ts";

/** A node restarts a background process that throws, and that hides the mistake. Returns what is wrong, unless a fault has done it. */
export function failedByItself(event: CacheEvent): string | null {
  if (event.type !== "cache.background.failure" || event.error.endsWith("was made to fail")) return null;
  return `the background process "${event.process}" threw an error: ${event.error}`;
}

/** Nodes of one release share a wire version, so they must never report each other as incompatible. */
export function falselyIncompatible(event: CacheEvent, { releases }: Pick<Plan, "releases">): string | null {
  if (event.type !== "cache.node.incompatible" || releases !== undefined) return null;
  return `it does not understand ${event.nodeId}: ${event.error}`;
}
