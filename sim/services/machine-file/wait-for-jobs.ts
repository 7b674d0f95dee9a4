/**
 * Extends a run until delayed background jobs have made their calls. Programs without timers are not waited
 * for.
 */
import type { PendingTimers } from "../calls/pending-timers.ts";
import type { Client } from "../workloads/generated-workload.ts";

/**
 * How long to wait for polled jobs, such as schedules kept in a database, which have no timer of their own.
 * Most run every minute.
 */
const POLLING_MS = 65_000;
const WAIT_MS_MAX = 16 * 60_000;
const STEP_MS = 5000;

export async function waitForJobs(client: Client, timers: PendingTimers, nowUs: () => number): Promise<void> {
  const [fromUs, startCount] = [nowUs(), client.startCount()];
  const pollsUntilUs = fromUs + POLLING_MS * 1000;
  /**
   * Whether a job's timer is still pending. Timers started after the polling window are ignored as repeats of
   * the same jobs.
   */
  const isAwaited = (): boolean =>
    timers
      .pending()
      .some(
        ({ isHousekeeping, startedUs, dueUs }) =>
          !isHousekeeping && startedUs < pollsUntilUs && dueUs < fromUs + WAIT_MS_MAX * 1000,
      );
  if (!isAwaited()) return;
  while (isAwaited() && client.startCount() === startCount) await client.sleep(STEP_MS);
  await client.sleep(1000);
}
