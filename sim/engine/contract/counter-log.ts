/**
 * Collects the counters and gauges that machines report, so that invariants can compare counters with journal
 * entries and client operations, and gauges with their bounds.
 */
import type { Mutable } from "../kernel/collections.ts";
import type { SystemNote } from "./system-note.ts";
import type { Operation, OperationKind } from "./history.ts";
import { byIncarnation } from "./by-incarnation.ts";

/** A counter that a machine reports, and the observed events whose number it must equal. */
export interface Tally {
  /** The system's name for the counter, such as "hits". */
  readonly name: string;
  readonly count: number;
  /**
   * The types of journal entries whose total must equal `count`. An entry counts as one, or as its `amount`.
   */
  readonly entries?: readonly string[];
  /** The client operations whose number must equal `count`. */
  readonly answers?: {
    /**
     * The kinds of operation to count. An operation that received no response may or may not be included in
     * `count`.
     */
    readonly kinds: readonly OperationKind[];
    /** Whether a completed operation must be counted, or `perhaps` if its response does not show that. */
    readonly counts: (answered: Operation) => boolean | "perhaps";
  };
}

/** A quantity of a machine that has an upper bound, such as the records in its store. */
export interface Gauge {
  /** A plural noun for the quantity, such as "records". */
  readonly name: string;
  readonly level: number;
  readonly max: number;
}

/** The reading of a gauge that was highest relative to its bound. */
export interface GaugePeak extends Gauge {
  readonly atUs: number;
}

/** What one incarnation of a machine reported. */
export interface IncarnationAccount {
  readonly machine: string;
  readonly incarnation: number;
  /** The counters when the incarnation ended. */
  readonly tallies: readonly Tally[];
  /** The total amount that journal entries reported, by entry type. */
  readonly told: ReadonlyMap<string, number>;
  readonly peaks: readonly GaugePeak[];
}

export interface CounterSource {
  tallies?(): readonly Tally[];
  gauges?(): readonly Gauge[];
}

export interface CounterLog {
  note(machine: string, incarnation: number, note: SystemNote): void;
  /** Reads a machine's gauges, and updates their peaks. */
  look(machine: string, incarnation: number, node: CounterSource, atUs: number): void;
  /** Reads a machine's final counters, when its process ends or when the run ends while it is still up. */
  close(machine: string, incarnation: number, node: CounterSource, atUs: number): void;
  /** Returns the account of each incarnation, in the order in which they were first seen. */
  incarnations(): readonly IncarnationAccount[];
}

function peakOf<Peak extends Gauge>(peaks: readonly Peak[], name: string): Peak | undefined {
  return peaks.find((peak) => peak.name === name);
}

export function createCounterLog(): CounterLog {
  const incarnations = byIncarnation(() => ({
    tallies: [] as readonly Tally[],
    told: new Map<string, number>(),
    peaks: [] as Mutable<GaugePeak>[],
  }));

  function look(machine: string, incarnation: number, node: CounterSource, atUs: number): void {
    const gauges = node.gauges?.();
    if (gauges === undefined) return;
    const { peaks } = incarnations.of(machine, incarnation);
    for (let place = 0; place < gauges.length; place++) {
      const { name, level, max } = gauges[place] as Gauge;
      const peak = place < peaks.length && peaks[place]?.name === name ? peaks[place] : peakOf(peaks, name);
      // Update peaks in place to avoid allocation, because gauges are read after every operation.
      if (peak === undefined) peaks.push({ name, level, max, atUs });
      // Compare the distances to the bound instead of the levels, because the bound may change.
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
