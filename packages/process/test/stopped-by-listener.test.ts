import { createControlledClock, ms } from "@phyxius/clock";
import { expect, it } from "vitest";
import { createRootSupervisor, type ProcessEvent, type ProcessRef } from "../src/index.ts";

/**
 * What happens to a process that is stopped when the first event of that type is heard after its first life
 * began.
 */
async function stopAt(type: ProcessEvent["type"]): Promise<readonly string[]> {
  const clock = createControlledClock(0);
  const steps: string[] = [];
  const started: ProcessRef<"work" | "fail">[] = [];
  const supervisor = createRootSupervisor({
    clock,
    emit(event: ProcessEvent) {
      if (event.type === "process:stop") steps.push("process:stop");
      const ref = event.type === type ? started.pop() : undefined;
      void ref?.stop().then(() => steps.push("stop resolved"));
    },
  });
  const ref = supervisor.spawn(
    {
      name: "p",
      init: () => void steps.push("init"),
      handle(_state: void, message: "work" | "fail") {
        steps.push(message);
        if (message === "fail") throw new Error("no");
      },
      async onStop() {
        await clock.sleep(ms(10));
        steps.push("cleaned up");
      },
      supervision: { type: "one-for-one", backoff: { initial: 10, max: 10, factor: 1 } },
    },
    {},
  );
  started.push(ref);
  ref.send("work");
  ref.send("fail");
  for (let step = 0; step < 100; step++) {
    clock.advanceBy(1);
    await clock.flush();
  }
  expect(ref.status()).toBe("stopped");
  return steps;
}

const END = ["cleaned up", "process:stop", "stop resolved"];

it.each(["process:msg:start", "process:msg:end"] as const)(
  "stopping a process from a %s listener finishes the message and runs onStop once first",
  async (type) => {
    expect(await stopAt(type)).toEqual(["init", "work", ...END]);
  },
);

it.each(["process:msg:error", "process:fail", "supervisor:restart"] as const)(
  "stopping a process from a %s listener reports it as stopped only after onStop",
  async (type) => {
    expect(await stopAt(type)).toEqual(["init", "work", "fail", ...END]);
  },
);

it("stopping a process as it restarts also stops the restarted instance", async () => {
  expect(await stopAt("process:start")).toEqual(["init", "work", "fail", "cleaned up", "init", ...END]);
});

it("send returns false if a process:mailbox:full listener stops the process", async () => {
  const supervisor = createRootSupervisor({
    clock: createControlledClock(0),
    emit(event: ProcessEvent) {
      if (event.type === "process:mailbox:full") void ref.stop();
    },
  });
  const ref: ProcessRef<string> = supervisor.spawn({ name: "p", maxInbox: 1, init() {}, handle() {} }, {});
  expect([ref.send("first"), ref.send("second")]).toEqual([true, false]);
  await ref.stop();
});
