import { groupBy, sumOf, without } from "../../../engine/kernel/collections.ts";
import { mergeTallies } from "../tally.ts";
import type { CampaignDocument, DocumentRow, KeptPlan } from "./document.ts";
import { hasFewerMonitors, monitorLevelOf } from "./row-checks.ts";
import type { Shards } from "./shards.ts";
import { jobName } from "./paired-rows.ts";

/**
 * Merges the reports of all shards. Except for timings, the result is the report that one machine would have
 * written, because tallies can be merged in any order. If shards are missing, the result covers the others
 * and names the missing ones.
 */
export function mergeDocuments({ parts, missing }: Pick<Shards, "parts" | "missing">): CampaignDocument {
  const documents = parts.map(({ document }) => document);
  const [first] = documents;
  if (first === undefined) throw new RangeError("expected the report of at least one shard");
  const rows = mergeRows(documents, missing.length > 0);
  const isComplete = missing.length === 0 && documents.every((document) => document.isComplete);
  const reasons = documents.flatMap(({ stoppedBy }) => stoppedBy ?? []);
  // A missing shard counts as an interruption, because its machine crashed or its job was cancelled.
  const wasInterrupted = missing.length > 0 || reasons.includes("signal");
  const ranges = documents.map(({ campaign }) => campaign.seeds);
  // The shards of a long search (`hunt`) may have stopped at different seeds, so take the range that covers
  // them all.
  const seeds = {
    first: Math.min(...ranges.map((range) => range.first)),
    last: Math.max(...ranges.map((range) => range.last)),
  };
  const reportsFolder = documents.find((document) => document.reportsFolder)?.reportsFolder;
  return {
    ...without(first, "shardArguments", "shardCode"),
    ...(reportsFolder !== undefined && { reportsFolder }),
    campaign: { ...first.campaign, seeds, shard: null },
    isComplete,
    stoppedBy: wasInterrupted ? "signal" : (reasons[0] ?? null),
    ...(missing.length > 0 && { missingShards: missing }),
    regressions: {
      replayed: Math.max(...documents.map(({ regressions }) => regressions.replayed)),
      wrong: [...new Set(documents.flatMap(({ regressions }) => regressions.wrong))].sort(),
    },
    keptPlans: mergeKeptPlans(documents),
    rows: rows.map(({ row }) => row),
    ...(documents.some(({ diagnoses }) => diagnoses) && {
      diagnoses: documents.flatMap(({ diagnoses = [] }) => diagnoses),
    }),
    timings: {
      workers: sumOf(documents, ({ timings }) => timings.workers),
      elapsedMs: Math.max(...documents.map(({ timings }) => timings.elapsedMs)),
      busyMs: rows.map(({ busyMs }) => busyMs),
    },
  };
}

/**
 * Merges the report of a long search (`hunt`) into that of the campaign that preceded it. The result has the
 * search's seed range, on which coverage over time is measured.
 */
export function withHunt(campaign: CampaignDocument, hunt: CampaignDocument): CampaignDocument {
  const merged = mergeDocuments({
    parts: [campaign, hunt].map((document) => ({ file: "", document })),
    missing: [],
  });
  const { workers, elapsedMs } = campaign.timings;
  return {
    ...merged,
    campaign: { ...merged.campaign, seeds: hunt.campaign.seeds },
    timings: { ...merged.timings, workers, elapsedMs: elapsedMs + hunt.timings.elapsedMs },
  };
}

/** Removes duplicates, because every shard replays its saved plans, and these are mostly the same. */
function mergeKeptPlans(documents: readonly CampaignDocument[]): KeptPlan[] {
  const plans = documents.flatMap(({ keptPlans }) => keptPlans);
  const groups = groupBy(plans, ({ from, file }) => JSON.stringify([from, file]));
  return [...groups.values()].map(([first]) => first);
}

interface TimedDocumentRow {
  readonly row: DocumentRow;
  readonly busyMs: number;
}

/**
 * Merges the shards' rows, in order of first appearance. A row is incomplete if a shard is missing, or
 * stopped before reaching it.
 */
function mergeRows(
  documents: readonly CampaignDocument[],
  isShardMissing: boolean,
): readonly TimedDocumentRow[] {
  const merged = new Map<string, TimedDocumentRow>();

  const stopped = documents
    .filter(({ isComplete }) => !isComplete)
    .map(({ rows }) => new Set(rows.map(jobName)));
  for (const { rows, timings } of documents) {
    for (const [index, row] of rows.entries()) {
      const name = jobName(row);
      const busyMs = timings.busyMs[index] ?? 0;
      const other = merged.get(name);
      merged.set(
        name,
        other === undefined
          ? { row, busyMs }
          : {
              row: {
                ...other.row,
                ...(hasFewerMonitors(row, other.row) && { monitorLevel: monitorLevelOf(row) }),
                // Take the union, because shards may have run with different invariant files.
                mustHold: [...new Set([...other.row.mustHold, ...row.mustHold])],
                tally: mergeTallies(other.row.tally, row.tally),
                isComplete: other.row.isComplete && row.isComplete,
              },
              busyMs: other.busyMs + busyMs,
            },
      );
    }
  }
  return [...merged].map(([name, { row, busyMs }]) => {
    const isWhole = row.isComplete && !isShardMissing && stopped.every((names) => names.has(name));
    return { row: { ...row, isComplete: isWhole }, busyMs };
  });
}
