import { expect, test } from "vitest";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import type { System } from "../../../sim/engine/contract/system.ts";
import type { MachineEnv } from "../../../sim/engine/world/machines/machine-env.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { toyPlan } from "../../support/toy-plan.ts";
import { toySystem } from "../../support/toy-system.ts";

const [PING, PONG] = [Uint8Array.of(0), Uint8Array.of(1)];
const DAY_MS = 86_400_000;

/** Runs three machines that do only `work`. Their budget is 1,590 events a second, and a burst of 3,500. */
function runWith(work: (env: MachineEnv) => void, changes: Partial<Plan> = {}) {
  const system: System = {
    ...toySystem,
    kindOf: ([kind]) => (kind === 0 ? "ping" : "pong"),
    boot(env) {
      work(env);
      return { perform: async () => ({ result: "ok", value: null, error: null }), replicas: () => [] };
    },
  };
  const plan = toyPlan({
    operations: [],
    network: { latency: { kind: "constant", ms: 1 }, loss: 0, duplicate: 0, reorder: 0 },
    eventBudget: 0.1,
    ...changes,
  });
  return run(plan, { system, invariants: [] });
}

/** From `startMs` on, n1 and n2 bounce `count` messages, which makes `count` events in each millisecond. */
function bounce(count: number, startMs = 1) {
  return ({ id, network, clock }: MachineEnv): void => {
    network.onFrame((from, [kind]) => network.send(from, kind === 0 ? PONG : PING));
    if (id !== "n1") return;
    void clock.sleep(startMs as never).then(() => {
      for (let sent = 0; sent < count; sent++) network.send("n2", PING);
    });
  };
}

const endingAt = (endMs: number): Partial<Plan> => ({ phases: { healMs: 0, settleMs: 0, endMs } });
const messageOf = (running: Promise<unknown>): Promise<string> =>
  running.then(
    () => "the run ended",
    ({ name, message }: Error) => `${name}: ${message}`,
  );

test("a message storm fails at the same event in every run, and its error names the messages", async () => {
  const message = await messageOf(runWith(bounce(100)));
  expect(message).toMatch(/^RunawayError: the system sends messages or sets timers without end: /);
  expect(message).toContain("ping from n1 (50%)");
  expect(message).toContain("pong from n2 (50%)");
  expect(await messageOf(runWith(bounce(100)))).toBe(message);
});

test("an endless message loop is stopped within 7,000 events, whether it starts at once or after an idle day", async () => {
  const eventsOf = async (startMs: number) =>
    /after (\d+) events/.exec(await messageOf(runWith(bounce(100, startMs), endingAt(2 * DAY_MS))))?.[1];
  expect(Number(await eventsOf(1))).toBeLessThan(7000);
  expect(Number(await eventsOf(DAY_MS))).toBeLessThan(7000);
});

test("timers that multiply fail the run, and the error names their machine", async () => {
  const multiply = ({ id, clock }: MachineEnv): void => {
    const twice = (): void => [1, 1].forEach((ms) => void clock.sleep(ms as never).then(twice));
    if (id === "n3") twice();
  };
  expect(await messageOf(runWith(multiply))).toContain("Busiest events: timers and callbacks of n3 (100%)");
});

test("messages without latency fail the run although virtual time hardly advances", async () => {
  const network = { latency: { kind: "constant", ms: 0 }, loss: 0, duplicate: 0, reorder: 0 } as const;
  expect(await messageOf(runWith(bounce(1), { network }))).toContain("ping from n1 (50%)");
});

test("one endless message loop stays within the event budget for 20 s, but two exceed it", async () => {
  const { statistics } = await runWith(bounce(1), endingAt(20_000));
  expect(statistics.eventCount).toBeGreaterThan(19_000);
  expect(await messageOf(runWith(bounce(2), endingAt(20_000)))).toContain("exceeded its event budget");
});

test("the limit on simulation events grows with the plan's operations, machines and configured budget", async () => {
  const burst = (changes: Partial<Plan>) => messageOf(runWith(bounce(100), { ...endingAt(70), ...changes }));
  const operations = Array.from({ length: 300 }, (_, index) => {
    return { id: `c1#${index}`, client: "c1", atMs: 0, f: "get", key: "k1" };
  });
  const machines = Array.from({ length: 12 }, (_, index) => `n${index + 1}`);
  expect(await burst({})).toContain("exceeded its event budget");
  expect(await burst({ operations })).toBe("the run ended");
  expect(await burst({ cluster: { machines, replication: 1 } })).toBe("the run ended");
  expect(await burst({ eventBudget: 0.2 })).toBe("the run ended");
});
