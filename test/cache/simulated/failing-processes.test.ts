import { describe, expect, test } from "vitest";
import type { Fault } from "../../../sim/engine/world/faults/index.ts";
import type { Replay } from "../../../sim/engine/trace/replay.ts";
import { cachePlan, replayCache } from "../../support/cache-plan.ts";

const PHASES = { healMs: 30_000, settleMs: 35_000, endMs: 40_000 };

function kill(process: string, ...timesMs: number[]): Fault[] {
  return timesMs.map((startMs) => ({
    kind: "kill-process",
    startMs,
    endMs: startMs,
    machine: "n1",
    process,
  }));
}

/** When n1's journal has entries of a type, in milliseconds. */
function entries({ events }: Replay, type: string): number[] {
  return events
    .filter(({ kind, machine, data }) => kind === "journal" && machine === "n1" && typeOf(data) === type)
    .map(({ timeUs }) => timeUs / 1000);
}

function typeOf(data: unknown): unknown {
  return (data as { readonly type: unknown }).type;
}

/** When n1 pings n2, in milliseconds. */
function pings({ events }: Replay): number[] {
  return events
    .filter(({ kind, machine, data }) => {
      const { to, message } = data as { to?: string; message?: { type?: string } };
      return kind === "net.send" && machine === "n1" && to === "n2" && message?.type === "ping";
    })
    .map(({ timeUs }) => timeUs / 1000);
}

describe("a background process that fails", () => {
  test("is restarted with exponential backoff, and resumes its work", async () => {
    const calm = await replayCache(cachePlan({ phases: PHASES }));
    const replay = await replayCache(
      cachePlan({ phases: PHASES, faults: kill("health", 5000, 9000, 15_000) }),
    );
    expect(entries(replay, "cache.background.failure")).toEqual([5000, 9000, 15_000]);
    expect(entries(replay, "cache.background.restarted")).toEqual([6000, 11_000, 19_000]);

    // Every two seconds, from some moment within the first two of each incarnation on.
    const firstMs = pings(calm)[0] as number;
    expect(firstMs).toBeLessThanOrEqual(2000);
    const within = (fromMs: number, toMs: number, bornMs: number) => {
      const times: number[] = [];
      for (let at = bornMs + firstMs; at < toMs; at += 2000) if (at >= fromMs) times.push(at);
      return times;
    };
    expect(pings(replay)).toEqual([
      ...within(0, 5000, 0),
      ...within(6000, 9000, 6000),
      ...within(11_000, 15_000, 11_000),
      ...within(19_000, 40_000.001, 19_000),
    ]);
    expect(replay.outcome.violations).toEqual([]);
  });

  test.each(["expiry", "statistics", "repair"])(
    "is logged and restarted after one second: %s",
    async (process) => {
      const { events } = await replayCache(cachePlan({ phases: PHASES, faults: kill(process, 5000) }));
      const ofBackground = events.filter(({ data }) => String(typeOf(data)).startsWith("cache.background."));
      expect(ofBackground.map(({ timeUs, data }) => [timeUs / 1000, data])).toMatchObject([
        [
          5000,
          { type: "cache.background.failure", process, error: `the process "${process}" was made to fail` },
        ],
        [6000, { type: "cache.background.restarted", process }],
      ]);
    },
  );

  test("is chosen by the plan's recorded random choice when the kill fault names no process", async () => {
    const chosen = async (quantile: number) => {
      const choices = { "kill/n1 fault/kill-process/n1@5000/start 0": quantile };
      const plan = cachePlan({ phases: PHASES, faults: kill("any", 5000), choices });
      const { events } = await replayCache(plan);
      return events.find(({ kind }) => kind === "process.kill")?.data;
    };
    expect(await chosen(0)).toEqual({ process: "expiry" });
    expect(await chosen(0.99)).toEqual({ process: "repair" });
  });

  test("fails again right after its restart if it was killed again during the backoff", async () => {
    const replay = await replayCache(cachePlan({ phases: PHASES, faults: kill("health", 5000, 5500) }));
    expect(entries(replay, "cache.background.failure")).toEqual([5000, 6000]);
    expect(entries(replay, "cache.background.restarted")).toEqual([6000, 8000]);
  });

  test("cannot have an unknown name, and the error lists the valid names", async () => {
    await expect(replayCache(cachePlan({ faults: kill("reapir", 100) }))).rejects.toThrow(
      'n1 runs no process "reapir" that could fail; it runs expiry, health, statistics, repair',
    );
  });

  test("is not killed if the policy does not run that process", async () => {
    const { events } = await replayCache(cachePlan({ policy: "abd", faults: kill("hints", 100) }));
    expect(events.filter(({ kind }) => kind === "process.kill")).toEqual([]);
  });

  test("is not killed under the naive policy, which has no background processes", async () => {
    const { events } = await replayCache(cachePlan({ policy: "naive", faults: kill("repair", 100) }));
    expect(events.filter(({ kind }) => kind === "process.kill")).toEqual([]);
  });
});
