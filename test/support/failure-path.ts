/**
 * Takes one kind of failure in one kind of system through all commands, from the campaign that finds it to
 * its regression.
 */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect } from "vitest";
import { cli, emptyFolder, root } from "./cli.ts";

const SYSTEMS = {
  "built-in policy": ["--policy", "abd"],
  "policy file": ["--policy", "./policy.mjs"],
  "system file": ["--system", "./system.mjs"],
  "machine file": ["--system", "./services.sim.mjs"],
};

/**
 * The text by which every step must name each kind of failure. Nondeterminism has two forms, `leak` and
 * `mismatch`.
 */
const FAILURES = {
  violation: /planted violation|came back in|(?<!checked +)linearizable/,
  bound: /availability >= 99%/,
  error: /planted error/,
  runaway: /sends messages or sets timers without end/,
  leak: /Math\.random/,
  mismatch: /two runs of the same plan/,
};

export interface Combination {
  readonly system: keyof typeof SYSTEMS;
  readonly failure: keyof typeof FAILURES;
}

type Reasons = {
  readonly [System in Combination["system"]]?: Partial<Record<Combination["failure"], string>>;
};

/** The combinations that cannot exist, and why. */
const IMPOSSIBLE: Reasons = {
  "built-in policy": {
    leak: "built-in policies take time and randomness only from the simulator",
    mismatch: "built-in policies keep no state between runs",
  },
  "machine file": {
    leak: "programs may use Date, Math.random and timers, which are simulated",
    mismatch: "each run loads the modules of a program again, so no state survives a run",
  },
};

/** The combinations whose path ends before the fix, and why. */
const UNFIXABLE: Reasons = {
  "built-in policy": {
    bound: "the bound asks for more than the policy can give, and a user cannot edit the policy",
    runaway: "only a tiny event budget makes a built-in policy a runaway, so there is no code to fix",
  },
};

export const COMBINATIONS = Object.keys(SYSTEMS)
  .flatMap((system) => Object.keys(FAILURES).map((failure) => ({ system, failure }) as Combination))
  .filter(({ system, failure }) => IMPOSSIBLE[system]?.[failure] === undefined);

function scenarioOf({ system, failure }: Combination): object {
  const isBuiltIn = system === "built-in policy";
  const fault =
    isBuiltIn && failure === "bound"
      ? { kind: "partition", shape: "isolate-one", at: "100ms", lasts: "1900ms" }
      : { kind: "crash", among: ["n2"], count: 1, at: "1500ms", lasts: "100ms" };
  return {
    name: "path",
    story: "A few operations on one key.",
    ...(system !== "machine file" && { cluster: { machines: 3 }, faults: [fault] }),
    workload: {
      clients: 3,
      operations: 4,
      gap: "100ms",
      keys: 1,
      deadline: "500ms",
      mix: { get: 1, set: 1 },
    },
    swarm: false,
    phases: { safety: "2s", settle: "2s", audit: "1s" },
    ...(failure === "bound" && { expect: ["availability >= 99%"] }),
    // A small budget makes each of the many runs of a runaway cheap.
    ...(failure === "runaway" && {
      eventBudget: isBuiltIn ? 0.001 : system === "machine file" ? 0.005 : 0.05,
    }),
    ...(failure === "runaway" && isBuiltIn && { timing: { healthMs: "2ms" } }),
  };
}

/** The text of an HTML report, and of the compressed data that its script shows. */
function pageText(file: string): string {
  if (!existsSync(file)) return `there is no ${file}`;
  const html = readFileSync(file, "utf8");
  const payload = /H4sI[A-Za-z0-9+/=]+/.exec(html)?.[0];
  if (payload === undefined) return /<main.*<\/main>/s.exec(html)?.[0].replaceAll("&gt;", ">") ?? html;
  const { violations, facts } = JSON.parse(String(gunzipSync(Buffer.from(payload, "base64"))));
  return JSON.stringify({ violations, facts });
}

/** Creates a project that has the combination's bug, and returns functions that run commands in it. */
export function projectOf(combination: Combination) {
  const { system, failure } = combination;
  let cwd = join(root, "test/fixtures/failure-path");

  /**
   * Continues in a copy of the project. Editing it in place would make `cli` start a new process, which costs
   * seconds.
   */
  function plant(bug: string): void {
    const copy = realpathSync(emptyFolder());
    cpSync(cwd, copy, { recursive: true, filter: (path) => basename(path) !== "node_modules" });
    mkdirSync(join(copy, "node_modules"));
    symlinkSync(root, join(copy, "node_modules/cache-sim"));
    writeFileSync(join(copy, "bug.mjs"), `export const bug = "${bug}";\n`);
    cwd = copy;
  }

  async function step(args: readonly string[], code: number, shown = FAILURES[failure]): Promise<string> {
    const ended = await cli(args, { cwd, env: { COLUMNS: "200" } });
    const what = `${args.join(" ")}\n${ended.stdout}${ended.stderr}`;
    expect
      .soft({ code: ended.code, isShown: shown.test(ended.stdout) }, what)
      .toEqual({ code, isShown: true });
    return ended.stdout;
  }

  plant(failure);
  writeFileSync(join(cwd, "path.yaml"), JSON.stringify(scenarioOf(combination)));
  // What a policy or system throws is recorded in the run, and does not end it. A built-in policy has no bugs
  // to plant. So an invariant file has these bugs.
  const hasInvariant =
    (system === "built-in policy" && failure === "violation") ||
    (system !== "machine file" && failure === "error");
  const subject = [...SYSTEMS[system], ...(hasInvariant ? ["--invariant", "./invariant.mjs"] : [])];
  const run = ["run", "path.yaml", ...subject, "--seed", "1", "--workers", "1"];
  return { plant, step, run, pathOf: (file: string): string => join(cwd, file) };
}

/** @param hasPages false leaves out the HTML reports, whose thread and extra runs take much of the time */
export async function followFailurePath(combination: Combination, hasPages = true): Promise<void> {
  const { system, failure } = combination;
  const { plant, step, run, pathOf } = projectOf(combination);

  function expectPage(file: string): void {
    if (hasPages) expect.soft(pageText(pathOf(file)), file).toMatch(FAILURES[failure]);
  }

  const found = await step([...run, ...(hasPages ? ["--html"] : [])], 1);
  const saved = readdirSync(pathOf("reports")).find((name) => /^path-.*-1\.plan\.json$/.test(name));
  const original = `reports/${saved}`;
  expect.soft(found).toMatch(/:\n  npx cache-sim (?:replay|shrink|verify)\b.*\n$/);
  expectPage(original.replace(".plan.json", ".html"));
  const printed = /npx cache-sim (replay .*)$/m.exec(found)?.[1] ?? "replay";
  await step(printed.replaceAll("'", "").split(" "), 1);

  // Shrinking and explaining compare runs, which means nothing if the runs of one plan differ. They must say
  // so.
  const isRepeatable = failure !== "mismatch";
  const small = isRepeatable ? "small.plan.json" : original;
  await step(["shrink", original, "--candidates", "12", "--out", "small.plan.json"], isRepeatable ? 0 : 1);
  if (isRepeatable) {
    const { kind = "violation" } = JSON.parse(readFileSync(pathOf(small), "utf8")).failure;
    expect.soft(kind).toBe(failure === "leak" ? "nondeterminism" : failure);
  }
  // For a runaway or nondeterminism, `explain` shows the failure, but makes no experiments.
  const isExplainable = ["violation", "bound", "error"].includes(failure);
  await step(
    ["explain", small, "--runs", "2", ...(hasPages ? ["--html", "small.html"] : [])],
    isExplainable ? 0 : 1,
  );
  if (isRepeatable) expectPage("small.html");
  expect.soft(await step(["verify", "--runs", "2"], 1)).toContain("STILL FAILS");
  if (UNFIXABLE[system]?.[failure] !== undefined) return;

  plant("none");
  await step(["verify", small, "--runs", "2", "--save", "kept"], 0, /repaired/);
  plant(failure);
  await step(["replay", "scenarios/regressions/kept.json"], 1);
}

/**
 * Takes a failure through `run --shrink` and `--corpus`, and from the corpus and a regression to a bare
 * `verify`.
 */
export async function followKeptFailure(combination: Combination): Promise<void> {
  const { plant, step, run, pathOf } = projectOf(combination);
  const night = [...run, "--corpus", "corpus"];
  const isRepeatable = combination.failure !== "mismatch";
  expect
    .soft(await step([...night, "--shrink"], 1))
    .toMatch(isRepeatable ? /shrunk to \d+ operation/ : /was not shrunk: two runs of its plan differ/);
  const kept = readdirSync(pathOf("corpus"));
  expect(kept).toHaveLength(1);

  const finding = readdirSync(pathOf("reports/findings")).find((name) => name.endsWith(".json"));
  cpSync(pathOf(`reports/findings/${finding}`), pathOf("scenarios/regressions/kept.json"));
  const id = String(finding).replace(".plan.json", "");
  const { findings } = JSON.parse(await step([...night, "--json"], 1));
  expect.soft(findings).toMatchObject([{ id, verify: `npx cache-sim verify ${id}` }]);
  expect.soft(readdirSync(pathOf("corpus"))).toEqual(kept);
  const verified = JSON.parse(await step(["verify", "--runs", "2", "--json"], 1));
  const ids = [id, `corpus-${String(kept[0]).replace(".plan.json", "")}`, "regressions-kept"];
  expect
    .soft(verified.findings)
    .toMatchObject(ids.sort().map((each) => ({ id: each, verdict: "still-fails" })));

  plant("none");
  await step(night, 0, /removed 1 plan \(fixed\)/);
}
