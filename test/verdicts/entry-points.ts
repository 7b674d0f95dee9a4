/**
 * Tests a cache through each entry point. A failure must also render, and reproduce in the way that its
 * output suggests.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { expect } from "vitest";
import { outputFormats } from "../../sim/campaign/report/campaign/output-formats.ts";
import { checkScenario } from "../../sim/campaign/testing/check-scenario.ts";
import type { ScenarioGiven } from "../../sim/campaign/testing/scenario-of.ts";
import { createSimTesting } from "../../sim/campaign/testing/sim-test.ts";
import { planArbitrary } from "../../sim/cli/entries/fast-check.ts";
import { simulate, type SimulationFailure } from "../../sim/cli/entries/index.ts";
import { registry } from "../../sim/cli/library/registry.ts";
import { createCacheSystem } from "../../sim/cache/cache.ts";
import type { Registry } from "../../sim/engine/registry/registry.ts";
import { policies, type Policy } from "../../src/index.ts";
import { cli, emptyFolder } from "../support/cli.ts";
import { defined } from "../support/defined.ts";
import { NEVER_HITS, scenarioFieldsOf, scriptOf, type TestedCache } from "./broken-caches.ts";

export interface Trial {
  readonly cache: TestedCache;
  /** The path of the cache's policy file. */
  readonly policy: string;
  /**
   * The same policy for this process. The file imports the bundle, whose classes are not those that tests
   * load.
   */
  readonly loaded: Policy;
  /** Has the path of a server's settings, unless the defaults apply. */
  readonly settings: { readonly config?: string };
}

export interface Result {
  readonly verdict: "passed" | "failed" | "rejected";
  readonly output: string;
}

const SEEDS = 3;
const PASSED: Result = { verdict: "passed", output: "" };

/** How the entry points say that they cannot test an operation. */
export const UNSUPPORTED =
  /no row is called|All operations were skipped|cannot keep locks|excluded:\s+it\s+does\s+not\s+support/;

function scenarioOf({ cache, settings }: Trial): ScenarioGiven {
  return {
    name: "table",
    story: "Nothing goes wrong.",
    ...scenarioFieldsOf(cache),
    ...settings,
  } as ScenarioGiven;
}

function registryOf({ policy, loaded }: Trial): Registry {
  return { ...registry, systems: [createCacheSystem([...policies, { ...loaded, name: policy }])] };
}

function saved(name: string, text: string): string {
  const file = join(emptyFolder(), name);
  writeFileSync(file, text);
  return file;
}

async function command(...words: string[]): Promise<Result> {
  const { code, stdout, stderr } = await cli(words);
  const output = stdout + stderr;
  expect([0, 1, 2], output).toContain(code);
  if (code === 2 || UNSUPPORTED.test(output)) return { verdict: "rejected", output };
  return { verdict: code === 0 ? "passed" : "failed", output };
}

/**
 * Runs the first replay command of an output. Missing evidence is no violation, so it has no counterexample
 * to replay.
 */
async function expectReplay({ cache }: Trial, output: string): Promise<void> {
  if (cache === NEVER_HITS) return;
  const line = defined(/npx cache-sim (replay .*)/.exec(output)?.[1]);
  const words = Array.from(
    line.matchAll(/'([^']*)'|"([^"]*)"|\S+/g),
    (word) => word[1] ?? word[2] ?? word[0],
  );
  const page = join(emptyFolder(), "run.html");
  const replayed = await command(...words, "--full", "--html", page);
  expect(replayed).toEqual({ verdict: "failed", output: expect.stringMatching(cache.symptom) });
  expect(readFileSync(page, "utf8")).toMatch(/^<!doctype html>/);
}

async function throughRun(trial: Trial): Promise<Result> {
  const folder = emptyFolder();
  // The coverage of source lines is only for services.
  const formats = outputFormats.filter((format) => format !== "lcov");
  const result = await command(
    "run",
    saved("table.yaml", JSON.stringify(scenarioOf(trial))),
    "--policy",
    trial.policy,
    "--seeds",
    `1..${SEEDS}`,
    "--workers",
    "1",
    "--reports",
    folder,
    ...formats.flatMap((format) => ["--output", `${format}=${join(folder, `report.${format}`)}`]),
  );
  if (result.verdict !== "failed") return result;
  for (const format of formats)
    expect(readFileSync(join(folder, `report.${format}`), "utf8"), format).toMatch(trial.cache.symptom);
  await expectReplay(trial, result.output);
  return result;
}

async function throughSimulate({ cache, loaded: policy, settings }: Trial): Promise<Result> {
  const failureWith = (options: Parameters<typeof simulate>[0]) =>
    simulate({ policy, ...settings, ...options }, scriptOf(cache)).then(
      () => null,
      (error: unknown) => error as SimulationFailure,
    );
  const failure = await failureWith({ seeds: SEEDS, report: emptyFolder() });
  if (failure === null) return PASSED;
  if (UNSUPPORTED.test(failure.message)) return { verdict: "rejected", output: failure.message };
  expect(failure.message).toMatch(cache.symptom);
  if (cache !== NEVER_HITS) expect(readFileSync(defined(failure.report), "utf8")).toMatch(/^<!doctype html>/);
  const again = defined(await failureWith({ seed: failure.seed, report: false }));
  expect(again.violations).toEqual(failure.violations);
  return { verdict: "failed", output: failure.message };
}

/** `checkScenario` is the body of the test that `simTest` defines. */
async function throughSimTest(trial: Trial): Promise<Result> {
  const output = await checkScenario(registryOf(trial), emptyFolder(), scenarioOf(trial), {
    policy: trial.policy,
    seeds: SEEDS,
  });
  if (output === null) return PASSED;
  if (UNSUPPORTED.test(output)) return { verdict: "rejected", output };
  if (trial.cache !== NEVER_HITS) expect(output).toMatch(/file:.*\.html/);
  await expectReplay(trial, output);
  return { verdict: "failed", output };
}

async function throughFastCheck(trial: Trial): Promise<Result> {
  const { policy } = trial;
  const harness = registryOf(trial);
  const { runPlan, toSatisfyInvariants } = createSimTesting(harness);
  let output = "";
  const property = fc.asyncProperty(planArbitrary(scenarioOf(trial), { policy, harness }), async (plan) => {
    const { pass, message } = toSatisfyInvariants(await runPlan(plan), { isKept: false });
    output = message();
    return pass;
  });
  const { counterexample } = await fc.check(property, { seed: 1, numRuns: SEEDS, endOnFailure: true });
  if (counterexample === null) return PASSED;
  if (UNSUPPORTED.test(output)) return { verdict: "rejected", output };
  await expectReplay(
    trial,
    `npx cache-sim replay '${saved("printed.plan.json", fc.stringify(counterexample[0]))}'`,
  );
  return { verdict: "failed", output };
}

async function throughExplore(trial: Trial): Promise<Result> {
  const study = {
    name: "table",
    story: "Nothing goes wrong.",
    scenario: { ...scenarioFieldsOf(trial.cache), ...trial.settings },
    policies: [trial.policy],
    measures: ["messages"],
    seeds: SEEDS,
  };
  const folder = emptyFolder();
  const result = await command(
    "explore",
    saved("study.yaml", JSON.stringify(study)),
    "--workers",
    "1",
    "--out",
    folder,
  );
  // Only the full report says which guarantees a policy has kept.
  const report = join(folder, "table.md");
  if (result.verdict !== "failed")
    return { ...result, output: result.output + (existsSync(report) ? readFileSync(report, "utf8") : "") };
  expect(readdirSync(folder)).toEqual(expect.arrayContaining(["table.csv", "table.json"]));
  for (const file of ["table.md", "table.html"])
    expect(readFileSync(join(folder, file), "utf8"), file).toMatch(trial.cache.symptom);
  await expectReplay(trial, result.output);
  return result;
}

async function throughOrders(trial: Trial): Promise<Result> {
  const { cache, policy, settings } = trial;
  const result = await command(
    "orders",
    "--policy",
    policy,
    "--row",
    cache.row,
    "--at-once",
    "1",
    "--reports",
    emptyFolder(),
    ...(settings.config === undefined ? [] : ["--config", settings.config]),
  );
  if (result.verdict === "failed") await expectReplay(trial, result.output);
  return result;
}

export const ENTRY_POINTS = {
  run: throughRun,
  simulate: throughSimulate,
  simTest: throughSimTest,
  "fast-check": throughFastCheck,
  explore: throughExplore,
  orders: throughOrders,
};
