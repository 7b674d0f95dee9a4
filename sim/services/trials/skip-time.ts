/**
 * Skips hours of virtual time cheaply by pausing all machines. Simulating a polling worker for a day takes
 * minutes of CPU time, and moving the wall clock would fire no timers. The pause has side effects:
 * connections time out, and jobs lose their locks.
 */
import type { PendingTimer } from "../calls/pending-timers.ts";
import type { Site } from "./site.ts";
import { DAY_MS, trialClock } from "./trial-clock.ts";

/**
 * How long machines run before a time skip, to finish their work, and after it, to reconnect before a timer
 * fires.
 */
const AWAKE_MS = 35_000;
/** The longest timer to wait for: a day, which has 25 hours when daylight saving time ends. */
export const TIMER_MS_MAX = DAY_MS + 3_600_000;

export async function skip(site: Site, ms: number): Promise<void> {
  if (ms <= 0) return;
  const untilUs = site.nowUs() + Math.round(ms * 1000);
  for (const machine of site.services.keys())
    site.driver.inject("pause", "skipped time", { machine, message: undefined, untilUs });
  trialClock.skippedMs += ms;
  await site.driver.wait(ms);
}

/** The time until the wall clock reaches the next multiple of the period. */
export const msUntilMultiple = (site: Site, periodMs: number): number =>
  periodMs - ((trialClock.startMs + site.nowUs() / 1000) % periodMs);

/**
 * Skips ahead so that each timer fires exactly on time, because cron libraries drop a late run.
 *
 * @returns yields each timer one second after it fires
 */
export async function* fireOnTime(site: Site, timers: readonly PendingTimer[]): AsyncGenerator<PendingTimer> {
  const limitUs = site.nowUs() + TIMER_MS_MAX * 1000;
  for (const timer of timers.filter(({ dueUs }) => dueUs <= limitUs)) {
    const leftMs = (): number => (timer.dueUs - site.nowUs()) / 1000;
    if (leftMs() > 0 && !site.timers.pending().some(({ dueUs }) => dueUs === timer.dueUs)) continue;
    if (leftMs() > 3 * AWAKE_MS) {
      await site.driver.wait(AWAKE_MS);
      await skip(site, leftMs() - AWAKE_MS);
    }
    await site.driver.wait(Math.max(0, leftMs() + 1000));
    yield timer;
  }
}

/**
 * After skipping time, simulate this long normally, to reach schedules that are kept in a database or polled
 * every second.
 */
const UNSKIPPED_MS = 11 * 60_000;

/**
 * Skips a day and on to midnight, when most schedules are due, then fires each timer once. @returns whether
 * `isDone` became true
 */
export async function skipDay(site: Site, isDone: () => Promise<boolean>): Promise<boolean> {
  await skip(site, DAY_MS + msUntilMultiple(site, DAY_MS) - AWAKE_MS);
  for (let ms = 0; ms < UNSKIPPED_MS; ms += AWAKE_MS) {
    await site.driver.wait(AWAKE_MS);
    if (await isDone()) return true;
  }
  for await (const _ of fireOnTime(site, site.timers.pending())) if (await isDone()) return true;
  await site.driver.wait(AWAKE_MS);
  return isDone();
}
