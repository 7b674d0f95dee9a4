/**
 * Compares what machines report about themselves with what the harness saw: counters with journal entries and
 * operations, and levels with their bounds.
 */
import type { Mutable } from "../kernel/collections.ts";
import type { SystemNote } from "./system-note.ts";
import type { Operation, OperationKind } from "./history.ts";
import { byIncarnation } from "./by-incarnation.ts";

/** A counter of a machine, and what it must be equal to. */
export interface Tally {
  /** The system's name for it, such as "hits". */
  readonly name: string;
  readonly count: number;
  /**
   * The types of journal entries that must add up to the same number. An entry counts as one, or as its
   * `amount`.
   */
  readonly entries?: readonly string[];
  /** The operations of clients that must add up to the same number. */
  readonly answers?: {
    /** Operations of these kinds that got no answer may be counted or not. */
    readonly kinds: readonly OperationKind[];
    /** Whether an answered operation must be counted; `perhaps` if the answer does not tell. */
    readonly counts: (answered: Operation) => boolean | "perhaps";
  };
}

/** A quantity of a machine that has an upper bound, such as the records in its store. */
export interface Gauge {
  /** In the plural: "records". */
  readonly name: string;
  readonly level: number;
  readonly max: number;
}

/** The highest level that was seen. */
export interface GaugePeak extends Gauge {
  readonly atUs: number;
}

/** What one incarnation of a machine reported. */
export interface IncarnationAccount {
  readonly machine: string;
  readonly incarnation: number;
  /** The counters when the incarnation ended. */
  readonly tallies: readonly Tally[];
  /** By type of journal entry: how many things the entries reported. */
  readonly told: ReadonlyMap<string, number>;
  readonly peaks: readonly GaugePeak[];
}

/** What a machine can report. All of it is optional. */
export interface Accountable {
  tallies?(): readonly Tally[];
  gauges?(): readonly Gauge[];
}

export interface Accounts {
  note(machine: string, incarnation: number, note: SystemNote): void;
  /** Reads the levels of a machine. */
  look(machine: string, incarnation: number, node: Accountable, atUs: number): void;
  /** Reads the counters of an incarnation that ends, or that is up when the run ends. */
  close(machine: string, incarnation: number, node: Accountable, atUs: number): void;
  /** In the order in which they were first seen. */
  incarnations(): readonly IncarnationAccount[];
}

function peakOf<Peak extends Gauge>(peaks: readonly Peak[], name: string): Peak | undefined {
  return peaks.find((peak) => peak.name === name);
}

export function createAccounts(): Accounts {
  const incarnations = byIncarnation(() => ({
    tallies: [] as readonly Tally[],
    told: new Map<string, number>(),
    peaks: [] as Mutable<GaugePeak>[],
  }));

  function look(machine: string, incarnation: number, node: Accountable, atUs: number): void {
    const gauges = node.gauges?.();
    if (gauges === undefined) return;
    const { peaks } = incarnations.of(machine, incarnation);
    for (let place = 0; place < gauges.length; place++) {
      const { name, level, max } = gauges[place] as Gauge;
      const peak = place < peaks.length && peaks[place]?.name === name ? peaks[place] : peakOf(peaks, name);
      // A peak is updated in place, because machines are looked at after every operation and a new peak is rare.
      if (peak === undefined) peaks.push({ name, level, max, atUs });
      // What counts is the distance to the bound, because the bound may change.
      else if (level - max > peak.level - peak.max) {
        peak.level = level;
        peak.max = max;
        peak.atUs = atUs;
      }
    }
  }

  return {
    note(machine, incarnation, { type, amount = 1 }) {
      const { told } = incarnations.of(machine, incarnation);
      told.set(type, (told.get(type) ?? 0) + amount);
    },
    look,
    close(machine, incarnation, node, atUs) {
      look(machine, incarnation, node, atUs);
      const tallies = node.tallies?.();
      if (tallies !== undefined) incarnations.of(machine, incarnation).tallies = tallies;
    },
    incarnations: () => incarnations.all,
  };
}
