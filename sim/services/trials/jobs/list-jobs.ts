/**
 * Finds states in which a scheduled job has work to do, and lists its tests: killing it, and overlapping it
 * with requests.
 */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import { noteOf } from "../../workloads/generated-workload.ts";
import { followWork } from "../faults/follow-work.ts";
import { changes, commitsTransaction } from "../faults/points.ts";
import { idsOf, type ListedPair, listedPair } from "../listed-pair.ts";
import { conflictsWith, namesIn } from "../orders.ts";
import { lastingIn } from "../settings.ts";
import { TIMER_MS_MAX } from "../skip-time.ts";
import { isReplayed } from "../../workloads/request-source.ts";
import type { Survey } from "../survey.ts";
import { isPlainWrite, type Surveyed } from "../surveyed.ts";
import type { TrialRunner } from "../trial-runner.ts";
import { inJobTrial, nextRun, stepsIn } from "./job-runs.ts";
import type { Schedule, Scheduled } from "./schedule.ts";
import type { CallPoint, TrialJob, TrialPair } from "../plan-format.ts";

/**
 * How far to advance the clock, since a job may process only old rows. The smallest that works is best, as
 * tokens expire too.
 */
const AGES_MS = [0, 6 * 60_000, 26 * 60_000, TIMER_MS_MAX];
/** The maximum number of states in which to run a job. Each one requires a restart of the system. */
const STATES_MAX = 5;
const HOLDS_MAX = 4;
const RUN_MS_MIN = 3000;

type State = readonly PlanOperation[];

interface Run {
  readonly job: TrialJob;
  readonly before: State;
  readonly settleMs: number;
  /** The job's calls, up to its last write. */
  readonly steps: readonly { readonly at: CallPoint; readonly call: LiveCall }[];
  readonly durable: readonly CallPoint[];
  /**
   * Set if this run changes none of the tables that the job queries, so its writes may belong to another job.
   */
  readonly isInDoubt?: boolean;
}

const nameOf = ({ tables: [table], service }: Scheduled): string => `job of ${service} on ${table}`;

/**
 * Finds the job's first run that changes a table that it queries, or else any run that writes, which may be
 * another job's.
 */
function findRun(
  runner: TrialRunner,
  found: Scheduled,
  before: State,
  isIgnored: (table: string) => boolean,
): Promise<Run | null> {
  const { site } = runner;
  const { call, service, periodMs } = found;
  // If the job runs often, do not wait for the setup's background work, or the job would process everything
  // meanwhile.
  const settleMs = periodMs > 2 * runner.setupSettleMs ? runner.setupSettleMs : 0;
  return inJobTrial(runner, found, { before, settleMs }, async (trial) => {
    let other = null as Run | null;
    for (const skippedMs of AGES_MS) {
      const ageMs = Math.ceil((site.nowUs() - trial.fromUs) / 1000) + skippedMs;
      const fromUs = await nextRun(site, found, skippedMs, () => site.timers.traceCallers(true));
      if (fromUs === null) break;
      await trial.settle(RUN_MS_MIN);
      const { whole } = await followWork(site, trial, await trial.look([]), { fromUs, isIgnored });
      site.timers.traceCallers(false);
      if (whole.crash !== null) break;
      const tables = lastingIn(whole.effects, isIgnored).map(({ table }) => table);
      const steps = stepsIn(site, runner.requester.callsSince(fromUs));
      // Do not attribute the setup's background work to the job.
      const isOfSetup = ({ activity }: LiveCall): boolean =>
        activity.startsWith("setup") && activity !== steps[0]?.call.activity;
      const writes = steps.filter((step) => changes(step.call, tables, site) && !isOfSetup(step.call));
      const durable = steps.filter((step) =>
        commitsTransaction(step.call)
          ? writes.some((write) => write.call.transaction === step.call.transaction)
          : writes.includes(step) && step.call.transaction === null,
      );
      const last = durable.at(-1);
      if (last === undefined) continue;
      const runMs = Math.ceil((last.call.sentAt.timeUs - fromUs) / 1000);
      const job = { name: nameOf(found), call, service, periodMs, ageMs, runMs };
      const known: ReadonlySet<string> = new Set(other?.durable.map(({ name }) => name));
      const run: Run = {
        job,
        before,
        settleMs,
        steps: steps.slice(0, steps.indexOf(last) + 1),
        durable: durable.map(({ at }) => at).filter(({ name }) => !known.has(name)),
      };
      const written = writes.flatMap((write) => namesIn(write.call, "writes"));
      if (written.some((table) => found.tables.includes(table))) return run;
      other ??= { ...run, isInDoubt: true };
    }
    return other;
  });
}

/**
 * The calls at which to pause the job or the request: after it has accessed data that the other changes, and
 * before it ends.
 */
function holdsOf({ site }: TrialRunner, { steps }: Run, of: Surveyed): NonNullable<TrialJob["holds"]> {
  const from = steps.findIndex(({ call }) => conflictsWith(call, of));
  if (from < 0) return [];
  const tables = (side: "reads" | "writes") => new Set(steps.flatMap(({ call }) => namesIn(call, side)));
  const own = stepsIn(site, of.calls)
    .slice(0, -1)
    .filter(({ call }) => conflictsWith(call, { reads: tables("reads"), writes: tables("writes") }));
  return [
    ...steps
      .slice(from, -1)
      .slice(0, HOLDS_MAX)
      .map(({ at }) => at),
    ...own.slice(0, HOLDS_MAX).map(({ at }) => ({ ...at, isLate: false })),
  ];
}

export async function listJobs(
  runner: TrialRunner,
  survey: Survey,
  { jobs, hasSlowerTimer }: Schedule,
  isIgnored: (table: string) => boolean,
): Promise<{ kills: ListedPair[]; overlaps: ListedPair[]; notes: string[] }> {
  const writes = survey.operations.filter(isPlainWrite);
  const writersOf = (tables: readonly string[]): Surveyed[] =>
    writes.filter((of) => tables.some((table) => of.writes.has(table) && !isIgnored(table)));
  const [kills, overlaps, idle] = [new Map<string, ListedPair>(), [] as ListedPair[], new Set<string>()];
  for (const found of jobs) {
    const writers = writersOf(found.tables);
    if (writers.length === 0) continue;
    const all = [
      ...writers.map(({ before }) => before),
      ...writers.map(({ before, request }) => [...before, request]),
    ];
    const runs: Run[] = [];
    const states = new Map(all.map((state) => [idsOf(state).join(), state]));
    for (const before of [...states.values()].slice(0, STATES_MAX)) {
      const run = await findRun(runner, found, before, isIgnored);
      if (run !== null) runs.push(run);
    }
    if (runs.length === 0) idle.add(nameOf(found));
    const certain = runs.filter(({ isInDoubt }) => isInDoubt !== true);
    for (const run of certain.length > 0 ? certain : runs) {
      const { job, before, settleMs } = run;
      const listed = ({ request }: Surveyed, orderCount: number, own: Partial<TrialPair>): ListedPair => {
        const sent = { before, requests: [request], reads: survey.readsIn(before, writers) } as const;
        return listedPair(sent, { settleMs, job, restarts: true, ...own }, orderCount, writers);
      };
      for (const at of run.durable)
        if (!kills.has(JSON.stringify(at)))
          kills.set(
            JSON.stringify(at),
            listed(writers[0] as Surveyed, 1, { fault: { kind: "process", at } }),
          );
      for (const each of writes) {
        const isThere = idsOf(each.before).join() === idsOf(before).join();
        // A request may have given the job its work, and then arrive again while the job does it.
        const isRepeated = before.at(-1) === each.request;
        const mayMove =
          (isRepeated || (each.source.session !== undefined && before.every(isReplayed))) &&
          holdsOf(runner, run, each).length > 0;
        const moved = isThere ? each : mayMove ? await survey.variant(each, {}, before) : null;
        if (moved?.before.length !== before.length) continue;
        const of = { ...each, ...moved };
        const holds = holdsOf(runner, run, of);
        if (holds.length > 0) overlaps.push(listed(of, holds.length, { job: { ...job, holds } }));
      }
    }
  }
  const notes = [
    ...noteOf("these scheduled jobs are not tested, since they were never seen to store anything", [...idle]),
    ...(hasSlowerTimer ? ["a timer is due after more than a day, so its work is not tried"] : []),
  ];
  return { kills: [...kills.values()], overlaps, notes };
}
