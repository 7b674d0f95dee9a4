/** Fits a survey into a time budget by leaving out operations. The next command with such a budget takes those that this one left out. */
import { type EntryKey, readEntry, writeEntry } from "../../engine/files/disk-cache.ts";
import { noteOf } from "../workloads/generated-workload.ts";
import type { Surveyor } from "./surveyor.ts";

/** Of the time that is left after the setup. Finding the pairs of these operations takes longer than that, and the search needs time too. */
const SHARE = 0.3;
/** The listing of races ends when only this share of the time is left, so that the search can try the pairs that are known by then. */
const SEARCH_SHARE = 0.25;
/** The first races are searched before the others are listed only if their survey, which is then repeated, took at most this share. */
const REPEATED_SHARE = 0.1;
/** With so many times the time, the whole survey is tried again. */
const MORE_TIME = 1.5;

interface Progress {
  /** The writes that earlier commands have surveyed. */
  readonly done: readonly string[];
  readonly share: number;
  readonly limitMs: number;
}

/** @param leftMs the real time until the survey is given up */
export function cutShort(surveyor: Surveyor, surveyKey: EntryKey, leftMs: () => number): Surveyor {
  const key = ["cut survey", surveyKey];
  const limitMs = leftMs();
  const earlier = readEntry(key) as Progress | null | undefined;
  const { done, share } =
    earlier && limitMs < MORE_TIME * earlier.limitMs ? earlier : { done: [] as string[], share: SHARE };

  return async (site, options) => {
    const [leftOut, writes]: [string[], string[]] = [[], []];
    let wasLate = false;
    const catalogs = await surveyor(site, {
      ...options,
      hasTimeToRepeat: () => leftOut.length === 0 && leftMs() > (1 - REPEATED_SHARE) * limitMs,
      isOutOfTime: () => leftMs() < SEARCH_SHARE * limitMs,
      *choose(operations, survey) {
        // This stays if the time ends all the same.
        writeEntry(key, { done, share: share / 2, limitMs } satisfies Progress);
        const reservedMs = (1 - share) * leftMs();
        for (const [source, f] of operations) {
          const isLate = writes.length > 0 && leftMs() < reservedMs;
          wasLate ||= isLate && !done.includes(f);
          if (isLate || done.includes(f)) leftOut.push(f);
          else yield [source, f];
          if (survey.operations.some(({ request, isRead }) => request.f === f && !isRead)) writes.push(f);
        }
      },
    });
    // If the listing was cut short, the next command takes fewer operations, so that it can list all of their pairs.
    if (!catalogs.some(({ isCut }) => isCut))
      writeEntry(
        key,
        leftOut.length === 0 ? null : { done: wasLate ? [...done, ...writes] : [], share, limitMs },
      );
    if (leftOut.length === 0) return catalogs;
    const labels = leftOut.map(options.labelOf);
    const why = "left out to stay within --time-budget";
    const advice = `${wasLate ? "the next run picks other operations, and " : ""}a larger budget covers all operations and saves that survey for later runs`;
    return catalogs.map((catalog) => ({
      ...catalog,
      isCut: true,
      skipped: [...(catalog.skipped ?? []), ...labels.map((request) => ({ request, why }))],
      notes: [...noteOf(`${why} (${advice})`, labels), ...catalog.notes],
    }));
  };
}
