import { describe, expect, test } from "vitest";
import type { NetworkOptions } from "../../../sim/engine/world/network/network.ts";
import type { SocketProblem } from "../../../sim/engine/world/sockets/port.ts";
import { injure } from "../../support/injure.ts";
import { call, type MessageTap, PORT, say, serve } from "../../support/talk.ts";
import { type WorldHarness, worldHarness } from "../../support/world-harness.ts";

const MACHINES = ["n1", "n2"];
const MINUTE_MS = 60_000;

interface Talk {
  readonly registry: WorldHarness;
  /** The side that has connected, on n1, and the one that was connected to, on n2. */
  readonly near: MessageTap;
  readonly far: MessageTap;
}

/** A connection that is there after 20 ms. */
async function talk(network: Partial<NetworkOptions> = {}, seed = 1): Promise<Talk> {
  const registry = worldHarness(MACHINES, network, seed);
  const accepted: MessageTap[] = [];
  let near: MessageTap | SocketProblem = "ETIMEDOUT";
  registry.at(0, () => serve(registry, "n2", accepted));
  registry.at(1, () => call(registry, "n1", "n2", (result) => (near = result)));
  await registry.kernel.run(20_000);
  const [far] = accepted;
  if (typeof near === "string" || far === undefined)
    throw new Error(`no connection: ${JSON.stringify(near)}`);
  return { registry, near, far };
}

function cut(registry: WorldHarness, startMs: number, endMs: number, shape = "halves"): void {
  injure(registry, "partition", { startMs, endMs, shape, left: ["n1"], right: ["n2"] });
}

describe("a simulated TCP connection", () => {
  test("retransmits with exponential backoff until a partition ends", async () => {
    const { registry, near, far } = await talk();
    cut(registry, 30, 3000);
    registry.at(100, () => say(near, "a"));
    registry.at(200, () => say(near, "b"));
    await registry.kernel.run(10_000_000);
    // 200 ms after it was first sent, then 400, 800, 1600: the network is there again at the fourth.
    expect(far.text).toBe("ab");
    expect(far.pieces.map(({ atMs }) => Math.floor(atMs))).toEqual([3101, 3101]);
    expect([near.closed, far.closed]).toEqual([undefined, undefined]);
  });

  test("survives a partition during which it is idle", async () => {
    const { registry, near, far } = await talk();
    cut(registry, 30, 60 * MINUTE_MS);
    registry.at(61 * MINUTE_MS, () => say(far, "still there?"));
    await registry.kernel.run(62 * MINUTE_MS * 1000);
    expect(near.text).toBe("still there?");
  });

  test("fails with ETIMEDOUT on the sender's side after the retransmission timeout", async () => {
    const { registry, near, far } = await talk();
    cut(registry, 30, 20 * MINUTE_MS);
    registry.at(100, () => say(near, "lost"));
    await registry.kernel.run(21 * MINUTE_MS * 1000);
    expect(near.closed).toEqual({ atMs: 100 + 924_600, problem: "ETIMEDOUT" });
    expect([far.text, far.closed]).toEqual(["", undefined]);
    registry.at(22 * MINUTE_MS, () => say(far, "hello?"));
    await registry.kernel.run(23 * MINUTE_MS * 1000);
    expect(far.closed).toEqual({ atMs: 22 * MINUTE_MS + 2, problem: "ECONNRESET" });
  });

  test("delivers in the open direction of a one-way partition, then times out on both sides", async () => {
    const { registry, near, far } = await talk();
    cut(registry, 30, 20 * MINUTE_MS, "one-way");
    registry.at(100, () => say(far, "to n1"));
    registry.at(100, () => say(near, "to n2"));
    await registry.kernel.run(21 * MINUTE_MS * 1000);
    expect([near.text, far.text]).toEqual(["to n1", ""]);
    expect(near.closed?.problem).toBe("ETIMEDOUT");
    expect(far.closed?.problem).toBe("ETIMEDOUT");
  });

  test.each([1, 2, 3, 4])(
    "delivers the sent data and then ECONNRESET when the peer crashes (seed %i)",
    async (seed) => {
      const { registry, near, far } = await talk({ latency: { kind: "uniform", minMs: 1, maxMs: 4 } }, seed);
      registry.at(100, () => {
        say(far, "last words");
        registry.world.crash("n2");
      });
      await registry.kernel.run(1_000_000);
      expect(near.text).toBe("last words");
      expect(near.closed?.problem).toBe("ECONNRESET");
      expect(far.closed).toBeUndefined();
    },
  );

  test("stays open after the peer crashes behind a partition, and is reset on the next write", async () => {
    const { registry, near } = await talk();
    cut(registry, 30, 1000);
    injure(registry, "crash", { machine: "n2", startMs: 100, endMs: 200 });
    await registry.kernel.run(2_000_000);
    expect(near.closed).toBeUndefined();
    registry.at(3000, () => say(near, "anybody there?"));
    await registry.kernel.run(4_000_000);
    expect(near.closed).toEqual({ atMs: 3002, problem: "ECONNRESET" });
  });

  test("stays open while the peer has no power, and is reset once it is back", async () => {
    const { registry, near } = await talk();
    registry.at(100, () => registry.world.crash("n2", { isSilent: true }));
    registry.at(150, () => say(near, "anybody there?"));
    registry.at(5000, () => registry.world.restart("n2"));
    await registry.kernel.run(4_999_000);
    expect(near.closed).toBeUndefined();
    await registry.kernel.run(20_000_000);
    expect(near.closed?.problem).toBe("ECONNRESET");
  });

  test.each([1, 2, 3, 4])("delivers all data on a lossy network, only later (seed %i)", async (seed) => {
    const { registry, near, far } = await talk({}, seed);
    injure(registry, "loss", { share: 0.5, startMs: 30, endMs: 2000 });
    const words = Array.from({ length: 100 }, (_, i) => `${i} `);
    for (const [i, word] of words.entries()) registry.at(100 + i, () => say(near, word));
    await registry.kernel.run(600_000_000);
    expect(far.text).toBe(words.join(""));
    expect(far.pieces.at(-1)?.atMs).toBeGreaterThan(300);
    // 200 ms after a piece was first sent, then 400, 800, 1600: nothing is lost any more at the fourth.
    expect(far.pieces.at(-1)?.atMs).toBeLessThan(3300);
  });

  test("delivers delayed data and a reset soon after a slow link recovers", async () => {
    const { registry, near, far } = await talk();
    injure(registry, "slow-link", { factor: 1000, from: "n1", to: "n2", startMs: 30, endMs: 200 });
    registry.at(100, () => say(near, "the last words"));
    registry.at(210, () => near.socket.reset());
    await registry.kernel.run(60_000_000);
    expect(far.text).toBe("the last words");
    expect(far.closed?.atMs).toBeLessThan(250);
  });

  test("splits and merges writes into different chunks", async () => {
    const { registry, near, far } = await talk();
    const words = Array.from({ length: 200 }, (_, i) => `frame ${i};`);
    for (const [i, word] of words.entries()) registry.at(100 + i, () => say(near, word));
    registry.at(500, () => words.forEach((word) => say(near, word)));
    await registry.kernel.run(1_000_000);
    expect(far.text).toBe(words.join("") + words.join(""));
    const pieces = far.pieces.map(({ text }) => text);
    expect(pieces.some((text) => !text.startsWith("frame"))).toBe(true);
    expect(pieces.some((text) => text.split(";").length > 3)).toBe(true);
  });

  test("buffers 128 KiB for a paused reader, then applies backpressure", async () => {
    const { registry, near, far } = await talk();
    far.socket.pause();
    registry.at(100, () => near.socket.write(new Uint8Array(1_000_000)));
    await registry.kernel.run(1_000_000);
    expect(near.socket.waitingBytes).toBe(1_000_000 - 131_072);
    far.socket.resume();
    await registry.kernel.run(2_000_000);
    expect([near.socket.waitingBytes, far.text.length]).toEqual([0, 1_000_000]);
  });
});

describe("connecting on a simulated socket", () => {
  async function reach(machine: string, prepare: (registry: WorldHarness) => void): Promise<unknown> {
    const registry = worldHarness(MACHINES);
    let result: unknown = "nothing";
    const tell = (told: unknown): void => {
      const outcome = typeof told === "string" ? told : "connected";
      result = { outcome, atMs: Math.floor(registry.kernel.nowUs / 1000) };
    };
    prepare(registry);
    registry.at(10, () => call(registry, "n1", machine, tell));
    await registry.kernel.run(300_000_000);
    return result;
  }

  test("fails with ECONNREFUSED if nothing listens or the listener has crashed", async () => {
    expect(await reach("n2", () => {})).toMatchObject({ outcome: "ECONNREFUSED" });
    const dead = (registry: WorldHarness): void => {
      registry.at(1, () => serve(registry, "n2"));
      registry.at(2, () => registry.world.crash("n2"));
    };
    expect(await reach("n2", dead)).toMatchObject({ outcome: "ECONNREFUSED" });
  });

  test("retries during a partition until it ends, or fails with ETIMEDOUT", async () => {
    const cutUntil = (endMs: number) => (registry: WorldHarness) => {
      registry.at(1, () => serve(registry, "n2"));
      cut(registry, 2, endMs);
    };
    // Again after 1 s and after 3, 7 and 15.
    expect(await reach("n2", cutUntil(5000))).toEqual({ outcome: "connected", atMs: 7014 });
    expect(await reach("n2", cutUntil(200_000))).toMatchObject({ outcome: "ETIMEDOUT" });
  });

  test("fails with ENOTFOUND for an unknown name", async () => {
    expect(await reach("n3", () => {})).toMatchObject({ outcome: "ENOTFOUND" });
  });

  test("to the own machine succeeds despite a network fault", async () => {
    const clogged = (registry: WorldHarness): void => {
      registry.at(1, () => serve(registry, "n1"));
      injure(registry, "clog", { machine: "n1", startMs: 2, endMs: 100_000 });
    };
    expect(await reach("localhost", clogged)).toMatchObject({ outcome: "connected", atMs: 10 });
    expect(await reach("n1", clogged)).toMatchObject({ outcome: "connected" });
  });
});

test("listen fails for a used port or a foreign address, and a crash frees the port", async () => {
  const registry = worldHarness(MACHINES);
  const at = { address: "0.0.0.0", port: PORT };
  registry.at(1, () => {
    serve(registry, "n1");
    expect(registry.env("n1").sockets.listen(at, () => {})).toBe("EADDRINUSE");
    expect(registry.env("n1").sockets.listen({ address: "10.0.0.2", port: 1 }, () => {})).toBe(
      "EADDRNOTAVAIL",
    );
  });
  injure(registry, "crash", { machine: "n1", startMs: 2, endMs: 3 });
  registry.at(10, () => serve(registry, "n1"));
  await registry.kernel.run(100_000);
  expect(registry.bootsOf("n1")).toEqual([0, 3]);
  expect(registry.errors).toEqual([]);
});
