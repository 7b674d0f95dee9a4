import { expect, test } from "vitest";
import { knownNames, registry } from "../../../sim/cli/known.ts";
import { runCell } from "../../../sim/experiments/study/cell.ts";
import { loadStudy } from "../../../sim/experiments/study/load-study.ts";
import { someScenario } from "../../../sim/experiments/study/study.ts";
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

test("a policy comparison measures only after the nodes have booted, even if its workload begins at 0 s", async () => {
  expect(await availability("")).toBe(1);
  expect(await availability("begins: 0s,")).toBe(1);
});
