import { expect, test } from "vitest";
import type { Millis } from "@phyxius/clock";
import { createSeededChooser } from "../../../sim/engine/kernel/choices.ts";
import { createKernel } from "../../../sim/engine/kernel/kernel.ts";
import { createTripwire } from "../../../sim/engine/kernel/tripwire.ts";
import { WALL_START_MS } from "../../../sim/engine/world/clocks/machine-clock.ts";
import type { MachineEnv } from "../../../sim/engine/world/machines/machine-env.ts";
import { createWorld } from "../../../sim/engine/world/world.ts";

/**
 * What clocks show at the start of a life and when a timer of 50 ms rings. n1 crashes at 100 ms and is up
 * again at 200.
 */
async function clocks(uptimesMs: Readonly<Record<string, number>> | undefined, clocksStopMs?: number) {
  const kernel = createKernel({
    chooser: createSeededChooser(1),
    tripwire: createTripwire(() => null),
    eventsMax: 10_000,
  });
  const seen: (readonly [life: string, wallMs: number, monoMs: number])[] = [];
  function note({ id, incarnation, clock }: MachineEnv): void {
    const { wallMs, monoMs } = clock.now();
    seen.push([`${id}@${incarnation}`, wallMs - WALL_START_MS, monoMs]);
  }
  const world = createWorld(
    kernel,
    ["n1", "n2"],
    { latency: { kind: "constant", ms: 1 }, loss: 0, duplicate: 0, reorder: 0 },
    {
      boot(env) {
        note(env);
        void env.clock.sleep(50 as Millis).then(() => note(env));
      },
      crashed() {},
      processes: () => [],
      allProcesses: [],
      kill() {},
      journal() {},
      error(_machine, error) {
        throw error;
      },
    },
    () => null,
    { hooks: { detours: {}, untilUs: 0 }, uptimesMs, clocksStopMs },
  );
  world.start();
  await kernel.run(100_000);
  world.crash("n1");
  await kernel.run(200_000);
  world.restart("n1");
  await kernel.run(300_000);
  // Of machines at the same moment either may be first.
  return seen.toSorted(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
}

test("by default, monotonic clocks count from the start of the run, even after a restart", async () => {
  expect(await clocks(undefined)).toEqual([
    ["n1@1", 0, 0],
    ["n1@1", 50, 50],
    ["n1@2", 200, 200],
    ["n1@2", 250, 250],
    ["n2@1", 0, 0],
    ["n2@1", 50, 50],
  ]);
});

test("a machine's monotonic clock starts at its configured uptime, and at 0 after a restart", async () => {
  expect(await clocks({ n1: 5000.25 })).toEqual([
    ["n1@1", 0, 5000.25],
    ["n1@1", 50, 5050.25],
    ["n1@2", 200, 0],
    ["n1@2", 250, 50],
    ["n2@1", 0, 0],
    ["n2@1", 50, 50],
  ]);
});

test("while clocks are frozen, timers wait and a restarted machine sees the frozen time", async () => {
  expect((await clocks(undefined, 49.5)).slice(0, 2)).toEqual([
    ["n1@1", 0, 0],
    ["n1@1", 50.5, 50.5],
  ]);
  expect((await clocks(undefined, 199.5)).slice(2, 4)).toEqual([
    ["n1@2", 199.5, 199.5],
    ["n1@2", 249.5, 249.5],
  ]);
});
