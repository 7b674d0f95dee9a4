/**
 * The wall clock is set back and forward, and the process is held up between its looks at the two clocks. What a node held before a
 * step back does not live longer, what it gets afterwards has its full time, and a delay is no step.
 */
import { type Instant, ms } from "@phyxius/clock";
import type { CacheRecord } from "../../../../src/index.ts";
import { createAbsoluteTtlClock } from "../../../../src/storage/ttl/ttl-clock.ts";
import { wallNotSetBack, WallWatch } from "../../../../src/storage/ttl/wall-watch.ts";
import { START_MS } from "../harness/virtual-time.ts";
import { keysOf } from "../harness/settings.ts";
import { recordOf } from "../repair/fake-messages.ts";
import { oneOf, type RandomInt } from "../harness/random.ts";

const KEYS = keysOf(3);
const STEPS = 60;
const STORIES = 6;
/** Smaller steps, beyond the skew, may go unnoticed. */
const STEP_MS_MIN = 11;

function createWall() {
  const wall = {
    monoMs: 0,
    aheadMs: START_MS,
    /** For how long the process stands still in each of its next looks, after it has read the wall. */
    delaysMs: [] as number[],
    now(): Instant {
      const wallMs = ms(wall.monoMs + wall.aheadMs);
      wall.monoMs += wall.delaysMs.shift() ?? 0;
      return { wallMs, monoMs: ms(wall.monoMs) };
    },
  };
  return wall;
}

/** Returns what is wrong, or null. */
export function checkSetWalls(pick: RandomInt): string | null {
  for (let story = 0; story < STORIES; story++) {
    const problem = tryEnds(pick) ?? tryWatches(pick);
    if (problem !== null) return problem;
  }
  return null;
}

/** A record, and when it must end by the wall as it is set now. */
interface Kept {
  readonly record: CacheRecord;
  endMs: number;
}

function tryEnds(pick: RandomInt): string | null {
  const [wall, skewMs] = [createWall(), oneOf(pick, [0, 0, 40])];
  /** Of each key the record that is held, and perhaps one that is on its way to the disk. */
  const kept = new Map<string, Kept[]>(KEYS.map((key) => [key, []]));
  const all = (): Kept[] => [0, 1].flatMap((place) => KEYS.flatMap((key) => kept.get(key)?.[place] ?? []));
  const ttl = createAbsoluteTtlClock(wall, skewMs, () => all().map(({ record }) => record));
  let backMs = ttl.setBackMs();
  for (let step = 1; step <= STEPS; step++) {
    const [key, way] = [oneOf(pick, KEYS), pick(8)];
    const records = kept.get(key) as Kept[];
    wall.monoMs += pick(100);
    if (way < 2) {
      const endMs = ttl.endMs({ startedMs: ttl.nowMs() }, oneOf(pick, [60, 300, 3000]));
      kept.set(key, [...records.slice(0, pick(2)), { record: recordOf(key, step, "1", endMs), endMs }]);
    } else if (way === 2) kept.set(key, records.slice(-1));
    else if (way < 6) {
      const byMs = skewMs + STEP_MS_MIN + pick(2) * pick(400);
      wall.aheadMs -= byMs;
      backMs += byMs;
      for (const each of all()) each.endMs -= byMs;
    } else if (way === 6) wall.aheadMs += pick(200);
    const [reportedMs, nowMs] = [pick(2) === 0 ? backMs : ttl.setBackMs(), ttl.nowMs()];
    if (reportedMs !== backMs)
      return `the wall went back by ${backMs} ms in all, and a node counted ${reportedMs} ms`;
    for (const { record, endMs } of all()) {
      const [found, wantedMs] = [ttl.asSetNow(record), Math.max(0, endMs - nowMs - skewMs)];
      const [leftMs, isServed] = [Math.max(0, ttl.remainingMs(found)), ttl.isServable(found, nowMs)];
      if (leftMs === wantedMs && isServed === wantedMs > 0) continue;
      const what = `the wall went back by ${backMs} ms in all, the skew was ${skewMs} ms, and a value had ${wantedMs} ms left`;
      return `${what}; a node counted ${leftMs} ms, and ${isServed ? "served" : "did not serve"} it`;
    }
  }
  return null;
}

function tryWatches(pick: RandomInt): string | null {
  const [wall, toleranceMs] = [createWall(), oneOf(pick, [10, 500])];
  const watch = new WallWatch(wall, toleranceMs);
  const latestMs = wallNotSetBack(wall, toleranceMs);
  const holdUp = (): number[] =>
    Array.from({ length: pick(2) * pick(3) }, () => toleranceMs + 1 + pick(2000));
  let backMs = 0;
  watch.step(wall.now());
  for (let step = 0; step < STEPS; step++) {
    const movedMs =
      oneOf(pick, [-1, 1]) *
      oneOf(pick, [0, toleranceMs, pick(toleranceMs), toleranceMs + 1, toleranceMs + 1 + pick(3000)]);
    const wantedMs = Math.abs(movedMs) > toleranceMs ? movedMs : 0;
    wall.monoMs += pick(100);
    wall.aheadMs += movedMs;
    backMs = Math.max(0, backMs - wantedMs);
    wall.delaysMs = movedMs === 0 ? holdUp() : [];
    const what = `the wall moved by ${movedMs} ms, looks were held up for [${wall.delaysMs.join()}] ms`;
    const foundMs = watch.step(wall.now());
    if (foundMs !== wantedMs) return `${what}, and a node saw a step of ${foundMs} ms`;
    wall.delaysMs = [];
    const addedMs = latestMs() - wall.now().wallMs;
    if (addedMs !== backMs)
      return `${what}, it was ${backMs} ms behind where it had been, and a node added ${addedMs} ms`;
  }
  return null;
}
