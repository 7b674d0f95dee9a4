import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import { createMachines } from "../../../sim/nodejs/machines.ts";
import { collectGarbage } from "../../support/collect-garbage.ts";
import { fixture } from "../../support/node-fixture.ts";

async function run(killed: string) {
  const program = await fixture("http2-peer.mjs");
  const machines = createMachines({ programs: { server: program, client: program } });
  const { kernel, world, written } = machines;
  await kernel.run(50_000);
  world.crash(killed, { keepsKernel: true });
  await kernel.run(100_000);
  machines.stop();
  return { lines: written.map(({ text }) => text), digest: kernel.digest(), kernel: new WeakRef(kernel) };
}

test("HTTP/2 measures virtual time, repeats itself, and notices a killed server", async () => {
  const [first, second] = [await run("server"), await run("server")];
  expect(first.lines.at(-2)).toMatch(/^ping 2 /);
  expect(first.lines.at(-1)).toBe("closed\n");
  expect([second.lines, second.digest]).toEqual([first.lines, first.digest]);
});

test("open sessions and streams do not keep a run in memory", async () => {
  const runs = [await run("server"), await run("client")];
  await run("server");
  for (let i = 0; i < 3; i++) {
    await sleep(1);
    collectGarbage();
  }
  expect(runs.map(({ kernel }) => kernel.deref() === undefined)).toEqual([true, true]);
});
