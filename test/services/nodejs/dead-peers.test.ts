import { expect, test } from "vitest";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import type { World } from "../../../sim/engine/world/world.ts";
import { fixture } from "../support/node-fixture.ts";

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

test("killing a process closes its idle connection cleanly, while a machine crash resets it", async () => {
  expect(await seenOf((world) => world.crash("server", { keepsKernel: true }))).toEqual(["end 3"]);
  expect(await seenOf((world) => world.crash("server"))).toEqual(["ECONNRESET 3"]);
});

test("TCP keepalive fails with ETIMEDOUT after ten unacknowledged probes", async () => {
  expect(await seenOf((world) => world.crash("server", { isSilent: true }))).toEqual(["ETIMEDOUT 14"]);
});

test("a rebooted machine resets the connection at the first keepalive probe", async () => {
  const seen = await seenOf((world) => {
    world.crash("server", { isSilent: true });
    world.restart("server");
  });
  expect(seen).toEqual(["ECONNRESET 4"]);
});

test("keepalive probes keep a connection to a paused process open", async () => {
  expect(await seenOf((world) => world.machine("server").processor.impose({}, { isPaused: true }))).toEqual(
    [],
  );
});
