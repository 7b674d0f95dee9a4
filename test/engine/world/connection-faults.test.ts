import { describe, expect, test } from "vitest";
import type { SocketProblem } from "../../../sim/engine/world/sockets/port.ts";
import { injure } from "../../support/injure.ts";
import { call, type MessageTap, say, serve } from "../../support/talk.ts";
import { type WorldHarness, worldHarness } from "../../support/world-harness.ts";
import { defined } from "../../support/defined.ts";

interface Callers {
  readonly registry: WorldHarness;
  readonly accepted: MessageTap[];
  /** Connects at a time; what comes of it is there when it has come. */
  readonly callAt: (atMs: number, from: string, to: string) => { ear?: MessageTap; problem?: SocketProblem };
  readonly runUntil: (ms: number) => Promise<void>;
}

function begin(): Callers {
  const registry = worldHarness(["n1", "n2", "n3"], {}, 7);
  const accepted: MessageTap[] = [];
  for (const machine of ["n1", "n2", "n3"]) registry.at(1, () => serve(registry, machine, accepted));
  return {
    registry,
    accepted,
    callAt(atMs, from, to) {
      const result: { ear?: MessageTap; problem?: SocketProblem } = {};
      registry.at(atMs, () =>
        call(registry, from, to, (told) => {
          if (typeof told === "string") result.problem = told;
          else result.ear = told;
        }),
      );
      return result;
    },
    runUntil: (ms) => registry.kernel.run(ms * 1000),
  };
}

describe("connection faults", () => {
  test("half-open: a peer sees a reset only after the machine is back and data was sent", async () => {
    const { registry, callAt, runUntil } = begin();
    const quiet = callAt(10, "n1", "n2");
    const busy = callAt(10, "n3", "n2");
    injure(registry, "half-open", { machine: "n2", startMs: 100, endMs: 1000 });
    registry.at(200, () => say(busy.ear as MessageTap, "are you there?"));
    await runUntil(999);
    expect([busy.ear?.closed, quiet.ear?.closed]).toEqual([undefined, undefined]);
    await runUntil(60_000);
    expect([busy.ear?.closed?.problem, quiet.ear?.closed]).toEqual(["ECONNRESET", undefined]);
    expect(registry.arrivals).toEqual([]);
  });

  test("reset: both sides get ECONNRESET, and the reader receives only a prefix", async () => {
    const { registry, accepted, callAt, runUntil } = begin();
    const caller = callAt(10, "n1", "n2");
    injure(registry, "reset", { share: 1, from: "n1", startMs: 100, endMs: 200 });
    registry.at(150, () => say(caller.ear as MessageTap, "a frame that is long enough to be cut"));
    await runUntil(1000);
    const [far] = accepted;
    expect("a frame that is long enough to be cut").toMatch(new RegExp(`^${far?.text ?? "?"}`));
    expect(far?.text.length).toBeLessThan(37);
    expect([caller.ear?.closed?.problem, far?.closed?.problem]).toEqual(["ECONNRESET", "ECONNRESET"]);
  });

  test("accept-only: incoming connections hang until the fault ends, while outgoing ones work", async () => {
    const { registry, accepted, callAt, runUntil } = begin();
    const before = callAt(10, "n1", "n2");
    const during = callAt(150, "n1", "n2");
    const back = callAt(150, "n2", "n1");
    injure(registry, "accept-only", { machine: "n2", startMs: 100, endMs: 5000 });
    registry.at(300, () => say(during.ear as MessageTap, "anybody?"));
    registry.at(300, () => say(back.ear as MessageTap, "me"));
    await runUntil(4999);
    expect(before.ear?.closed?.problem).toBe("ECONNRESET");
    expect(defined(during.ear).closed).toBeUndefined();
    expect(accepted.map(({ text }) => text)).toEqual(["", "me"]);
    await runUntil(6000);
    expect(during.ear?.closed?.problem).toBe("ECONNRESET");
  });

  test("slow-reader: reading is rate-limited, and the sender gets backpressure", async () => {
    const { registry, accepted, callAt, runUntil } = begin();
    const caller = callAt(10, "n1", "n2");
    injure(registry, "slow-reader", { machine: "n2", bytesPerSecond: 100_000, startMs: 100, endMs: 2000 });
    registry.at(200, () => {
      for (let i = 0; i < 300; i++) caller.ear?.socket.write(new Uint8Array(1000));
    });
    await runUntil(1200);
    const read = accepted[0]?.text.length ?? 0;
    expect(read).toBeGreaterThan(50_000);
    expect(read).toBeLessThanOrEqual(100_000);
    expect(caller.ear?.socket.waitingBytes).toBe(300_000 - 131_072 - read);
    await runUntil(10_000);
    expect(accepted[0]?.text.length).toBe(300_000);
  });

  test("stale-dns: connecting by name times out while the machine has a new address", async () => {
    const { registry, callAt, runUntil } = begin();
    injure(registry, "stale-dns", { machine: "n2", startMs: 100, endMs: 4100 });
    registry.at(1200, () => serve(registry, "n2"));
    const stale = callAt(2000, "n1", "n2");
    const fresh = callAt(4200, "n1", "n2");
    await runUntil(4100);
    expect(registry.bootsOf("n2")).toEqual([0, 1100]);
    expect(stale).toEqual({});
    await runUntil(200_000);
    expect(stale.problem).toBe("ETIMEDOUT");
    expect(fresh.ear?.socket.remote.address).toBe("10.1.0.2");
  });

  test("stale-dns: connecting is refused if another host has taken the old address", async () => {
    const { registry, callAt, runUntil } = begin();
    injure(registry, "stale-dns", { machine: "n2", isTaken: true, startMs: 100, endMs: 4100 });
    const stale = callAt(2000, "n1", "n2");
    await runUntil(2100);
    expect(stale.problem).toBe("ECONNREFUSED");
  });

  test("dns-failure: connecting by name fails with EAI_AGAIN, and by address works", async () => {
    const { registry, callAt, runUntil } = begin();
    injure(registry, "dns-failure", { share: 1, startMs: 100, endMs: 15_000 });
    const byName = callAt(200, "n1", "n2");
    const byAddress = callAt(200, "n1", "10.0.0.2");
    const atItsEnd = callAt(14_500, "n1", "n2");
    await runUntil(17_000);
    expect(byName.problem).toBe("EAI_AGAIN");
    expect(atItsEnd.ear).toBeDefined();
    expect(byAddress.ear).toBeDefined();
  });
});

test("port-probe: probing connections close at once, stay silent or send an HTTP request", async () => {
  const { registry, accepted, runUntil } = begin();
  injure(registry, "port-probe", { machine: "n2", from: "n1", calls: 4, startMs: 100, endMs: 500 });
  await runUntil(490);
  expect(accepted.map(({ text }) => text)).toEqual(["", "", "", "GET / HTTP/1.0\r\n\r\n"]);
  expect(accepted.map(({ hasEnded, closed }) => hasEnded || closed !== undefined)).toEqual([
    true,
    false,
    true,
    false,
  ]);
  await runUntil(1000);
  expect(accepted.every(({ hasEnded, closed }) => hasEnded || closed !== undefined)).toBe(true);
});

test("slow-dns: delays connecting by name, but not by address", async () => {
  const { registry, callAt, runUntil } = begin();
  injure(registry, "slow-dns", { delayMs: 3000, startMs: 100, endMs: 1000 });
  const byName = callAt(200, "n1", "n2");
  const byAddress = callAt(200, "n1", "10.0.0.2");
  await runUntil(3199);
  expect([byName, byAddress.ear !== undefined]).toEqual([{}, true]);
  await runUntil(3400);
  expect(byName.ear).toBeDefined();
});

test("idle-timeout: data on an idle connection is dropped silently, unless keep-alive is on", async () => {
  const { registry, accepted, callAt, runUntil } = begin();
  const [idle, busy, probed] = [callAt(10, "n1", "n2"), callAt(20, "n1", "n2"), callAt(30, "n1", "n2")];
  injure(registry, "idle-timeout", { afterMs: 500, startMs: 100, endMs: 2000 });
  registry.at(50, () => probed.ear?.socket.keepAlive?.({ idleMs: 400, intervalMs: 1000, probes: 10 }));
  for (const atMs of [400, 800, 1200]) registry.at(atMs, () => say(busy.ear as MessageTap, "."));
  registry.at(1500, () => [idle, busy, probed].forEach(({ ear }) => say(ear as MessageTap, "still there?")));
  // Nobody remembers it when the timeout is longer again.
  registry.at(3000, () => say(idle.ear as MessageTap, "hello?"));
  await runUntil(60_000);
  expect(accepted.map(({ text }) => text)).toEqual(["", "...still there?", "still there?"]);
  expect(defined(idle.ear).closed).toBeUndefined();
  await runUntil(1_000_000);
  expect([idle, busy, probed].map(({ ear }) => ear?.closed?.problem)).toEqual([
    "ETIMEDOUT",
    undefined,
    undefined,
  ]);
});

test('a DNS lookup of a zone or of "cluster" returns the addresses of all its machines', async () => {
  const registry = worldHarness(["n1", "n2", "n3"], { zones: { east: ["n1", "n3"] } });
  const found: Record<string, readonly string[]> = {};
  registry.at(1, () => {
    for (const name of ["n2", "east", "cluster", "localhost"]) {
      registry.env("n1").sockets.lookup(name, (_problem, addresses) => {
        found[name] = addresses;
      });
    }
  });
  await registry.kernel.run(100_000);
  expect(found).toEqual({
    n2: ["10.0.0.2"],
    east: ["10.0.0.1", "10.0.0.3"],
    cluster: ["10.0.0.1", "10.0.0.2", "10.0.0.3"],
    localhost: ["127.0.0.1"],
  });
});
