import { ms } from "@phyxius/clock";
import { expect, it } from "vitest";
import { createHarness } from "./harness.ts";

it.each(["reject", "drop-oldest"] as const)(
  "a process still receives its scheduled messages when its mailbox is full (policy %s)",
  async (mailboxPolicy) => {
    const { supervisor, clock, advance } = createHarness();
    const handled: string[] = [];
    const ref = supervisor.spawn(
      {
        name: "busy",
        maxInbox: 2,
        mailboxPolicy,
        init: (_ctx: object, tools) => void tools.schedule(10, "tick"),
        async handle(_state: void, message: string, tools) {
          handled.push(message);
          if (message === "tick") tools.schedule(10, "tick");
          else await clock.sleep(ms(20));
        },
      },
      {},
    );
    for (const message of ["a", "b", "c"]) {
      ref.send(message);
      await clock.flush();
    }
    await advance(15);
    for (const message of ["d", "e", "f"]) ref.send(message);
    await advance(100);
    const sent = mailboxPolicy === "reject" ? ["a", "b", "c", "tick"] : ["a", "tick", "e", "f"];
    expect(handled.slice(0, 4)).toEqual(sent);
    expect(handled.slice(-2)).toEqual(["tick", "tick"]);
    await ref.stop();
    expect(clock.getPendingTimerCount()).toBe(0);
  },
);
