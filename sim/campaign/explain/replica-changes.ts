import type { Snapshot } from "../../engine/contract/system-node.ts";
import type { TraceEvent } from "../../engine/kernel/trace-sink.ts";
import type { States } from "../../engine/trace/state-recording.ts";
import { briefData } from "./brief-data.ts";

/** A change of one replica's copy of a key, or of its protocol variables. */
export interface ReplicaChange {
  readonly machine: string;
  readonly timeUs: number;
  readonly activity: string;
  /**
   * The index of the event that made the change or, if the change has no trace event, of the last event
   * before it.
   */
  readonly event: number;
  /** True if the trace has no event for this change, as when a timer only modifies memory. */
  readonly isSilent: boolean;
  readonly isDown: boolean;
  /** True if this is the replica's state at its first start. */
  readonly isInitial: boolean;
  /**
   * The new value and version, or null if the replica no longer has the key. Absent if its copy is unchanged.
   */
  readonly copy?: string | null;
  /** The variables that changed, such as `view=2`. */
  readonly variables: readonly string[];
}

/**
 * Finds changes by comparing state snapshots, so it works for any policy. With a null `key`, it follows only
 * variables.
 */
export function replicaChanges(
  events: readonly TraceEvent[],
  { transitions = [] }: States,
  key: string | null,
): ReplicaChange[] {
  const known = new Map<string, { readonly snapshot: Snapshot | null; readonly copy: string | null }>();
  // Whether any snapshot shows a copy of the key. If none does, the policy may not expose its data, so a
  // missing copy after a restart is not reported.
  const isKeyVisible =
    key !== null && transitions.some(({ snapshot }) => typeof snapshot?.copyOf?.(key) === "string");
  const changes: ReplicaChange[] = [];
  for (const { machine, snapshot, step, event } of transitions) {
    const before = known.get(machine);
    const copy = key === null ? null : (snapshot?.copyOf?.(key) ?? null);
    known.set(machine, { snapshot, copy });
    const isDown = snapshot === null;
    const isRestart = before?.snapshot === null && isKeyVisible;
    const isCopyChanged = isRestart || copy !== (before?.copy ?? null);
    const variables = isDown ? [] : changedVariables(before?.snapshot?.variables, snapshot.variables);
    if (!isCopyChanged && variables.length === 0 && !(isDown && before?.snapshot?.copyOf !== undefined))
      continue;
    const own = step.events.filter((index) => events[index]?.machine === machine);
    const trigger = isDown
      ? (own.find((index) => events[index]?.kind === "machine.crash") ?? own.at(-1))
      : own[0];
    changes.push({
      machine,
      timeUs: step.timeUs,
      activity: step.activity,
      event: trigger ?? Math.max(0, event),
      isSilent: trigger === undefined,
      isDown,
      isInitial: before === undefined,
      ...(isCopyChanged && { copy }),
      variables,
    });
  }
  return changes;
}

function changedVariables(before: Snapshot["variables"] = {}, after: Snapshot["variables"] = {}): string[] {
  if (before === after) return [];
  return Object.keys({ ...before, ...after })
    .filter((name) => JSON.stringify(before[name]) !== JSON.stringify(after[name]))
    .map((name) => `${name}=${briefData(after[name])}`);
}
