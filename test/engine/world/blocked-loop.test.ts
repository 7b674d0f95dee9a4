import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { ms } from "@phyxius/clock";
import { expect, test } from "vitest";
import { injure } from "../../support/injure.ts";
import { worldHarness } from "../../support/world-harness.ts";

/** Input arrives at the start of a block of 30 ms, and timers become due 10 and 20 ms into it. */
const ORDER = ["timer 10", "timer 20", "input"];

test("Node.js fires overdue timers before it reads earlier input", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const sender = connect((server.address() as AddressInfo).port, "127.0.0.1");
  const [[receiver]] = await Promise.all([once(server, "connection"), once(sender, "connect")]);
  const order: string[] = [];
  const reading = once(receiver as Socket, "data").then(() => order.push("input"));
  await nextTurn();
  sender.write("input");
  for (const delayMs of [10, 20]) setTimeout(() => order.push(`timer ${delayMs}`), delayMs);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30);
  await reading;
  sender.end();
  await once(server.close(), "close");
  expect(order).toEqual(ORDER);
});

test.each([
  ["blocked-loop", ORDER],
  ["pause", ["input", "timer 10", "timer 20"]],
] as const)("after a simulated %s, the order is %j", async (kind, expected) => {
  const harness = worldHarness(["n1", "n2"]);
  const order: string[] = [];
  harness.at(100, () => {
    const { clock, network } = harness.env("n2");
    network.onFrame(() => order.push("input"));
    for (const delayMs of [10, 20]) void clock.sleep(ms(delayMs)).then(() => order.push(`timer ${delayMs}`));
  });
  injure(harness, kind, { startMs: 101, endMs: 130, machine: "n2" });
  harness.at(102, () => harness.send("n1", "n2", "input"));
  await harness.kernel.run(129_999);
  expect(order).toEqual([]);
  await harness.kernel.run(130_000);
  expect(order).toEqual(expected);
});
