/** What machines recorded about each other's health, in the order in which they recorded it. */
import type { CheckedPeer } from "./system-note.ts";

export interface HealthNote extends CheckedPeer {
  readonly atUs: number;
}

/** The records of one incarnation of a machine. */
export interface IncarnationHealth {
  readonly machine: string;
  readonly incarnation: number;
  readonly notes: readonly HealthNote[];
}

interface Incarnation extends IncarnationHealth {
  readonly notes: HealthNote[];
}

export interface HealthLedger {
  note(machine: string, incarnation: number, atUs: number, notes: readonly CheckedPeer[]): void;
  /** In the order of their first records. */
  incarnations(): readonly IncarnationHealth[];
}

export function createHealthLedger(): HealthLedger {
  const incarnations: Incarnation[] = [];
  /** The last incarnation of each machine. Earlier ones cannot record anything any more. */
  const latest = new Map<string, Incarnation>();
  return {
    note(machine, incarnation, atUs, notes) {
      let health = latest.get(machine);
      if (health?.incarnation !== incarnation) {
        health = { machine, incarnation, notes: [] };
        incarnations.push(health);
        latest.set(machine, health);
      }
      for (const { peer, latencyMs, status, meanMs } of notes) {
        health.notes.push({ peer, latencyMs, status, meanMs, atUs });
      }
    },
    incarnations: () => incarnations,
  };
}
