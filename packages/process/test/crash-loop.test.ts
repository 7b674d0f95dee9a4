import { createControlledClock, createSystemClock, ms } from "@phyxius/clock";
import { expect, it } from "vitest";
import { createRootSupervisor, Supervisor, type ProcessId } from "../src/index.ts";
import { createHarness } from "./harness.ts";

it("delays a restart by 1 ms if the process ran for less than 1 ms", () => {
  const clock = createControlledClock(0);
  const supervisor = new Supervisor({ type: "one-for-one" }, clock);
  const id = "p" as ProcessId;
  const delays = [0, 0.25, 1.25, 3.5].map((failedMs) => {
    clock.advanceTo(failedMs);
    supervisor.shouldRestart(id);
    return supervisor.getRestartDelay(id);
  });
  expect(delays).toEqual([0, 1, 1, 0]);
});

it("a process that crashes in init on the system clock does not starve real timers", async () => {
  const supervisor = createRootSupervisor({ clock: createSystemClock() });
  let lives = 0;
  const init = () => {
    // Nothing else could end this test if no timer ever fired.
    if (++lives < 10_000) throw new Error("as soon as it starts");
  };
  supervisor.spawn({ name: "p", init, handle: () => {}, supervision: { type: "one-for-one" } }, {});
  await new Promise((resolve) => setTimeout(resolve, 5));
  await supervisor.stop();
  expect(lives).toBeLessThan(100);
});

it("restart backoff keeps growing even when onStop takes longer than the maximum delay", async () => {
  const { supervisor, clock, ofType, advance } = createHarness();
  const ref = supervisor.spawn(
    {
      name: "p",
      init: (_ctx: object, tools) => void tools.schedule(1, "work"),
      handle() {
        throw new Error("no");
      },
      onStop: () => clock.sleep(ms(500)),
      supervision: { type: "one-for-one", backoff: { initial: 10, max: 200, factor: 2 } },
    },
    {},
  );
  await advance(2000);
  expect(ofType("supervisor:restart").map(({ delayMs }) => delayMs)).toEqual([10, 20, 40, 80]);
  void ref.stop();
  await advance(500);
});
