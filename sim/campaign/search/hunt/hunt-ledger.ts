import type { BehaviourTally } from "../behaviour-tally.ts";
import type { CampaignReport } from "../campaign.ts";
import type { DocumentRow } from "../document/document.ts";
import { rowOf, type SeedResults } from "../ledger.ts";
import { emptyTally, type JobTally, mergeTallies } from "../tally.ts";
import type { Job, SeedRange } from "../../../engine/registry/job.ts";

/** Adds up everything that a hunt has found, with what it found before it was last stopped. */
export interface HuntLedger {
  add(jobIndex: number, results: SeedResults): void;
  /**
   * @param seeds from the first seed to the largest so far
   * @param elapsedMs how long this part of the hunt has taken
   */
  report(seeds: SeedRange, workers: number, elapsedMs: number): CampaignReport;
  /** What each job has shown. */
  behaviours(): readonly BehaviourTally[];
  readonly seedCount: number;
}

export interface EarlierHunt {
  readonly rows: readonly DocumentRow[];
  readonly timings: { readonly elapsedMs: number; readonly busyMs: readonly number[] };
}

export function createHuntLedger(jobs: readonly Job[], earlier: EarlierHunt | null): HuntLedger {
  const entries = jobs.map(({ scenario, policy }) => {
    const at =
      earlier?.rows.findIndex((row) => row.scenario === scenario.name && row.policy === policy) ?? -1;
    const tally: JobTally = earlier?.rows[at]?.tally ?? emptyTally;
    return { tally, busyMs: earlier?.timings.busyMs[at] ?? 0 };
  });
  return {
    add(jobIndex, { tally, busyMs }) {
      const entry = entries[jobIndex];
      if (entry === undefined) throw new RangeError(`expected one of ${jobs.length} jobs, got ${jobIndex}`);
      entry.tally = mergeTallies(entry.tally, tally);
      entry.busyMs += busyMs;
    },
    report(seeds, workers, elapsedMs) {
      const rows = jobs.flatMap((job, index) => {
        const { tally, busyMs } = entries[index] ?? { tally: emptyTally, busyMs: 0 };
        return tally.seedCount === 0 ? [] : [{ row: rowOf(job, tally, true), busyMs }];
      });
      return {
        seeds,
        // Whatever a hunt has run, it has run completely: it has no other seeds.
        isComplete: true,
        stoppedBy: null,
        rows: rows.map(({ row }) => row),
        timings: {
          workers,
          elapsedMs: (earlier?.timings.elapsedMs ?? 0) + elapsedMs,
          rows: rows.map(({ busyMs }) => ({ busyMs })),
        },
      };
    },
    behaviours: () => entries.map(({ tally }) => tally.behaviour),
    get seedCount() {
      return entries.reduce((sum, { tally }) => sum + tally.seedCount, 0);
    },
  };
}
