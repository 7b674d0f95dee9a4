/** Triggers runs of a scheduled job. Its timer cannot be rewound, so each test starts the system afresh. */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import { inTrial, type OpenTrial } from "../faults/open-trial.ts";
import { nameOf } from "../faults/points.ts";
import type { Site } from "../site.ts";
import { fireOnTime, msUntilMultiple, skip } from "../skip-time.ts";
import type { TrialRunner } from "../trial-runner.ts";
import { FREQUENT_MS_MAX } from "./schedule.ts";
import type { CallPoint, TrialJob } from "../plan-format.ts";

type Timing = Pick<TrialJob, "call" | "service" | "periodMs">;

export function inJobTrial<T>(
  runner: TrialRunner,
  { periodMs }: Timing,
  state: { readonly before: readonly PlanOperation[]; readonly settleMs: number },
  work: (trial: OpenTrial) => Promise<T>,
): Promise<T> {
  return runner.withSetupSettled(state.settleMs, async () => {
    // Align the clock with the job's period, so that a wall-clock schedule is in the same phase in every
    // test.
    await skip(runner.site, msUntilMultiple(runner.site, periodMs));
    await runner.enter(state.before);
    return inTrial(runner, work);
  });
}

/**
 * Skips the clock ahead by `ageMs`, and waits until the job starts.
 *
 * @param onStart called before the job's first call is sent. A listener that it adds receives that call
 * @returns the start time, or null if the job does not start
 */
export async function nextRun(
  site: Site,
  job: Timing,
  ageMs: number,
  onStart?: () => void,
): Promise<number | null> {
  let startUs = null as number | null;
  const stop = site.calls.listen((call, isAnswer) => {
    if (isAnswer || startUs !== null) return;
    if (site.services.get(call.from) !== job.service || nameOf(site, call, []) !== job.call) return;
    startUs = site.nowUs();
    onStart?.();
  });
  const hasBegun = (): boolean => startUs !== null;
  await skip(site, ageMs);
  const isFrequent = job.periodMs <= FREQUENT_MS_MAX;
  for (let ms = 0; ms < (isFrequent ? 2 * FREQUENT_MS_MAX : 1000) && !hasBegun(); ms += 100)
    await site.driver.wait(100);
  const timers = site.timers.pending().filter(({ machine }) => site.services.get(machine) === job.service);
  if (!isFrequent && !hasBegun()) for await (const _ of fireOnTime(site, timers)) if (hasBegun()) break;
  stop();
  return startUs;
}

export const waitUntil = (site: Site, untilUs: number): Promise<void> =>
  site.driver.wait(Math.max(0, untilUs - site.nowUs()) / 1000);

/**
 * How many occurrences of the same call are tested. A job loops over its rows, and the first two iterations
 * are enough.
 */
const REPEATS_MAX = 2;

/** Lists the programs' calls, each with a name and index that identify it in another run. */
export function stepsIn(site: Site, all: readonly LiveCall[]): { at: CallPoint; call: LiveCall }[] {
  const calls = all.filter(({ from }) => site.roleOf(from) === "program");
  const counts = new Map<string, number>();
  return calls.flatMap((call, index) => {
    const name = nameOf(site, call, call.transaction === null ? [] : calls.slice(0, index));
    if (name === null) return [];
    const nth = counts.get(name) ?? 0;
    counts.set(name, nth + 1);
    return nth < REPEATS_MAX ? { at: { name, nth, isLate: true }, call } : [];
  });
}
