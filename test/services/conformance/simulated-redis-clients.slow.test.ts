import { expect, test } from "vitest";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import { fixture } from "../support/node-fixture.ts";
import { isFull } from "../../support/depth.ts";

const SECOND_US = 1_000_000;

async function talkToCache(
  client: string,
  disturb: (machines: ReturnType<typeof createMachines>) => Promise<void>,
) {
  const machines = createMachines({
    programs: { cache: await fixture("cache-server.ts"), app: await fixture(client) },
  });
  await disturb(machines);
  await machines.kernel.run(20 * SECOND_US);
  return {
    text: machines.written.map(({ text }) => text).join(""),
    endings: machines.endings.map(({ machine, code }) => [machine, code]),
    digest: machines.kernel.digest(),
  };
}

test.runIf(isFull)(
  "node-redis runs deterministically against the cache's server in the simulator",
  async () => {
    const seen = await talkToCache("redis-client.mjs", async () => {});
    expect(seen).toMatchObject({ text: "OK value 1\n", endings: [["app", 0]] });
    expect(await talkToCache("redis-client.mjs", async () => {})).toEqual(seen);
  },
);

test("a simulated ioredis client reconnects after the cache's machine restarts empty", async () => {
  const restart = async ({ kernel, world }: ReturnType<typeof createMachines>): Promise<void> => {
    await kernel.run(SECOND_US);
    world.crash("cache");
    await kernel.run(1.5 * SECOND_US);
    world.restart("cache");
  };
  const seen = await talkToCache("ioredis-client.mjs", restart);
  expect(seen.endings).toEqual([["app", 0]]);
  expect(seen.text).toMatch(
    /^OK value\n100\nerror ECONNRESET\nreconnecting\n(?:error ECONNREFUSED\nreconnecting\n)+null\n$/,
  );
  expect(await talkToCache("ioredis-client.mjs", restart)).toEqual(seen);
});
