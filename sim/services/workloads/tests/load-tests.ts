/**
 * Builds the workload and invariant for `tests()`. This module is loaded only when a system uses `tests()`.
 */
import { z } from "zod";
import { shortList } from "../../../engine/check/wording.ts";
import type { Invariant } from "../../../engine/contract/invariant.ts";
import type { Plan } from "../../../engine/contract/plan.ts";
import { requireFile } from "../../nodejs/program/program-error.ts";
import { projectFiles } from "../../nodejs/program/resolve/module-files.ts";
import { resolveInProject } from "../../nodejs/program/resolve/resolve.ts";
import {
  FINAL_ID,
  type GeneratedWorkload,
  notesOf,
  onceWithoutFaults,
  settingsOf,
  withFinalOperation,
  type WorkloadContext,
} from "../generated-workload.ts";
import { type TestBaseline, type Failure, finalTests, measureBaseline, type Target } from "./judge-tests.ts";
import { runFile, type TestFile } from "./run-file.ts";
import { findConfig, NO_CONFIG } from "./runner-config.ts";
import type { Runner } from "./suite.ts";
import { dirname, resolve } from "../../nodejs/host/paths.ts";

const settingsSchema = z.strictObject({
  files: z.array(z.string().min(1)).min(1),
  runner: z.enum(["vitest", "jest", "node"]).optional(),
  setup: z.array(z.string().min(1)).optional(),
  config: z.union([z.string().min(1), z.literal(false)], "expected a file, or false").optional(),
  env: z.record(z.string(), z.coerce.string()).default({}),
  port: z.int().min(1).max(65_535).optional(),
});

const RUN_TESTS = "run-tests";
const FINAL_TESTS = "final-tests";
const FINAL_DEADLINE_MS = 3_600_000;

/** @param given the options passed to `tests()` @throws WorkloadError or ProgramError */
export function testFilesOf(given: unknown, context: WorkloadContext) {
  const settings = settingsOf(settingsSchema, given);
  const { port, loading } = context;
  function pathOf(name: string): string {
    const path = resolve(dirname(context.file), name);
    requireFile(path);
    return path;
  }
  const setup = settings.setup?.map(pathOf);
  const files = settings.files.map((name): TestFile => {
    const path = pathOf(name);
    const { runner = runnerOf(path), config = findConfig(path, runner) ?? false } = settings;
    return {
      name,
      path,
      setup,
      loading,
      runner,
      configPath: config === false ? undefined : pathOf(config),
      config: NO_CONFIG,
    };
  });
  function targetOf(variant: string, machine: string): Target {
    const service = new URL(`http://${machine}:${port}`);
    const serviceEnv = context.envOf(variant);
    // Tests also inherit the service's `NODE_ENV`, since apps use it to choose their database.
    const env = { SERVICE_URL: service.origin, ...serviceEnv, BASE_URL: service.origin, ...settings.env };
    return { service, serviceEnv, env };
  }
  return { files, targetOf };
}

export async function loadTests(given: unknown, context: WorkloadContext): Promise<GeneratedWorkload> {
  const { machines, variants } = context;
  const { files, targetOf } = testFilesOf(given, context);
  const names = files.map(({ name }) => name);
  const baselines = new Map<string, TestBaseline>();
  for (const variant of variants)
    baselines.set(
      variant,
      await onceWithoutFaults(context, variant, { key: ["tests", files], shared: files }, (client) =>
        measureBaseline(client, files, targetOf(variant, machines[0])),
      ),
    );

  return {
    operations: {
      [RUN_TESTS]: { weight: 1, input: (draw) => draw.pick("file", names) },
      [FINAL_TESTS]: { weight: 0 },
    },
    invariants: [testsPassAgain],
    idleChecks: (variant) =>
      [...(baselines.get(variant) as TestBaseline).judges.values()].some(({ size }) => size > 0)
        ? []
        : [testsPassAgain.name],
    notes: notesOf(baselines, (baseline) => baseline.notes),
    planning: {
      complete: (plan) =>
        withFinalOperation(withOneTester(plan), FINAL_TESTS, machines[0], FINAL_DEADLINE_MS),
    },
    start:
      (client, variant, { phases }) =>
      async ({ f, input, machine, signal, atMs }) => {
        const target = { ...targetOf(variant, machine), signal };
        const baseline = baselines.get(variant) as TestBaseline;
        if (f === FINAL_TESTS) return finalTests(client, baseline, target);
        if (atMs > phases.healMs) return { skipped: "too late" };
        const file = [...baseline.judges.keys()].find(({ name }) => name === input);
        if (file === undefined) throw new Error(`${JSON.stringify(input)} is not among the test files`);
        const { tests, error } = await runFile(client, file, {
          ...target,
          timeoutMs: 0,
          signal: client.timeout(phases.settleMs - atMs),
        });
        const failed = tests.filter((each) => each.error !== undefined);
        if (error !== undefined || failed.length === tests.length)
          throw new Error(error ?? failed[0]?.error ?? "no test has ended");
        return { passed: tests.length - failed.length, failed: failed.map(({ name }) => name) };
      },
  };
}

/** Guesses the file's test runner. The `runner` option overrides this. */
function runnerOf(path: string): Runner {
  const names = (module: string): boolean =>
    ['"', "'"].some((quote) => projectFiles.read(path).includes(quote + module + quote));
  if (names("node:test")) return "node";
  return names("vitest") ||
    (resolveInProject("jest", path) === null && resolveInProject("vitest", path) !== null)
    ? "vitest"
    : "jest";
}

/**
 * Runs all tests on one client, since they assume that nobody else changes their data. A file may run until
 * the end of the run.
 */
function withOneTester(plan: Plan): Plan {
  const { healMs, endMs } = plan.phases;
  const operations = plan.operations.flatMap((each) => {
    if (each.f !== RUN_TESTS) return each;
    return each.client === plan.clients[0]?.id && each.atMs < healMs ? { ...each, deadlineMs: endMs } : [];
  });
  return { ...plan, operations };
}

const testsPassAgain: Invariant = {
  name: "tests-pass-again",
  summary: "Tests that pass without faults pass again after them.",
  check({ history }) {
    const operations = history.filter(({ id }) => id === FINAL_ID);
    const { failures = [] } = (operations[0]?.output ?? {}) as { readonly failures?: readonly Failure[] };
    const [first, ...others] = failures;
    if (first === undefined) return [];
    const notes = [
      ...(first.answers.length === 0 ? [] : [`Its requests: ${shortList(first.answers)}`]),
      ...(others.length === 0 ? [] : [`Also failing: ${shortList(others.map(({ name }) => `"${name}"`))}`]),
    ];
    const summary = `"${first.name}" of ${first.file} kept failing at the end, when no fault was active: ${first.error}`;
    return [{ invariant: "tests-pass-again", key: null, summary, operations, notes }];
  },
};
