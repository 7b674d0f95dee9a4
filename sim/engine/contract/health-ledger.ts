/** What machines recorded about each other's health, in the order in which they recorded it. */
import type { CheckedPeer } from "./system-note.ts";

export interface HealthNote extends CheckedPeer {
  readonly atUs: number;
}

/** The records of one life of a machine. */
export interface HealthLife {
  readonly machine: string;
  readonly incarnation: number;
  readonly notes: readonly HealthNote[];
}

interface Life extends HealthLife {
  readonly notes: HealthNote[];
}

export interface HealthLedger {
  note(machine: string, incarnation: number, atUs: number, notes: readonly CheckedPeer[]): void;
  /** In the order of their first records. */
  lives(): readonly HealthLife[];
}

export function createHealthLedger(): HealthLedger {
  const lives: Life[] = [];
  /** The last life of each machine. Earlier ones cannot record anything any more. */
  const latest = new Map<string, Life>();
  return {
    note(machine, incarnation, atUs, notes) {
      let life = latest.get(machine);
      if (life?.incarnation !== incarnation) {
        life = { machine, incarnation, notes: [] };
        lives.push(life);
        latest.set(machine, life);
      }
      for (const { peer, latencyMs, status, meanMs } of notes) {
        life.notes.push({ peer, latencyMs, status, meanMs, atUs });
      }
    },
    lives: () => lives,
  };
}
