/** Carries out a survey as the command wants it, or takes it from the disk. */
import type { SurveyOptions } from "../trials/trial-catalog.ts";
import { type EntryKey, hashOf } from "../../engine/files/disk-cache.ts";
import { variablesKey } from "../nodejs/files/cached-result.ts";
import { cachedRuns, systemKey } from "./cached-runs.ts";
import type { TrackedSurvey } from "./changes/tracked-survey.ts";
import type { Deployment } from "./deployment.ts";
import { type Catalogs, hasCatalogs, isFirstStage, type RunSurvey } from "./surveyor.ts";

interface SurveyParts {
  readonly deployment: Deployment;
  /** What the survey depends on, besides the system and its files. */
  readonly key: EntryKey;
  /** The part of it that says what the requests are. */
  readonly workloadKey: EntryKey | undefined;
  readonly run: RunSurvey;
  /** Gives the ids of the code whose results runs begin with. */
  readonly codeOfFirstStart: () => Promise<readonly string[]>;
}

export async function surveyed(
  { deployment, key, workloadKey, run, codeOfFirstStart }: SurveyParts,
  { tracksCode = false, leftMs, onlyFirstPairs = false }: SurveyOptions = {},
): Promise<Catalogs> {
  const systemKeys = [systemKey(deployment), variablesKey()];

  async function survey(): Promise<TrackedSurvey> {
    const { findPairs } = await import("../trials/catalog.ts");
    const surveyor =
      leftMs === undefined
        ? findPairs
        : (await import("./cut-survey.ts")).cutShort(findPairs, [key, systemKeys], leftMs);
    if (!tracksCode)
      return { found: await run((site, given) => surveyor(site, { ...given, onlyFirstPairs })) };
    return (await import("./changes/tracked-survey.ts")).trackSurvey(run, surveyor, await codeOfFirstStart());
  }

  const { found, tracked } = await cachedRuns<TrackedSurvey>(deployment, key, survey, {
    // With a time budget, only a new survey shows whether there is time to repeat it for the other pairs.
    accepts: (kept) => !isFirstStage(kept.found) || (onlyFirstPairs && leftMs === undefined),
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
    // An edit moves lines.
    ...(tracked.isRenewed === true && { unreached: [] }),
    code: { system, shared, byOperation, isRenewed: tracked.isRenewed },
  }));
}
