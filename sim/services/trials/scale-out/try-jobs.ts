/**
 * Sends writes, lets timers and scheduled jobs run, and counts how often those jobs act on the written data.
 */
import type { Effect } from "../../stores/effect.ts";
import { type TriedPair, UNTESTED } from "../results.ts";
import type { Size } from "../site.ts";
import type { InstanceReply } from "./cluster.ts";
import { causeOf } from "./differences.ts";
import { carries, surplusOf } from "./effect-counts.ts";
import { findingOf } from "./finding.ts";
import { confirmed, HELD, nominated } from "./results.ts";
import { counted, type Played, type ScaleOutContext, type Script } from "./script.ts";

const MINUTE_US = 60e6;
const DAY_US = 1440 * MINUTE_US;
/** Wait up to a day of virtual time, but stop earlier if that takes too many simulator events. */
const WAIT = { minUs: 6 * MINUTE_US, maxUs: DAY_US + MINUTE_US, eventsMax: 40_000 };

/** The observation window, from the programs' start to the last effect that is counted. */
interface Span {
  readonly fromUs: number;
  readonly toUs: number;
}

interface Watched extends Omit<Played, "readings"> {
  readonly span: Span;
}

export async function tryJobs(
  context: ScaleOutContext,
  script: Script,
  confirms: boolean,
): Promise<TriedPair> {
  const all = await context.cluster.traced(confirms, () => watchJobs(context, script, "all"));
  const result = await compare(context, script, all, confirms);
  return result === UNTESTED ? result : { ...result, watchedMs: lengthOf(all.span) };
}

const lengthOf = ({ fromUs, toUs }: Span): number => (toUs - fromUs) / 1000;

async function compare(
  context: ScaleOutContext,
  script: Script,
  all: Watched,
  confirms: boolean,
): Promise<TriedPair> {
  const { runner } = context;
  // Give up if no write was accepted, or none sent a value by which the jobs' effects could be recognized.
  if (all.marks.size === 0 || !all.writes.some(({ isAccepted }) => isAccepted)) return UNTESTED;
  if ([...all.counts.values()].every(({ field, amount }) => field === null && amount < 2)) return HELD;
  const calls = runner.requester.callsSince(all.span.fromUs);
  const one = await watchJobs(context, script, "one", all.span);
  if (one.writes.some(({ isAccepted }, at) => isAccepted !== all.writes[at]?.isAccepted)) return UNTESTED;
  const found = surplusOf(one.counts, all.counts);
  if (found.length === 0) return HELD;
  if (!confirms) return nominated([...new Set(found.map(causeOf))]);
  const idle = await idleEffects(context, all.span);
  const difference = found.find(({ table, values }) =>
    values.some((value) => !idle.some((each) => each.table === table && carries(each.row, value))),
  );
  if (difference === undefined) return { ...HELD, hasHealed: true };
  const waitedMs = lengthOf(all.span);
  const writes = difference.values.flatMap((value) => all.writes[parseInt(all.marks.get(value) ?? "")] ?? []);
  const scene = { calls, writes: [...new Set(writes)], main: null, listeners: [], before: [] };
  return confirmed(findingOf(context, scene, difference, { end: "stays", seenMs: waitedMs, waitedMs }), true);
}

/** Shifts a window to the same time on the next available day, so that the same schedules fire. */
function onAnotherDay({ fromUs, toUs }: Span, nowUs: number): Span {
  const shiftUs = Math.ceil((nowUs + MINUTE_US - fromUs) / DAY_US) * DAY_US;
  return { fromUs: fromUs + shiftUs, toUs: toUs + shiftUs };
}

async function watchJobs(
  context: ScaleOutContext,
  script: Script,
  size: Size,
  like?: Span,
): Promise<Watched> {
  const { cluster, runner } = context;
  const { site } = runner;
  const given = like && onAnotherDay(like, site.nowUs());
  // Scheduled jobs fire on the full minute, so start and end the observation some seconds after it.
  const fromUs = given?.fromUs ?? Math.ceil(site.nowUs() / MINUTE_US) * MINUTE_US + 7e6;
  runner.requireRestart();
  await cluster.begin(size, script.before, fromUs);
  runner.requireRestart();
  const [writes, reads]: [InstanceReply[], InstanceReply[]] = [[], []];
  for (const { request } of script.writes.slice(0, script.main)) writes.push(await cluster.write(request, 0));
  for (const request of script.reads) reads.push(await cluster.read(request, 0));
  const [sentUs, eventCount] = [site.nowUs(), site.eventCount()];
  const goesOn = (waitedUs: number): boolean =>
    waitedUs < WAIT.minUs || (waitedUs < WAIT.maxUs && site.eventCount() - eventCount < WAIT.eventsMax);
  if (given === undefined) while (goesOn(site.nowUs() - sentUs)) await site.driver.wait(MINUTE_US / 1000);
  const toUs = given?.toUs ?? Math.ceil(site.nowUs() / MINUTE_US) * MINUTE_US + 47e6;
  const late = await cluster.wait(Math.max(0, toUs - site.nowUs()) / 1000);
  // Count all new rows, but count changes to numbers only if they happened after the requests had finished.
  const rows = counted(context, writes, reads, [...writes.flatMap(({ effects }) => effects), ...late]);
  const numbers = [...counted(context, writes, reads, late).counts].filter(([, { field }]) => field !== null);
  return { writes, marks: rows.marks, counts: new Map([...rows.counts, ...numbers]), span: { fromUs, toUs } };
}

/**
 * What an instance writes without any requests. This is a baseline, since a heartbeat may contain a request's
 * value by chance.
 */
async function idleEffects({ runner }: ScaleOutContext, like: Span): Promise<Effect[]> {
  const { site } = runner;
  const { fromUs, toUs } = onAnotherDay(like, site.nowUs());
  await runner.effects.reboot(fromUs);
  await runner.untilUp();
  await runner.effects.take();
  return runner.idle(Math.max(0, toUs - site.nowUs()) / 1000);
}
