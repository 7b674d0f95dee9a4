import type { Snapshot } from "../../engine/contract/system-node.ts";
import type { TraceEvent } from "../../engine/kernel/trace-sink.ts";
import type { States } from "../../engine/trace/state-recording.ts";
import { briefData } from "./brief-data.ts";

/** A change of one replica's copy of a key, or of its protocol variables. */
export interface ReplicaChange {
  readonly machine: string;
  readonly timeUs: number;
  readonly activity: string;
  /** The event that made the change. For a silent change, the last event before it. */
  readonly event: number;
  /** True if the trace has no event for it, as when a timer only changes memory. */
  readonly isSilent: boolean;
  readonly isDown: boolean;
  /** True for the state in which the replica first starts. */
  readonly isInitial: boolean;
  /** The new value and version, or null if the replica has no copy now. Missing if the copy is unchanged. */
  readonly copy?: string | null;
  /** The variables that changed, such as `view=2`. */
  readonly variables: readonly string[];
}

/** Compares the recorded states, so it needs no knowledge of a policy's messages. Without a key, it follows only variables. */
export function replicaChanges(
  events: readonly TraceEvent[],
  { transitions = [] }: States,
  key: string | null,
): ReplicaChange[] {
  const known = new Map<string, { readonly snapshot: Snapshot | null; readonly copy: string | null }>();
  // "No copy" after a restart would be misleading for a policy that does not expose its data.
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
