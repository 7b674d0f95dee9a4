/** Takes a study from its first runs to a decision. */
import { type BoundVerdict, type Confirmation, type CostDifference, searchCheapest } from "./cheapest.ts";
import { confirmationOf } from "./confirmation.ts";
import { nextRuns } from "./next-runs.ts";
import type { StudyRow } from "./study-row.ts";
import type { Study, StudyCandidate } from "./study.ts";
import { type StudyCell, tabulate } from "./tabulate.ts";

/** At least two seeds are needed for a confidence interval. */
export const SEEDS_MIN = 2;

export function emptyCells({ conditions }: Study, candidates: readonly StudyCandidate[]): StudyCell[] {
  return conditions.flatMap((condition) =>
    candidates.map((candidate) => ({ condition, candidate, promises: [], runs: [] })),
  );
}

/**
 * Runs the seeds `first` to `last` for each cell (one candidate under one condition), and adds the runs to
 * it. If interrupted, it adds only the seeds that all cells have finished.
 */
export type SeedRunner = (cells: readonly StudyCell[], first: number, last: number) => Promise<StudyCell[]>;

/**
 * Runs more seeds while the decision is open, and then re-tests the winner on fresh seeds. If they refute it,
 * the next cheapest candidate must pass the same test.
 *
 * @param first the runs so far, which have `study.seeds` seeds
 */
export async function decide(
  study: Study,
  first: ReturnType<typeof tabulate> & { readonly cells: readonly StudyCell[] },
  runSeeds: SeedRunner,
  signal: AbortSignal | undefined,
): Promise<{ search: BoundVerdict; rows: StudyRow[] }> {
  let { cells, rows } = first;
  const confirmations = new Map<string, Confirmation>();
  const cellsOf = (name: string): StudyCell[] => cells.filter(({ candidate }) => candidate.name === name);
  const seedsOf = (name: string): number => cellsOf(name)[0]?.runs.length ?? 0;
  // Intervals take time to compute, so each step tabulates only the candidates that it concerns.
  const tableOf = (baseline: string, ...others: string[]) =>
    tabulate({ ...study, baseline }, [baseline, ...others].flatMap(cellsOf));
  const costDifference: CostDifference = (name, other, cost) =>
    (cells === first.cells ? first : tableOf(name, other)).costDifference(name, other, cost);

  async function extend(candidate: StudyCandidate, seeds: number): Promise<void> {
    const { name } = candidate;
    const before = seedsOf(name) === 0 ? emptyCells(study, [candidate]) : cellsOf(name);
    const own = await runSeeds(before, seedsOf(name) + 1, seeds);
    // An interruption can leave a new candidate with fewer seeds than the report states.
    if ((own[0]?.runs.length ?? 0) < study.seeds) return;
    cells = [...cells.filter((cell) => cell.candidate !== candidate), ...own];
    rows = [...rows.filter(({ policy }) => policy !== name), ...tableOf(name).rows];
  }

  /** Returns false if no new confirmation was made. */
  async function confirm(winner: StudyCandidate): Promise<boolean> {
    const seeds = seedsOf(winner.name);
    const { confirmSeeds = seeds } = study;
    if (confirmations.has(winner.name) || confirmSeeds === 0) return false;
    const fresh = await runSeeds(emptyCells(study, [winner]), seeds + 1, seeds + confirmSeeds);
    const freshCount = fresh[0]?.runs.length ?? 0;
    if (freshCount < SEEDS_MIN) return false;
    const table = tabulate({ ...study, seeds: freshCount, baseline: winner.name }, fresh);
    confirmations.set(
      winner.name,
      confirmationOf(study, table.rows, { firstSeed: seeds + 1, lastSeed: seeds + freshCount }),
    );
    return true;
  }

  for (;;) {
    const candidates = study.candidates.filter(({ name }) => seedsOf(name) > 0);
    const search = searchCheapest({ ...study, candidates }, rows, costDifference, confirmations);
    const next = nextRuns(study, search, seedsOf);
    if (signal?.aborted !== true) {
      for (const candidate of study.candidates) {
        const seeds = next.get(candidate.name);
        if (seeds !== undefined) await extend(candidate, seeds);
      }
      const winner = candidates.find(({ name }) => name === search.cheapest);
      if (next.size > 0 || (winner !== undefined && (await confirm(winner)))) continue;
    }
    if (cells === first.cells) return { search, rows };
    const ordered = study.conditions.flatMap((_, place) =>
      candidates.flatMap(({ name }) => cellsOf(name)[place] ?? []),
    );
    return { search, rows: tabulate(study, ordered).rows };
  }
}
