import { expect, test } from "vitest";
import { LateTimers } from "../../../sim/campaign/script/late-timers.ts";

test.each([
  ["was set at the same moment", { startUs: 0, delayMs: 20 }, 490_001],
  ["has the same delay", { startUs: 10_000, delayMs: 10 }, 490_001],
  ["is unrelated", { startUs: 5000, delayMs: 15 }, 0],
])(
  "a delayed timer holds back another only if Node.js guarantees their order: one that %s",
  (_, timer, waitUs) => {
    const timers = new LateTimers();
    const step = { what: "setTimeout()" };
    expect(timers.waitUs({ step, startUs: 0, delayMs: 10 }, 10_000, 500_000)).toBe(500_000);
    expect(timers.waitUs({ step, ...timer }, 20_000, 0)).toBe(waitUs);
  },
);
