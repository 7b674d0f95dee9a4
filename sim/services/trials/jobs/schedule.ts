/**
 * Finds the programs' scheduled jobs. A job is identified by its first backend call, so this works with any
 * scheduler.
 */
import { groupBy } from "../../../engine/kernel/collections.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import { nameOf } from "../faults/points.ts";
import { namesIn, patternOf } from "../orders.ts";
import type { Site } from "../site.ts";
import { fireOnTime, TIMER_MS_MAX } from "../skip-time.ts";
import type { TrialRunner } from "../trial-runner.ts";
import type { TrialJob } from "../plan-format.ts";

export interface Scheduled extends Pick<TrialJob, "call" | "service" | "periodMs"> {
  /** The tables that the job reads or writes even when it has no work. */
  readonly tables: readonly string[];
}

export interface Schedule {
  readonly jobs: readonly Scheduled[];
  /** Whether some timer is due too far in the future to be tested. */
  readonly hasSlowerTimer: boolean;
}

/**
 * Jobs that repeat at least this often are found by waiting for them to run. Slower jobs are found by
 * inspecting their timers.
 */
export const FREQUENT_MS_MAX = 65_000;
/** Calls separated by at most this gap belong to the same job run. */
const GAP_US = 90_000;

const tablesOf = (call: LiveCall): string[] => [...namesIn(call, "reads"), ...namesIn(call, "writes")];

/**
 * The period of an event that recurs throughout the time span. Returns null if it does not recur throughout.
 */
export function periodMsOf(timesUs: readonly number[], fromUs: number, toUs: number): number | null {
  const starts = timesUs.filter((us, at) => us - (timesUs[at - 1] ?? -Infinity) > GAP_US);
  const gapUs = Math.max(...starts.slice(1).map((us, at) => us - (starts[at] as number)));
  const edgeUs = Math.max((starts[0] ?? toUs) - fromUs, toUs - (starts.at(-1) ?? fromUs));
  return edgeUs > 1.5 * gapUs ? null : Math.max(1, Math.round(gapUs / 1e6)) * 1000;
}

const jobTimersOf = (site: Site) => site.timers.pending().filter(({ isHousekeeping }) => !isHousekeeping);

/**
 * @param isOfRequests whether requests write to a table. Jobs that use no such table cannot conflict with
 * requests
 */
export async function findSchedule(
  runner: TrialRunner,
  isOfRequests: (table: string) => boolean,
): Promise<Schedule> {
  const { site } = runner;
  const jobs: (Scheduled & { tables: string[]; lastUs: number })[] = [];
  const known = new Set<string>();
  const identityOf = (call: LiveCall): string => `${site.services.get(call.from)} ${nameOf(site, call, [])}`;
  const callsSince = (fromUs: number): LiveCall[] =>
    runner.requester
      .callsSince(fromUs)
      .filter(
        (call) =>
          site.roleOf(call.from) === "program" &&
          nameOf(site, call, []) !== null &&
          tablesOf(call).some(isOfRequests),
      );
  function add(call: LiveCall, periodMs: number): void {
    if (known.size === known.add(identityOf(call)).size) return;
    const [service, lastUs] = [site.services.get(call.from) as string, call.sentAt.timeUs];
    // A job's later calls follow a response. Any other call has its own timer, which may drift apart.
    const followsResponse = site.calls.all.some(
      ({ from, end }) => from === call.from && end?.at.timeUs === lastUs,
    );
    const gapUs = followsResponse ? GAP_US : 0;
    const same = jobs.find(
      (job) => job.service === service && job.periodMs === periodMs && Math.abs(lastUs - job.lastUs) <= gapUs,
    );
    if (same === undefined)
      jobs.push({
        call: nameOf(site, call, []) as string,
        service,
        periodMs,
        tables: tablesOf(call),
        lastUs,
      });
    else Object.assign(same, { lastUs, tables: [...same.tables, ...tablesOf(call)] });
  }

  const fromUs = site.nowUs();
  // Wait for frequent jobs to run, but stop early once no timers remain, as when all were idle-connection
  // timeouts.
  for (let ms = 0; ms < 2 * FREQUENT_MS_MAX && jobTimersOf(site).length > 0; ms += 5000)
    await site.driver.wait(5000);
  for (const calls of groupBy(callsSince(fromUs), identityOf).values()) {
    const [first] = calls as [LiveCall];
    const timesUs = calls.filter(({ from }) => from === first.from).map(({ sentAt }) => sentAt.timeUs);
    const periodMs = periodMsOf(timesUs, fromUs, site.nowUs());
    if (periodMs !== null) add(first, periodMs);
  }
  const slow = jobTimersOf(site).filter(({ startedUs, dueUs }) => dueUs - startedUs > FREQUENT_MS_MAX * 1000);
  const hasSlowerTimer = slow.some(({ dueUs }) => dueUs - site.nowUs() > TIMER_MS_MAX * 1000);
  for await (const { machine, dueUs } of fireOnTime(site, slow)) {
    runner.requireRestart();
    const next = jobTimersOf(site).findLast((each) => each.machine === machine && each.startedUs >= dueUs);
    const periodMs = Math.round(((next?.dueUs ?? 0) - dueUs) / 1e6) * 1000;
    if (periodMs <= FREQUENT_MS_MAX || periodMs > TIMER_MS_MAX) continue;
    for (const call of callsSince(dueUs)) if (call.from === machine) add(call, periodMs);
  }
  if (
    (await runner.effects.take()).some(
      ({ table, isTemporary }) => !isTemporary && isOfRequests(patternOf(table)),
    )
  )
    runner.requireRestart();
  return { jobs, hasSlowerTimer };
}
