/** Reproduces a difference between instances on a fresh system, and measures how long it lasts. */
import type { InstanceReply } from "./cluster.ts";
import {
  type Difference,
  isAnsweredAlike,
  type LostPush,
  type OtherAnswer,
  pushesIn,
  readingOf,
  type StaleRead,
} from "./differences.ts";
import { isPush, pushName } from "./effect-counts.ts";
import { cut, isShared, play, type Played, type ScaleOutContext, type Script } from "./script.ts";
import { areNumbers, differingFields, staleFields } from "./views.ts";

export interface Duration {
  /**
   * `heals`: the instance catches up. `expires`: the difference lasts until the session or data expires.
   * `counter`: the difference stays, but is only a per-process counter.
   */
  readonly end: "stays" | "heals" | "expires" | "counter";
  /** When the difference was last seen. `waitedMs` is the time of the last check. */
  readonly seenMs: number;
  readonly waitedMs: number;
}

/** How long after the request to check the difference again. Each time is a little after a common TTL. */
const LOOKS_MS = [1, 6, 35, 65, 150, 360, 660, 960].map((seconds) => seconds * 1000);
/** A shorter version of `LOOKS_MS`, for differences that need a restart before each check. */
const FEW_LOOKS_MS = [6000, 360_000];

/** Measures how long a difference lasts. Returns null if it cannot be reproduced. */
export function durationOf(
  context: ScaleOutContext,
  script: Script,
  difference: Difference,
): Promise<Duration | null> {
  if (difference.rule === "repeated-by-replica")
    return Promise.resolve({ end: "stays", seenMs: 0, waitedMs: 0 });
  if (difference.rule === "lost-push") return ofPush(context, script, difference);
  if (difference.rule === "stale-replica") return ofRead(context, script, difference);
  return ofAnswer(context, script, difference);
}

function replay(context: ScaleOutContext, script: Script, writeCount: number): Promise<Played> {
  context.runner.requireRestart();
  return play(context, cut(script, writeCount), "all");
}

/**
 * Waits for a difference to end. @param isOver gets the time since the last check and since the difference
 * began
 */
async function watch(
  { patienceMs }: ScaleOutContext,
  looksMs: readonly number[],
  isOver: (stepMs: number, waitedMs: number) => Promise<boolean>,
): Promise<Duration> {
  let seenMs = 0;
  for (const waitedMs of [...looksMs.filter((ms) => ms < patienceMs), patienceMs]) {
    if (await isOver(waitedMs - seenMs, waitedMs)) return { end: "heals", seenMs, waitedMs };
    seenMs = waitedMs;
  }
  return { end: "stays", seenMs, waitedMs: seenMs };
}

async function ofAnswer(
  context: ScaleOutContext,
  script: Script,
  difference: OtherAnswer,
): Promise<Duration> {
  const { rule, after, instance, isRead, got, expected } = difference;
  async function isOverAfter(ms: number): Promise<boolean> {
    await context.cluster.wait(ms);
    return isAnsweredAlike(await context.cluster.read(got.request, instance), expected);
  }
  async function isOverAnew(writeCount: number, ms: number): Promise<boolean> {
    await replay(context, script, writeCount);
    return isOverAfter(ms);
  }
  // Only reads and rejected writes can be resent without a restart: an accepted write may get its own repeat
  // rejected.
  const isRepeatable = isRead || rule === "refused-by-replica";
  if (isRepeatable) await replay(context, script, after);
  const duration = await (isRepeatable
    ? watch(context, LOOKS_MS, isOverAfter)
    : watch(context, FEW_LOOKS_MS, (_, waitedMs) => isOverAnew(after, waitedMs)));
  if (duration.end !== "heals" || rule === "refused-by-replica") return duration;
  // If the difference also ends without the request under test, as with an expired token, it expired and did
  // not heal.
  return (await isOverAnew(script.main, duration.waitedMs)) ? { ...duration, end: "expires" } : duration;
}

async function ofRead(
  context: ScaleOutContext,
  script: Script,
  { instance, fields, got: { request } }: StaleRead,
): Promise<Duration | null> {
  const { cluster, runner } = context;
  const played = await replay(context, script, script.main + 1);
  const reading = readingOf(played, request);
  const before = reading.before[instance] as InstanceReply;
  if (reading.after.length === 0) return null;
  let [now, other] = [reading.after[instance], reading.after[1 - instance]] as [InstanceReply, InstanceReply];
  let stale = staleFields(fields, { before, now, other });
  if (stale.length === 0) return null;
  const differ = (a: InstanceReply, b: InstanceReply): boolean =>
    differingFields(a, b).some((name) => stale.includes(name));
  const isCount =
    areNumbers(stale, other) &&
    played.writes.at(-1)?.effects.some((each) => isShared(context, each)) === true;
  const duration = await watch(context, LOOKS_MS, async (stepMs) => {
    await cluster.wait(stepMs);
    [now, other] = [await cluster.read(request, instance), await cluster.read(request, 1 - instance)];
    const left = staleFields(stale, { before, now, other });
    if (left.length > 0) stale = left;
    return left.length === 0;
  });
  const hasMoved = now.isAccepted && differ(before, now);
  if (duration.end === "heals" && hasMoved)
    return differ(now, other) && duration.seenMs === 0 ? null : duration;
  if (isCount) {
    // Restart to tell a cached number, which is recomputed, from an in-memory counter, which is lost.
    const known =
      readingOf(await replay(context, script, script.main + 1), request).after[1 - instance] ?? other;
    await runner.effects.restartPrograms();
    await runner.untilUp();
    if (differ(known, await cluster.read(request, 1 - instance))) return { ...duration, end: "counter" };
  }
  return duration.end === "heals" ? { ...duration, end: "expires" } : duration;
}

async function ofPush(
  context: ScaleOutContext,
  script: Script,
  { name }: LostPush,
): Promise<Duration | null> {
  const played = await replay(context, { ...script, reads: [] }, script.main + 1);
  if (pushesIn(played, script.main).has(name)) return null;
  return watch(context, LOOKS_MS, async (stepMs) =>
    (await context.cluster.wait(stepMs)).some(
      (each) => isPush(each) && pushName(each, played.marks) === name,
    ),
  );
}
