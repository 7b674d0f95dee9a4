import { type Instant, ms } from "@phyxius/clock";
import { expect, test } from "vitest";
import { WALL_START_MS } from "../../../sim/engine/world/clocks/machine-clock.ts";
import { injure } from "../../support/injure.ts";
import { worldHarness } from "../../support/world-harness.ts";

/** Returns the times that the clocks show to a timer that is due at 200 ms and costs 30 ms. */
async function readClocks(fields: object): Promise<number[][]> {
  const harness = worldHarness(["n1", "n2"]);
  const readings: Instant[] = [];
  harness.at(100, () => {
    const { clock } = harness.env("n1");
    void clock.sleep(ms(100)).then(() => readings.push(...Array.from({ length: 8 }, () => clock.now())));
  });
  injure(harness, "slow-cpu", { startMs: 150, endMs: 300, machine: "n1", costMs: 30, ...fields });
  await harness.kernel.run(400_000);
  return readings.map(({ monoMs, wallMs }) => [monoMs, Number((wallMs - WALL_START_MS).toFixed(3))]);
}

test("with late readings, time passes between the two clocks, but only within the event", async () => {
  const readings = await readClocks({ hasLateReadings: true });
  expect(readings.some(([monoMs = 0, wallMs = 0]) => wallMs > monoMs + 2)).toBe(true);
  const times = [200, ...readings.flat(), 230];
  expect(times).toEqual(times.toSorted((a, b) => a - b));
});

test("without late readings, both clocks show the end of the event", async () => {
  expect(await readClocks({})).toEqual(Array.from({ length: 8 }, () => [230, 230]));
});
