/** What machines recorded about each other's health, in the order in which they recorded it. */
import type { CheckedPeer } from "./system-note.ts";
import { byIncarnation } from "./by-incarnation.ts";

export interface HealthNote extends CheckedPeer {
  readonly atUs: number;
}

/** The records of one incarnation of a machine. */
export interface IncarnationHealth {
  readonly machine: string;
  readonly incarnation: number;
  readonly notes: readonly HealthNote[];
}

export interface HealthLedger {
  note(machine: string, incarnation: number, atUs: number, notes: readonly CheckedPeer[]): void;
  /** In the order of their first records. */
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
