/**
 * Fits the survey (which lists request pairs) into a time budget by skipping operations. The next budgeted
 * run picks those up.
 */
import { UNSURVEYED } from "../../campaign/trials/trials.ts";
import { type EntryKey, readEntry, writeEntry } from "../../engine/files/disk-cache.ts";
import { noteOf } from "../workloads/generated-workload.ts";
import type { Surveyor } from "./surveyor.ts";

/**
 * The share of the time left after setup that is spent probing operations. The rest is needed to list their
 * pairs and search them.
 */
const SHARE = 0.3;
/**
 * Stop listing races when only this share of the time budget is left, so that there is time to search the
 * pairs found so far.
 */
const SEARCH_SHARE = 0.25;
/**
 * The least time to reserve for testing. With a real database, finishing the listing and testing one pair
 * take this long.
 */
const SEARCH_MS_MIN = 10_000;
/**
 * If the time budget has grown by this factor, saved progress is discarded and all operations are tried
 * again.
 */
const MORE_TIME = 1.5;

interface Progress {
  /** The write operations that earlier commands have already covered. */
  readonly done: readonly string[];
  readonly share: number;
  readonly limitMs: number;
}

/** @param leftMs returns the wall-clock time left in the budget */
export function cutShort(surveyor: Surveyor, surveyKey: EntryKey, leftMs: () => number): Surveyor {
  const key = ["cut survey", surveyKey];
  const limitMs = leftMs();
  const earlier = readEntry(key) as Progress | null | undefined;
  const { done, share } =
    earlier && limitMs < MORE_TIME * earlier.limitMs ? earlier : { done: [] as string[], share: SHARE };

  return async (site, options) => {
    const [leftOut, writes]: [string[], string[]] = [[], []];
    const { pause } = options;
    let [wasLate, searchedMs] = [false, 0];
    const catalogs = await surveyor(site, {
      ...options,
      isOutOfTime: () => leftMs() < Math.max(SEARCH_SHARE * limitMs, SEARCH_MS_MIN),
      ...(pause && {
        async pause(races) {
          const fromMs = leftMs();
          const next = await pause(leftOut.length > 0 ? { ...races, isCut: true } : races);
          searchedMs += fromMs - leftMs();
          return next;
        },
      }),
      *choose(operations, survey) {
        // Save half of the time allowance in advance, so that the next command tries fewer operations if this
        // one runs out.
        writeEntry(key, { done, share: share / 2, limitMs } satisfies Progress);
        const reservedMs = (1 - share) * leftMs();
        for (const [source, f] of operations) {
          // The searches of the stages do not count against the probing's share.
          const isLate = writes.length > 0 && leftMs() + searchedMs < reservedMs;
          wasLate ||= isLate && !done.includes(f);
          if (isLate || done.includes(f)) leftOut.push(f);
          else yield [source, f];
          if (survey.operations.some(({ request, isRead }) => request.f === f && !isRead)) writes.push(f);
        }
      },
    });
    // Save progress only if the listing finished. Otherwise the halved time share saved earlier lets the next
    // command finish.
    if (!catalogs.some(({ isCut }) => isCut))
      writeEntry(
        key,
        leftOut.length === 0 ? null : { done: wasLate ? [...done, ...writes] : [], share, limitMs },
      );
    if (leftOut.length === 0) return catalogs;
    const labels = leftOut.map(options.labelOf);
    const advice = `${wasLate ? "the next run picks other operations, and " : ""}a larger --time-budget covers all operations, and later runs reuse that work`;
    return catalogs.map((catalog) => ({
      ...catalog,
      isCut: true,
      skipped: [...(catalog.skipped ?? []), ...labels.map((request) => ({ request, why: UNSURVEYED }))],
      notes: [...noteOf(`${UNSURVEYED} (${advice})`, labels), ...catalog.notes],
    }));
  };
}
