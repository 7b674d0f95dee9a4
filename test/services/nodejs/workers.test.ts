import { expect, test } from "vitest";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import { fixture } from "../support/node-fixture.ts";

async function start(WORK: string) {
  const machines = createMachines({ programs: { n1: await fixture("thread-starter.mjs") }, env: { WORK } });
  await machines.kernel.run(2_500_000);
  return machines;
}

test("a worker thread runs in virtual time, and stops when its process is killed", async () => {
  const { kernel, world, written } = await start("setInterval(console.log, 1000)");
  world.crash("n1", { keepsKernel: true });
  await kernel.run(5_000_000);
  expect(written.map(({ atMs }) => atMs)).toEqual([1000, 2000]);
});

test.each([
  "Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)",
  "for (const cells = new Int32Array(new SharedArrayBuffer(4)); ; ) Atomics.wait(cells, 0, 0, 0.001)",
])("%s in a worker ends the program as unsupported, despite an error listener", async (work) => {
  const { endings } = await start(work);
  expect(String(endings[0]?.error)).toMatch(/Atomics\.wait .* cannot be simulated/);
});
