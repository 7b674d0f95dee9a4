import { expect, test } from "vitest";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { knownNames, registry } from "../../../sim/cli/known.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { runCell } from "../../../sim/experiments/study/cell.ts";
import { loadStudy } from "../../../sim/experiments/study/load-study.ts";
import { someScenario } from "../../../sim/experiments/study/study.ts";
import { cachePlan } from "../../support/cache-plan.ts";
import { defined } from "../../support/defined.ts";

/** A call needs 40 ms, and the boot takes longer than its deadline. */
async function availability(begins: string): Promise<number> {
  const text = `name: boot
story: Nothing fails.
policies: [abd]
scenario:
  cluster: { machines: 3 }
  network: { latency: { kind: constant, delay: 20ms } }
  workload: { ${begins} clients: 3, operations: 8, mix: { get: 1 }, think: 10ms, deadline: 50ms }
  phases: { safety: 1s, settle: 500ms, audit: 1s }
`;
  const loaded = loadStudy(text, "boot.yaml", knownNames);
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  const scenario = someScenario(defined(loaded.value.conditions[0]));
  const task = { scenario, policy: "abd", firstSeed: 1, lastSeed: 1, measures: ["availability"] };
  const { runs } = await runCell({ kind: "cell", ...task }, registry);
  const figure = defined(runs[0]?.figures[0]);
  return figure.kind === "ratio" ? figure.part / figure.whole : Number.NaN;
}

test("a study measures after the boot, unless it says when its clients begin", async () => {
  expect(await availability("")).toBe(1);
  expect(await availability("begins: 0s,")).toBeLessThan(1);
});

async function booted(changes: Partial<Plan>): Promise<{ atMs: number; digest: string }> {
  let atMs = Number.NaN;
  const onBooted = (atUs: number): void => void (atMs = atUs / 1000);
  const { digest } = await run(cachePlan(changes), { system: cacheSystem, invariants: [], onBooted });
  return { atMs, digest };
}

test("timing the boot does not change the run", async () => {
  const { atMs, digest } = await booted({});
  expect(atMs).toBeGreaterThanOrEqual(10);
  expect(atMs).toBeLessThan(100);
  expect(digest).toBe((await run(cachePlan(), { system: cacheSystem, invariants: [] })).digest);
});

test("what a fault or a useless network costs is not taken for the boot", async () => {
  const crash = { kind: "crash", machine: "n2", startMs: 3, endMs: 2000 } as const;
  expect((await booted({ faults: [crash] })).atMs).toBe(3);
  expect((await booted({ network: { ...cachePlan().network, loss: 1 } })).atMs).toBe(0);
});
