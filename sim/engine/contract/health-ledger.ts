/** One health check that a machine recorded for a peer, with its time. */
import type { CheckedPeer } from "./system-note.ts";
import { byIncarnation } from "./by-incarnation.ts";

export interface HealthNote extends CheckedPeer {
  readonly atUs: number;
}

/** The health checks that one incarnation of a machine recorded, in time order. */
export interface IncarnationHealth {
  readonly machine: string;
  readonly incarnation: number;
  readonly notes: readonly HealthNote[];
}

export interface HealthLedger {
  note(machine: string, incarnation: number, atUs: number, notes: readonly CheckedPeer[]): void;
  /** Returns the health checks of each incarnation, in the order of their first checks. */
  incarnations(): readonly IncarnationHealth[];
}

export function createHealthLedger(): HealthLedger {
  const incarnations = byIncarnation(() => ({ notes: [] as HealthNote[] }));
  return {
    note(machine, incarnation, atUs, notes) {
      const health = incarnations.of(machine, incarnation);
      for (const { peer, latencyMs, status, meanMs } of notes) {
        health.notes.push({ peer, latencyMs, status, meanMs, atUs });
      }
    },
    incarnations: () => incarnations.all,
  };
}
