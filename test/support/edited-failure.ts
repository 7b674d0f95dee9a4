/** Saves one failure in every way that a plan can be kept, and runs what was saved on edited code. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { expect } from "vitest";
import { checkScenario } from "../../sim/campaign/testing/check-scenario.ts";
import { registry } from "../../sim/cli/known.ts";
import { projectOf } from "./failure-path.ts";

type Edit = readonly [before: string, after: string];

const CALL = "serve(from, request);";

/** The edits of `retries.mjs` that leave its bug in. */
export const HARMLESS_EDITS = {
  "a delay": [CALL, "kit.timers.after(30, () => serve(from, request));"],
  "an extra message": [CALL, `{ if (from !== kit.self) kit.messages.send(from, { kind: "note" }); ${CALL} }`],
  "an extra call": [
    "...node,",
    "...node, set: (...args) => node.get(args[0]).then(() => node.set(...args)),",
  ],
  "a renamed function": ["serve(", "respond("],
  "a higher limit": ["REMEMBERED = 1", "REMEMBERED = 2"],
} satisfies Record<string, Edit>;

export const FIX: Edit = ["REMEMBERED = 1", "REMEMBERED = Infinity"];
export const NO_READS: Edit = ["...node,", "...node, get: () => new Promise(() => {}),"];

const SCENARIO = {
  name: "retries",
  story: "Lost responses make nodes send their writes again.",
  cluster: { machines: 3 },
  workload: { clients: 4, operations: 8, gap: "60ms", keys: 1, mix: { get: 1, set: 1 } },
  faults: [{ kind: "loss", share: "20%", at: "0s", lasts: "1s" }],
  swarm: false,
  phases: { safety: "2s", settle: "1s", audit: "2s" },
};

export async function savedFailures() {
  const { plant, step, pathOf } = projectOf({ system: "policy file", failure: "violation" });
  plant("none");
  const source = readFileSync(pathOf("retries.mjs"), "utf8");
  writeFileSync(pathOf("retries.yaml"), JSON.stringify(SCENARIO));
  writeFileSync(pathOf("calm.yaml"), JSON.stringify({ ...SCENARIO, name: "calm", faults: [] }));
  const flags = ["--policy", "./retries.mjs", "--workers", "1", "--corpus", "corpus"];
  const planIn = (folder: string): string =>
    `${folder}/${readdirSync(pathOf(folder)).find((name) => name.endsWith(".json"))}`;

  await step(["run", "retries.yaml", ...flags, "--seeds", "1..20", "--fail-fast", "--reports", "found"], 1);
  const finding = planIn("found/findings");
  await step(["shrink", finding, "--out", "small.plan.json"], 0);
  await step(["shrink", "small.plan.json", "--save", "kept"], 0);
  await checkScenario(registry, pathOf("failing-plans/test"), pathOf("retries.yaml"), {
    policy: pathOf("retries.mjs"),
  });
  // That plan names the policy by its absolute path, and each edit is made in a copy of the project.
  const ofTest = JSON.parse(readFileSync(pathOf(planIn("failing-plans/test")), "utf8"));
  writeFileSync(pathOf("test.plan.json"), JSON.stringify({ ...ofTest, policy: "./retries.mjs" }));

  return {
    step,
    files: ["small.plan.json", "scenarios/regressions/kept.json", finding, "test.plan.json"],
    /** A campaign in which only the corpus can fail. */
    corpusRun: ["run", "calm.yaml", ...flags, "--seed", "1", "--regressions", "none"],
    edit: ([before, after]: Edit): void => {
      expect(source).toContain(before);
      plant("none");
      writeFileSync(pathOf("retries.mjs"), source.replaceAll(before, after));
    },
  };
}
