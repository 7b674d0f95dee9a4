import { expect, test } from "vitest";
import { IdleSleep } from "../../../sim/services/backends/installed/idle-sleep.ts";
import { createSlowTicks } from "../../../sim/services/backends/installed/slow-ticks.ts";

const [HEARTBEAT, QUERY] = [Buffer.from("hello"), Buffer.from("find")];
const SERVING_US = 60_000_000;

/** A server whose background threads poll every 100 ms, and that has to answer a heartbeat after a minute. */
function server() {
  const process = { monoUs: 0, deadlineUs: 100_000, servingDeadlineUs: SERVING_US };
  const sleep = new IdleSleep(process, (request) => request === HEARTBEAT);
  function wakeAfter(monoUs: number, waitUs = 100_000): number {
    Object.assign(process, { monoUs, deadlineUs: monoUs + waitUs });
    return sleep.wakeUs;
  }
  return { sleep, wakeAfter };
}

test("a heartbeat does not keep an idle server awake, before or after its response", () => {
  const { sleep, wakeAfter } = server();
  sleep.requested(1, HEARTBEAT);
  expect(wakeAfter(0)).toBe(SERVING_US);
  sleep.settled(1);
  expect(wakeAfter(0)).toBe(SERVING_US);
});

test("a server stays awake while a request is pending, and for a second after the last response", () => {
  const { sleep, wakeAfter } = server();
  sleep.requested(1, QUERY);
  sleep.requested(2, QUERY);
  sleep.settled(1);
  expect(wakeAfter(5_000_000)).toBe(5_100_000);
  sleep.settled(2);
  expect(wakeAfter(5_900_000)).toBe(6_000_000);
  expect(wakeAfter(6_000_000)).toBe(SERVING_US);
});

test("an idle server's short timers are batched, but never past a client's deadline", () => {
  const { wakeAfter } = server();
  expect(wakeAfter(1_000_000, 1000)).toBe(1_020_000);
  expect(wakeAfter(SERVING_US - 5000, 1000)).toBe(SERVING_US);
});

test("a server that is told to stay awake keeps its normal tick rate after serving a request", () => {
  const { sleep, wakeAfter } = server();
  sleep.stayAwake(15_000_000);
  sleep.requested(1, QUERY);
  sleep.settled(1);
  expect(wakeAfter(10_000_000)).toBe(10_100_000);
});

test("simulated Redis ticks at its normal rate for a minute after each request, and then slowly", () => {
  const process = { monoUs: 0, deadlineUs: 100_000 };
  const sleep = createSlowTicks(process);
  for (const endUs of [3600e6, 7200e6]) {
    sleep.requested(1, QUERY);
    let tickCount = 0;
    for (; process.monoUs < endUs; tickCount++) {
      process.monoUs = sleep.wakeUs;
      process.deadlineUs = process.monoUs + 100_000;
    }
    expect(tickCount).toBe(60 * 10 + 59 * 6);
  }
});
