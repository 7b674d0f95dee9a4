import { expect, test } from "vitest";
import { backgroundCause } from "../../../sim/engine/kernel/cause.ts";
import { mildestChooser } from "../../../sim/engine/kernel/choices.ts";
import { AbortedError } from "../../../sim/engine/kernel/kernel.ts";
import { createTripwire } from "../../../sim/engine/kernel/tripwire.ts";
import { RealKernel } from "../../../sim/experiments/real/real-kernel.ts";

function createKernel(isAborted = () => false): RealKernel {
  const tripwire = createTripwire(() => null);
  return new RealKernel({ chooser: mildestChooser, tripwire, eventsMax: 100, isAborted });
}

const cause = backgroundCause("test");

test("the real-time kernel runs events in order, never early, until the given end time", async () => {
  const kernel = createKernel();
  const seen: [due: number, at: number][] = [];
  for (const due of [30_000, 5000, 12_300]) {
    kernel.schedule(due, 0, 0, cause, () => seen.push([due, kernel.nowUs]));
  }
  await kernel.run(40_000);
  expect(seen.map(([due]) => due)).toEqual([5000, 12_300, 30_000]);
  expect(seen.every(([due, at]) => at >= due)).toBe(true);
  expect(kernel.nowUs).toBeGreaterThanOrEqual(40_000);
});

test("before the real-time run starts, events fire without delay and the clock stays at 0", async () => {
  const kernel = createKernel();
  const arrived = new Promise<number>((resolve) => {
    kernel.act(cause, 0, () => {
      kernel.schedule(100_000, 0, 0, cause, () => resolve(kernel.nowUs));
    });
  });
  expect(await arrived).toBe(100_000);
  expect(kernel.nowUs).toBe(0);
  let firstUs = -1;
  kernel.schedule(0, 0, 0, cause, () => (firstUs = kernel.nowUs));
  await kernel.run(1000);
  expect(firstUs).toBeGreaterThanOrEqual(0);
});

test("the real-time kernel stops when an event throws or the run is aborted", async () => {
  const failing = createKernel();
  failing.schedule(0, 0, 0, cause, () => {
    throw new RangeError("no such machine");
  });
  await expect(failing.run(60_000_000)).rejects.toThrow("no such machine");
  let isAborted = false;
  const aborted = createKernel(() => isAborted);
  aborted.schedule(1000, 0, 0, cause, () => (isAborted = true));
  await expect(aborted.run(60_000_000)).rejects.toThrow(AbortedError);
});
