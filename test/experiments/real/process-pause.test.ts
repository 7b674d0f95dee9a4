import { expect, test } from "vitest";
import { backgroundCause } from "../../../sim/engine/kernel/cause.ts";
import { mildestChooser } from "../../../sim/engine/kernel/choices.ts";
import { createKernel, WORLD_LANE } from "../../../sim/engine/kernel/kernel.ts";
import { createTripwire } from "../../../sim/engine/kernel/tripwire.ts";
import { ProcessPause } from "../../../sim/experiments/real/process-pause.ts";

const first = {};
const second = {};

/** Runs faults of a processor, each at its time in milliseconds. Returns when the process was stopped. */
async function stopsOf(faults: Readonly<Record<number, (processor: ProcessPause) => void>>) {
  const kernel = createKernel({
    chooser: mildestChooser,
    tripwire: createTripwire(() => null),
    eventsMax: 1000,
  });
  const signals: [atMs: number, isStopped: boolean][] = [];
  const processor = new ProcessPause(kernel, "n1", 1, (isStopped) =>
    signals.push([kernel.nowUs / 1000, isStopped]),
  );
  for (const [atMs, fault] of Object.entries(faults)) {
    kernel.schedule(Number(atMs) * 1000, 0, WORLD_LANE, backgroundCause("fault"), () => fault(processor));
  }
  await kernel.run(100_000);
  const busy = processor.busy.map(({ fromUs, untilUs }) => [fromUs / 1000, untilUs / 1000]);
  return { signals, busy };
}

test("overlapping pauses stop a process until the last pause ends", async () => {
  const { signals, busy } = await stopsOf({
    10: (processor) => processor.impose(first, { isPaused: true }),
    20: (processor) => processor.impose(second, { isPaused: true }),
    30: (processor) => processor.lift(first),
    40: (processor) => processor.lift(second),
  });
  expect(signals).toEqual([
    [10, true],
    [40, false],
  ]);
  expect(busy).toEqual([[10, 40]]);
});

test("a slow-CPU fault runs the process in short slices, and not at all during a pause", async () => {
  const { signals, busy } = await stopsOf({
    10: (processor) => processor.impose(first, { costUs: 8000 }),
    40: (processor) => processor.impose(second, { isPaused: true }),
    50: (processor) => processor.lift(second),
    53: (processor) => processor.lift(first),
  });
  expect(busy).toEqual([
    [10, 18],
    [19, 27],
    [28, 36],
    [37, 53],
  ]);
  expect(signals).toHaveLength(8);
});
