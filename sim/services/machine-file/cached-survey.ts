/**
 * Runs a survey (the fault-free pass that lists the request pairs to search), or loads its result from disk.
 */
import type { SurveyOptions } from "../trials/trial-catalog.ts";
import { type EntryKey, hashOf } from "../../engine/files/disk-cache.ts";
import { variablesKey } from "../nodejs/files/cached-result.ts";
import { cachedRuns, systemKey } from "./cached-runs.ts";
import type { TrackedSurvey } from "./changes/tracked-survey.ts";
import type { Deployment } from "./deployment.ts";
import { type Catalogs, hasCatalogs, type RunSurvey } from "./surveyor.ts";

interface SurveyParts {
  readonly deployment: Deployment;
  /** Everything that the result depends on, apart from the system and its files. */
  readonly key: EntryKey;
  /** The part of `key` that identifies the workload's requests. */
  readonly workloadKey: EntryKey | undefined;
  readonly run: RunSurvey;
  /**
   * Returns the ids of the code that ran in the service's first start, whose saved state later runs begin
   * from.
   */
  readonly codeOfFirstStart: () => Promise<readonly string[]>;
}

export async function surveyed(
  { deployment, key, workloadKey, run, codeOfFirstStart }: SurveyParts,
  { tracksCode = false, leftMs }: SurveyOptions = {},
): Promise<Catalogs> {
  const systemKeys = [systemKey(deployment), variablesKey()];

  async function survey(): Promise<TrackedSurvey> {
    const { findPairs } = await import("../trials/catalog.ts");
    const surveyor =
      leftMs === undefined
        ? findPairs
        : (await import("./cut-survey.ts")).cutShort(findPairs, [key, systemKeys], leftMs);
    if (!tracksCode) return { found: await run(surveyor) };
    return (await import("./changes/tracked-survey.ts")).trackSurvey(run, surveyor, await codeOfFirstStart());
  }

  const { found, tracked } = await cachedRuns<TrackedSurvey>(deployment, key, survey, {
    isTemporary: (result) => hasCatalogs(result.found) && result.found.some(({ isCut }) => isCut),
    renew: tracksCode
      ? async (earlier, paths) =>
          (await import("./changes/tracked-survey.ts")).renewSurvey(run, earlier, paths)
      : undefined,
  });
  if (tracked === undefined || !hasCatalogs(found)) return found;
  const { shared, byOperation } = tracked.code;
  const system = hashOf(JSON.stringify([workloadKey, systemKeys]));
  return found.map((catalog) => ({
    ...catalog,
    // After a source edit, drop the list of write statements that never ran, because its line numbers may be
    // stale.
    ...(tracked.isRenewed === true && { unreached: [] }),
    code: { system, shared, byOperation, isRenewed: tracked.isRenewed },
  }));
}
