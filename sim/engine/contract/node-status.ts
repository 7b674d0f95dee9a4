/** The status of nodes as an operator's monitoring sees it, together with the simulator's ground truth. */
import type { KnownMembers } from "./members.ts";

/** The status of one node. All counts start at 0 in each incarnation. */
export interface NodeStatus {
  /** The response of the readiness probe: null if the node is ready, or else the reason. */
  readonly whyNotReady: string | null;
  /**
   * How many log writes and syncs the disk has rejected since the node started. The simulator counts them,
   * not the node.
   */
  readonly rejectedWrites: number;
  readonly metrics: Alarms;
  readonly events: Alarms;
  /** Whether the node's latest event about its disk says that it cannot write. */
  readonly isWriteAlarmOn: boolean;
}

/** How often a node has reported each kind of trouble. */
export interface Alarms {
  readonly writeFailures: number;
  readonly discards: number;
}

export interface StatusSample extends NodeStatus {
  readonly incarnation: number;
  readonly atUs: number;
  readonly members: KnownMembers | null;
  /** The value that the node stores for each key, or null for a tombstone. */
  readonly stored: ReadonlyMap<string, string | null>;
}

/** Each machine's status samples, in time order. There are no samples while a node is down or starting. */
export type StatusSamples = ReadonlyMap<string, readonly StatusSample[]>;
