import { expect, test } from "vitest";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import type { World } from "../../../sim/engine/world/world.ts";
import { fixture } from "../../support/node-fixture.ts";

/** What a client with an idle connection sees, and in which second, of something that happens after 3 s. */
async function seenOf(happen: (world: World) => void): Promise<string[]> {
  const program = await fixture("idle-peer.mjs");
  const machines = createMachines({ programs: { server: program, client: program } });
  await machines.kernel.run(3_000_000);
  happen(machines.world);
  await machines.kernel.run(60_000_000);
  machines.stop();
  return machines.written.map(({ text, atMs }) => `${text.trim()} ${Math.floor(atMs / 1000)}`);
}

test("the kernel closes the idle connection of a killed process in order", async () => {
  expect(await seenOf((world) => world.crash("server", { keepsKernel: true }))).toEqual(["end 3"]);
  expect(await seenOf((world) => world.crash("server"))).toEqual(["ECONNRESET 3"]);
});

test("keepalive gives up after ten unanswered probes", async () => {
  expect(await seenOf((world) => world.crash("server", { isSilent: true }))).toEqual(["ETIMEDOUT 14"]);
});

test("a machine that has rebooted resets the first probe", async () => {
  const seen = await seenOf((world) => {
    world.crash("server", { isSilent: true });
    world.restart("server");
  });
  expect(seen).toEqual(["ECONNRESET 4"]);
});

test("the kernel of a paused process answers probes", async () => {
  expect(await seenOf((world) => world.machine("server").processor.impose({}, { isPaused: true }))).toEqual(
    [],
  );
});
