/** Detects audit events that always indicate a bug, even though the node keeps running. */
import type { CacheEvent } from "../../../src/index.ts";
import type { Plan } from "../../engine/contract/plan.ts";

/**
 * Reports a background process that threw, unless a fault was injected. The node restarts such a process,
 * which hides the bug.
 */
export function failedByItself(event: CacheEvent): string | null {
  if (event.type !== "cache.background.failure" || event.error.endsWith("was made to fail")) return null;
  return `the background process "${event.process}" threw an error: ${event.error}`;
}

/** Nodes of one release share a wire version, so they must never report each other as incompatible. */
export function falselyIncompatible(event: CacheEvent, { releases }: Pick<Plan, "releases">): string | null {
  if (event.type !== "cache.node.incompatible" || releases !== undefined) return null;
  return `it does not understand ${event.nodeId}: ${event.error}`;
}
