import { expect, it } from "vitest";
import { createControlledClock } from "@phyxius/clock";
import { createRootSupervisor } from "../src/index.ts";
import { type CounterMessage, counter, getCount } from "./harness.ts";
import { heapAfterCollection } from "../../clock/test/heap.ts";

it("messages, asks, timers, child processes and restarts do not leak memory", async () => {
  const clock = createControlledClock();
  const supervisor = createRootSupervisor({ clock });
  const parent = supervisor.spawn(
    {
      name: "parent",
      init: () => 0,
      async handle(count: number, msg: CounterMessage, tools) {
        if (msg.type === "crash") throw new Error("crash");
        if (msg.type === "get") msg.reply(count);
        tools.schedule(1_000, { type: "increment" })();
        tools.schedule(5, { type: "increment" });
        const child = tools.spawn(counter, {});
        await tools.ask(child, getCount);
        await child.stop();
        return count + 1;
      },
      supervision: { type: "one-for-one" },
    },
    {},
  );
  const churn = async (rounds: number) => {
    for (let round = 0; round < rounds; round++) {
      await parent.ask(getCount);
      if (round % 10 === 0) parent.send({ type: "crash" });
      clock.advanceBy(2);
      await clock.flush();
    }
  };
  await churn(500);
  const before = heapAfterCollection();
  await churn(5_000);
  const growth = heapAfterCollection() - before;
  // A hundred bytes kept of each would be more than twice as much.
  expect(growth).toBeLessThan(1_000_000);
  await supervisor.stop();
  expect(clock.getPendingTimerCount()).toBe(0);
});
