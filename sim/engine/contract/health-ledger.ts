/** One health check that a machine recorded for a peer, with its time. */
import type { CheckedPeer } from "./system-note.ts";

export interface HealthNote extends CheckedPeer {
  readonly atUs: number;
}

/** The health checks that one incarnation of a machine recorded, in time order. */
export interface IncarnationHealth {
  readonly machine: string;
  readonly incarnation: number;
  readonly notes: readonly HealthNote[];
}
