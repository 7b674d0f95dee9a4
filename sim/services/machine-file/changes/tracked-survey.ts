/**
 * The survey (the fault-free pass that lists request pairs) for `--changed`. It records the code that each
 * operation runs. After function bodies are edited, it replays only the affected operations, and keeps the
 * stored pairs if the results match.
 */
import type { TrialCatalog } from "../../trials/trial-catalog.ts";
import type { CatalogOptions } from "../../trials/catalog.ts";
import { TrialRunner } from "../../trials/trial-runner.ts";
import type { Catalogs, RunSurvey, Surveyor } from "../surveyor.ts";
import { CodeUse } from "./code-use.ts";
import { withCodeWatch } from "./code-watch.ts";
import { areModulesOf, createChangeTest } from "./function-ids.ts";
import { logSurvey, showsTheSame, type SurveyLog } from "./survey-log.ts";
import { watchCode } from "./watch-code.ts";

/** The ids of the code that ran while the request pairs were being listed. */
interface SurveyCode {
  /** Code that ran during the first start, boot or setup. */
  readonly shared: readonly string[];
  /** Code that cannot be attributed to specific operations. */
  readonly unassigned: readonly string[];
  readonly byOperation: ReadonlyMap<string, readonly string[]>;
}

export interface Tracked {
  readonly code: SurveyCode;
  readonly log: SurveyLog;
  /** The startup time and the operations that were probed, as JSON, to detect when they change. */
  readonly given: string;
  readonly isRenewed?: boolean;
}

export interface TrackedSurvey {
  readonly found: Catalogs;
  readonly tracked?: Tracked;
}

const givenIn = ({ sources, readyMs }: CatalogOptions): string =>
  JSON.stringify([readyMs, sources.map(({ operations, styleCount }) => [operations, styleCount])]);

async function withCode(run: RunSurvey, surveyor: Surveyor): Promise<[Catalogs, SurveyCode]> {
  // The recorded requests that prepare a test's state. They do not count as shared setup, since only some
  // pairs need them.
  let replayed: readonly string[] = [];
  const begin = () => {
    const use = new CodeUse(({ client, f }) => client === "setup" && !replayed.includes(f));
    return { ...watchCode(use), use };
  };
  let watch = begin();
  let isSurveying = false;
  let ranOnce: string[] = [];
  const ran = new Set<string>();
  const found = await withCodeWatch(
    // All runs of the survey share one watch.
    () => (isSurveying ? watch : (watch = begin())),
    () =>
      run(async (site, options) => {
        isSurveying = true;
        replayed = options.sources.flatMap(({ session, operations }) =>
          session ? operations.flatMap((f) => session.repeatsOf(f)) : [],
        );
        const catalogs = await surveyor(site, options);
        for (const id of watch.use.take().code) ran.add(id);
        ranOnce = watch.use.ranOnce();
        return catalogs;
      }),
  );
  const byOperation = new Map([...watch.use.byOperation].map(([f, ids]) => [f, [...ids]]));
  for (const id of [...byOperation.values()].flat()) ran.delete(id);
  return [found, { shared: watch.shared(), unassigned: [...ran, ...ranOnce], byOperation }];
}

/**
 * Lists the request pairs while tracking which code runs. @param ofFirstStart ids of the code that the
 * service's first start ran
 */
export async function trackSurvey(
  run: RunSurvey,
  surveyor: Surveyor,
  ofFirstStart: readonly string[],
): Promise<TrackedSurvey> {
  const log: SurveyLog = { setup: [], trials: [] };
  let given = "";
  const [found, code] = await withCode(run, (site, options) => {
    given = givenIn(options);
    return surveyor(site, { ...options, watch: (runner) => logSurvey(runner, log) });
  });
  return { found, tracked: { log, given, code: { ...code, shared: union(code.shared, ofFirstStart) } } };
}

/**
 * Checks whether the stored request pairs are still valid after source edits. Returns undefined if they must
 * be listed again.
 */
export async function renewSurvey(
  run: RunSurvey,
  { found, tracked }: TrackedSurvey,
  changedPaths: readonly string[],
): Promise<TrackedSurvey | undefined> {
  if (tracked === undefined) return undefined;
  const { shared, unassigned, byOperation } = tracked.code;
  const hasChanged = createChangeTest();
  if (!areModulesOf(shared, changedPaths) || [...shared, ...unassigned].some(hasChanged)) return undefined;
  const changed = new Set([...byOperation].flatMap(([f, ids]) => (ids.some(hasChanged) ? f : [])));
  let isSame = false;
  const [, now] = await withCode(run, async (site, options): Promise<TrialCatalog[]> => {
    isSame =
      givenIn(options) === tracked.given &&
      (changed.size === 0 ||
        (await showsTheSame(await TrialRunner.open(site, options.readyMs), tracked.log, changed)));
    return [];
  });
  if (!isSame) return undefined;
  // This replay is partial, so it cannot attribute much of the code. Keep the earlier attribution to
  // operations for that code.
  const known = new Set([...byOperation.values()].flat());
  const code: SurveyCode = {
    shared: union(shared, now.shared),
    unassigned: union(
      unassigned,
      now.unassigned.filter((id) => !known.has(id)),
    ),
    byOperation: new Map(
      [...byOperation].map(([f, ids]) => [
        f,
        union(
          ids.filter((id) => !hasChanged(id)),
          now.byOperation.get(f) ?? [],
        ),
      ]),
    ),
  };
  return { found, tracked: { ...tracked, code, isRenewed: true } };
}

const union = (a: readonly string[], b: readonly string[]): string[] => [...new Set([...a, ...b])];
