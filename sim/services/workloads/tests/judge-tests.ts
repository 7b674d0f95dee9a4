/** Finds the tests that pass reliably without faults, and runs them again after a run's faults have ended. */
import { type Client, noteOf, WorkloadError } from "../generated-workload.ts";
import {
  configured,
  type FileOptions,
  runFile,
  STORAGE_VARIABLE,
  type TestFile,
  type TestResult,
} from "./run-file.ts";
import { basename } from "../../nodejs/host/paths.ts";

export interface Target extends Pick<FileOptions, "service" | "env" | "signal"> {
  readonly serviceEnv: FileOptions["env"];
}

export interface TestBaseline {
  /**
   * The tests that must pass after faults, by index in their file, since a test name may contain random data.
   */
  readonly judges: ReadonlyMap<TestFile, ReadonlySet<number>>;
  readonly notes: readonly string[];
}

export interface Failure extends TestResult {
  readonly file: string;
}

/**
 * The pause before each attempt. The first attempt may hit broken connections, or clean up data for the next.
 */
const PAUSES_MS = [0, 2000, 8000];
/**
 * The minimum test timeout. Simulated networks are slower than the loopback interface that tests are written
 * for.
 */
export const TIMEOUT_MS = 15_000;
const INTERRUPTIONS_MAX = 6;

export async function measureBaseline(
  client: Client,
  files: readonly TestFile[],
  target: Target,
): Promise<TestBaseline> {
  const options = { ...target, timeoutMs: TIMEOUT_MS };
  const first = new Map<TestFile, readonly TestResult[]>();
  const remarks = new Set<string>();
  for (const given of files) {
    const { file, tests, notes } = await firstRun(client, given, options);
    first.set(file, tests);
    for (const note of notes) remarks.add(note);
  }
  const judges = new Map(
    [...first].map(([file, tests]) => [
      file,
      new Set(tests.flatMap(({ error }, at) => (error === undefined ? at : []))),
    ]),
  );
  for (const [file, tests] of first) {
    const writes = Math.min(INTERRUPTIONS_MAX, Math.max(...tests.map((each) => each.writes)));
    for (let count = 0; count <= writes; count++)
      await runFile(client, file, { ...options, interruptsAfter: count === 0 ? Infinity : count });
  }
  const fragile: TestResult[] = [];
  for (const [file, own] of judges) {
    for (const at of (await retryFile(client, file, own, options)).keys()) {
      own.delete(at);
      fragile.push(first.get(file)?.[at] as TestResult);
    }
  }
  const all = [...first.values()].flat();
  const failed = all.filter(({ error }) => error !== undefined);
  const passed = all.length - failed.length;
  return {
    judges,
    notes: [
      `without faults, ${passed} of ${all.length} tests pass; ${passed - fragile.length} must pass again after faults`,
      ...noteOf("failed without faults", failed.map(described)),
      ...noteOf(
        "failed on data that interrupted tests left behind, so these tests send requests but need not pass",
        fragile.map(({ name }) => `"${name}"`),
      ),
      ...remarks,
    ],
  };
}

/**
 * Runs a test file once without faults, and returns it with the configuration that works. The notes list how
 * this differs from the real test runner, or from the service's settings.
 *
 * @throws WorkloadError
 */
export async function firstRun(client: Client, given: TestFile, options: Target & FileOptions) {
  const attempt = async (file: TestFile) => {
    const { tests, error, env } = await runFile(client, file, { ...options, failsAlone: true });
    return { file, tests, env, problem: error ?? problemOf(tests, options) };
  };
  const { file, error } = await configured(client, given, options.env);
  const name = basename(file.configPath ?? "");
  const notes = [
    ...(error === undefined ? [] : [`${name} is not used, since it cannot be loaded: ${error}`]),
    ...noteOf(`not applied from ${name}`, file.config.unapplied),
  ];
  let run = await attempt(file);
  // Retry without the setup files, which may start containers or mock modules.
  if (run.problem !== undefined && file.setup === undefined && file.config.setup.length > 0) {
    const plain = await attempt({ ...file, setup: [] });
    if (plain.problem === undefined) {
      notes.push(
        `the setup files of ${name} are left out (the option "setup" names others), since with them: ${run.problem}`,
      );
      run = plain;
    }
  }
  // List database variables that differ from the service's. Skip those that it lacks, unless their value
  // mentions "test".
  const { serviceEnv } = options;
  const differing = Object.entries(run.env)
    .filter(([variable, value]) => STORAGE_VARIABLE.test(variable) && value !== serviceEnv[variable])
    .filter(
      ([variable, value = ""]) => variable in serviceEnv || variable in options.env || /test/i.test(value),
    );
  notes.push(
    ...noteOf(
      "the tests may use another database than the service; give both the same values, in the service's env",
      differing.map(([variable]) => variable),
    ),
  );
  if (file.runner !== "node" && /Cannot find (?:module|package)/.test(run.problem ?? ""))
    notes.push(
      `for an alias, set the option "config" to the configuration of ${file.runner} that defines it`,
    );
  if (run.problem !== undefined)
    throw new WorkloadError([`${file.name}: ${run.problem}`, ...notes].join("; "));
  return { ...run, notes };
}

const described = ({ name, error = "" }: TestResult): string => `"${name}" (${error})`;

function problemOf(tests: readonly TestResult[], { service }: Target): string | undefined {
  if (tests[0] === undefined) return "it has no test to run";
  if (tests.every(({ error }) => error !== undefined))
    return `no test passes without faults; the first is ${described(tests[0])}`;
  if (tests.some(({ answers }) => answers.length > 0)) return undefined;
  return `its tests send nothing to the service: use supertest, or fetch from process.env.SERVICE_URL (${service.origin})`;
}

/**
 * Retries the `wanted` tests. Returns those that never passed, with their last result if every attempt
 * reached them.
 */
async function retryFile(
  client: Client,
  file: TestFile,
  wanted: ReadonlySet<number>,
  options: FileOptions,
): Promise<Map<number, TestResult | undefined>> {
  const open = new Set(wanted);
  const attempts: (readonly TestResult[])[] = [];
  for (const pauseMs of PAUSES_MS) {
    if (open.size === 0) break;
    await client.sleep(pauseMs);
    const { tests } = await runFile(client, file, options);
    attempts.push(tests);
    for (const [at, { error }] of tests.entries()) if (error === undefined) open.delete(at);
  }
  return new Map(
    [...open].map((at) => [
      at,
      attempts.every((tests) => at < tests.length) ? attempts.at(-1)?.[at] : undefined,
    ]),
  );
}

/** Runs the tests after the faults have ended. Stops at the first file that fails. */
export async function finalTests(
  client: Client,
  { judges }: TestBaseline,
  target: Target,
): Promise<{ passed: number; undecided: number; failures: Failure[] }> {
  const total = { passed: 0, undecided: 0, failures: [] as Failure[] };
  for (const [file, own] of judges) {
    const open = await retryFile(client, file, own, {
      ...target,
      timeoutMs: TIMEOUT_MS,
      stopsAt: ({ isTimeout }, at) => isTimeout && own.has(at),
    });
    const failures = [...open.values()].flatMap((result) =>
      result === undefined ? [] : { ...result, file: file.name },
    );
    // Do not report failures after a 429, since repeating the tests may have exhausted a rate limit.
    if (!failures.some(({ answers }) => answers.some((answer) => answer.endsWith(": 429"))))
      total.failures = failures;
    total.passed += own.size - open.size;
    total.undecided += open.size - total.failures.length;
    if (total.failures.length > 0) break;
  }
  return total;
}
