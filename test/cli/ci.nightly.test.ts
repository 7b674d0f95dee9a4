import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseEnv } from "node:util";
import { describe, expect, test } from "vitest";
import { marked } from "marked";
import { parse } from "yaml";
import { bin, cli, emptyFolder, execute, linesOf, root } from "../support/cli.ts";
import { LIMIT_MS } from "../support/warm-cli/client.ts";

/** The jobs that `init ci` writes, run as a build server runs them: every script in a shell of its own. */

interface Step {
  readonly name?: string;
  readonly run?: string;
}

interface Workflow {
  readonly jobs: {
    readonly test: {
      readonly strategy: { readonly matrix: { readonly include: readonly Record<string, string>[] } };
      readonly env: Readonly<Record<string, string>>;
      readonly steps: readonly Step[];
    };
  };
}

type GitLabJobs = Readonly<Record<string, { readonly script?: string[]; readonly before_script?: string[] }>>;

const POLICY = "my $(own) policy's.mjs";

/** The plain policy, which promises nothing; broken, it promises what it cannot keep. */
function policyText(kind: "sound" | "broken"): string {
  const module = pathToFileURL(join(root, "dist/src/policies/naive.js")).href;
  const promises = kind === "sound" ? [] : ["linearizable", "no-expired-hit"];
  return `import { naive } from ${JSON.stringify(module)};
export const policy = { ...naive, name: "mine", promises: ${JSON.stringify(promises)} };
`;
}

/**
 * A project with one scenario under one policy, `npx` that finds the tool, and `gh` that writes down what it
 * is asked.
 */
async function project(server: string, policy: "sound" | "broken"): Promise<string> {
  const cwd = emptyFolder();
  mkdirSync(join(cwd, "scenarios"));
  mkdirSync(join(cwd, "bin"));
  cpSync(join(root, "scenarios/partition-heal.yaml"), join(cwd, "scenarios/partition-heal.yaml"));
  writeFileSync(join(cwd, POLICY), policyText(policy));
  expect((await cli(["init", "ci", server, "--policy", `./${POLICY}`], { cwd })).code).toBe(0);
  tool(cwd, "npm", "true");
  tool(cwd, "git", "true");
  mkdirSync(join(cwd, "node_modules"));
  symlinkSync(root, join(cwd, "node_modules/cache-sim"));
  tool(cwd, "npx", `shift 3; exec "${process.execPath}" "${bin}" "$@"`);
  const issues = `"${cwd}/issues"`;
  tool(
    cwd,
    "gh",
    `if [ "$2" = create ]; then { echo "$@"; cat; } >> ${issues}; else touch ${issues}; cat ${issues}; fi`,
  );
  return cwd;
}

function tool(cwd: string, name: string, script: string): void {
  const file = join(cwd, "bin", name);
  writeFileSync(file, `#!/bin/sh\n${script}\n`);
  chmodSync(file, 0o755);
}

function shell(cwd: string, script: string, env: NodeJS.ProcessEnv) {
  const path = `${join(cwd, "bin")}:${process.env["PATH"]}`;
  return execute("bash", ["-eo", "pipefail", "-c", script], { cwd, env: { ...env, PATH: path } });
}

const NIGHTLY = "cache-sim-nightly.yml";
const TARGET = "my-own-policy-s";
const REPORTS = `reports/${TARGET}`;

/** Runs the step whose name begins so, for the first target. */
function step(cwd: string, file: string, name: string, env: NodeJS.ProcessEnv = {}) {
  const { jobs } = parse(readFileSync(join(cwd, ".github/workflows", file), "utf8")) as Workflow;
  const [matrix = {}] = jobs.test.strategy.matrix.include;
  const filled = (text: string): string =>
    text.replaceAll(/\$\{\{ matrix\.(\w+) \}\}/g, (_, key: string) => matrix[key] ?? "");
  const script = jobs.test.steps.find((each) => each.name?.startsWith(name))?.run ?? "exit 99";
  return shell(cwd, filled(script), {
    ...Object.fromEntries(Object.entries(jobs.test.env).map(([key, value]) => [key, filled(value)])),
    HUNT_TIME: "3s",
    JOB_SECONDS: "0",
    STARTED: "0",
    // The stand-in for Git checks out nothing, so the base has no policy, and every finding is new.
    BASE_COMMIT: "0123abb",
    RUNNER_TEMP: cwd,
    TMPDIR: cwd,
    GITHUB_STEP_SUMMARY: join(cwd, "summary.md"),
    GITHUB_SHA: "0123abc",
    GITHUB_SERVER_URL: "https://github.example",
    GITHUB_REPOSITORY: "me/mine",
    GITHUB_RUN_ID: "1",
    ...env,
  });
}

function reportIn(cwd: string, folder: string) {
  return JSON.parse(readFileSync(join(cwd, folder, "campaign.json"), "utf8"));
}

describe("the workflow of a pull request", () => {
  test.each([
    { policy: "sound", code: 0 },
    { policy: "broken", code: 1 },
  ] as const)(
    "exits with the right code and writes complete reports for a $policy policy",
    async ({ policy, code }) => {
      const cwd = await project("github", policy);
      expect((await step(cwd, "cache-sim.yml", "Replay")).code).toBe(0);
      const ended = await step(cwd, "cache-sim.yml", "Report");
      expect(ended.code).toBe(code);
      const folders = [`${REPORTS}/run`, `${REPORTS}/hunt`];
      expect(linesOf(ended.stdout).filter((line) => line.startsWith("::error "))).toHaveLength(
        reportIn(cwd, REPORTS).findings.length,
      );
      expect(reportIn(cwd, `${REPORTS}/hunt`).campaign.seeds.first).toBeGreaterThan(1);
      for (const folder of folders) {
        const { findings, isComplete, rows } = reportIn(cwd, folder);
        expect({ isComplete, rows }).toMatchObject({ isComplete: true, rows: [{ policy: `./${POLICY}` }] });
        expect(findings.length > 0).toBe(code === 1);
        const summary = readFileSync(join(cwd, "summary.md"), "utf8");
        expect(summary.match(/^## .*/gm)).toEqual([
          expect.stringContaining(code === 1 ? "FAILED" : "OK: no unexpected violation"),
        ]);
        expect(summary).not.toMatch(/the rest of the search/);
        const index = readFileSync(join(cwd, folder, "index.html"), "utf8");
        const links = [...index.matchAll(/href="([^"#]+\.html)[#"]/g)].map(([, link = ""]) =>
          decodeURIComponent(link),
        );
        if (code === 1) expect(links.length).toBeGreaterThan(0);
        expect(links.filter((link) => !existsSync(join(cwd, folder, link)))).toEqual([]);
      }
    },
  );
});

const COMMIT = "git -c user.name=a -c user.email=a@example.com commit -q --allow-empty -m";

describe("the workflow of a push to the default branch", () => {
  /** Pushes three commits, of which the first adds a bug, and checks out the last two as GitHub does. */
  async function pushOfBug() {
    const cwd = await project("github", "broken");
    rmSync(join(cwd, "bin/git"));
    tool(cwd, "npm", `mkdir -p node_modules && ln -s "${root}" node_modules/cache-sim`);
    const output = async (script: string) => {
      const { code, stdout, stderr } = await shell(cwd, script, {});
      expect(code, stderr).toBe(0);
      return stdout.trim();
    };
    const commit = (policy: "sound" | "broken") => {
      writeFileSync(join(cwd, POLICY), policyText(policy));
      return output(`git add *.mjs scenarios && ${COMMIT} ${policy} && git rev-parse HEAD`);
    };
    await output("git init -q -b main");
    const sound = await commit("sound");
    const broken = await commit("broken");
    await commit("broken");
    await commit("broken");
    await output(
      'mv .git origin.git && git clone -q --depth 2 "file://$PWD/origin.git" copy && mv copy/.git .',
    );
    return { cwd, sound, broken };
  }

  /** The base that the job finds for a push, given the commit at which the branch was before it. */
  async function baseOf(cwd: string, before: string): Promise<string> {
    const exported = join(cwd, "exported");
    writeFileSync(exported, "");
    const event = { GITHUB_EVENT_NAME: "push", BEFORE: before, GITHUB_ENV: exported };
    expect((await step(cwd, "cache-sim.yml", "Find the base", event)).code).toBe(0);
    return parseEnv(readFileSync(exported, "utf8"))["BASE_COMMIT"] ?? "";
  }

  test("fails on a bug unless the branch is known to have had it before the push", async () => {
    const { cwd, sound, broken } = await pushOfBug();
    expect(await baseOf(cwd, sound)).toBe(sound);
    expect(await baseOf(cwd, broken)).toBe(broken);
    // For a new branch, GitHub sends a hash of zeros. After a forced push, the earlier commit may be gone.
    expect(await baseOf(cwd, "0".repeat(40))).toBe("");
    expect(await baseOf(cwd, "1".repeat(40))).toBe("");

    expect((await step(cwd, "cache-sim.yml", "Replay", { BASE_COMMIT: sound })).code).toBe(0);
    const report = (base: string) => {
      rmSync(join(cwd, "baseline.json"), { force: true });
      return step(cwd, "cache-sim.yml", "Report", { BASE_COMMIT: base, HUNT_TIME: "10m" });
    };
    expect(await report(sound)).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/^HEAD is now at \w+ sound$/m),
    });
    expect((await report("")).code).toBe(1);
    expect((await report(broken)).code).toBe(0);
    expect(reportIn(cwd, REPORTS).findings).not.toEqual([]);

    // A regression plan fails the job even if the base has the same bug.
    const keptPlans = [{ from: "regressions", file: "scenarios/regressions/a.json", summary: "It fails." }];
    writeFileSync(
      join(cwd, REPORTS, "run/campaign.json"),
      JSON.stringify({ ...reportIn(cwd, `${REPORTS}/run`), keptPlans }),
    );
    expect((await report(broken)).code).toBe(1);
    expect(readFileSync(join(cwd, "summary.md"), "utf8").match(/^## cache-sim: \w+/gm)).toEqual([
      "## cache-sim: FAILED",
      "## cache-sim: FAILED",
      "## cache-sim: OK",
      "## cache-sim: FAILED",
    ]);
  });
});

test("the nightly workflow opens one issue for each finding, and keeps a plan of it", async () => {
  const cwd = await project("github", "broken");
  expect((await step(cwd, NIGHTLY, "Replay")).code).toBe(1);
  const corpus = join(cwd, "corpus", TARGET);
  expect(readdirSync(corpus).length).toBeGreaterThan(0);
  expect((await step(cwd, NIGHTLY, "Hunt")).code).toBe(1);
  expect(readdirSync(corpus)).toContainEqual(expect.stringMatching(/\.shrunk\.plan\.json$/));
  const hunted = reportIn(cwd, `${REPORTS}/hunt`);
  expect(hunted.campaign.seeds.first).toBeGreaterThan(1);

  expect(await step(cwd, NIGHTLY, "Open an issue")).toMatchObject({ code: 0, stderr: "" });
  const text = readFileSync(join(cwd, "issues"), "utf8");
  // One for each finding, whether the campaign has it, or the hunt, or both.
  const findings = [...reportIn(cwd, `${REPORTS}/run`).findings, ...hunted.findings];
  const titles = linesOf(text).filter((line) => line.startsWith("issue create"));
  expect(new Set(titles).size).toBe(titles.length);
  for (const { name } of findings) expect(titles).toContainEqual(expect.stringContaining(`: ${name} under`));
  const fingerprints = findings.flatMap((finding) => finding.fingerprints);
  for (const { id } of fingerprints) expect(text).toContain(id);
  expect(fingerprints.filter(({ replay }) => text.includes(`    ${replay}\n`)).length).toBeGreaterThanOrEqual(
    titles.length,
  );

  // A finding that has an issue gets no second one.
  for (const { id } of reportIn(cwd, `${REPORTS}/run`).findings) expect(text).toContain(id);
  expect((await step(cwd, NIGHTLY, "Open an issue")).code).toBe(0);
  expect(readFileSync(join(cwd, "issues"), "utf8")).toBe(text);

  // Once the policy is fixed, the corpus is empty.
  writeFileSync(join(cwd, POLICY), policyText("sound"));
  const fixed = await step(cwd, NIGHTLY, "Replay");
  expect(fixed).toMatchObject({ code: 0, stdout: expect.stringMatching(/removed \d+ plans? \(fixed\)/) });
  expect(readdirSync(corpus)).toEqual([]);
});

test("the nightly workflow reports a new fingerprint of a known finding once, with its own command", async () => {
  const cwd = await project("github", "sound");
  mkdirSync(join(cwd, REPORTS), { recursive: true });
  for (const ids of [["aaaaaaaa"], ["aaaaaaaa", "bbbbbbbb"], ["bbbbbbbb"]]) {
    const fingerprints = ids.map((id) => ({ id, summary: "", seedCount: 1, replay: `replay ${id}` }));
    const findings = [{ id: "0123abcd", name: "linearizable", policies: ["abd"], fingerprints }];
    writeFileSync(join(cwd, REPORTS, "campaign.json"), JSON.stringify({ findings }));
    expect(await step(cwd, NIGHTLY, "Open an issue")).toMatchObject({ code: 0, stderr: "" });
  }
  expect(readFileSync(join(cwd, "issues"), "utf8").match(/issue create|replay \w{8}\b/g)).toEqual([
    "issue create",
    "replay aaaaaaaa",
    "issue create",
    "replay bbbbbbbb",
  ]);
});

test("an issue for a huge finding fits GitHub's size limits and keeps the replay command", async () => {
  const cwd = await project("github", "sound");
  const replay = `npx cache-sim replay ${"long/".repeat(800)}a.yaml --policy abd --seed 1`;
  const finding = {
    id: "0123abcd",
    fingerprints: [{ id: "0123abcd" }],
    name: "n".repeat(1000),
    policies: Array.from({ length: 100 }, (_, at) => `quorum(read=${at})`),
    scenarios: ["a"],
    seedCount: 1,
    summary: "😀 much ".repeat(100_000),
    replay,
  };
  mkdirSync(join(cwd, REPORTS), { recursive: true });
  writeFileSync(join(cwd, REPORTS, "campaign.json"), JSON.stringify({ findings: [finding] }));
  const { code, stderr } = await step(cwd, NIGHTLY, "Open an issue");
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  const [title = "", ...body] = readFileSync(join(cwd, "issues"), "utf8").split("\n");
  expect(title).toMatch(/^issue create --title cache-sim: n{80} under .*, 0123abcd --body-file -$/);
  expect(title.length).toBeLessThan(256);
  expect(body.join("\n").length).toBeLessThanOrEqual(65_536);
  expect(body).toContain(`    ${replay}`);
});

test("a summary stays text in the nightly issue, and cannot hide the replay command", async () => {
  const cwd = await project("github", "sound");
  const summary = "@team got:\r\n<h1>Bad Gateway</h1>\n\n```\r[link](x) <!-- padding";
  const fingerprints = [{ id: "aaaaaaaa", summary, seedCount: 1, replay: "replay <it>" }];
  const findings = [{ id: "0123abcd", name: "linearizable", policies: ["abd"], fingerprints }];
  mkdirSync(join(cwd, REPORTS), { recursive: true });
  writeFileSync(join(cwd, REPORTS, "campaign.json"), JSON.stringify({ findings }));
  expect(await step(cwd, NIGHTLY, "Open an issue")).toMatchObject({ code: 0, stderr: "" });
  const tokens = marked.lexer(readFileSync(join(cwd, "issues"), "utf8"));
  expect(tokens.flatMap((token) => (token.type === "code" ? token.text.trimEnd() : []))).toEqual([
    summary.replaceAll(/\r\n?/g, "\n"),
    "replay <it>",
  ]);
});

function gitLabJob(cwd: string, job: string, env: NodeJS.ProcessEnv = {}) {
  const jobs = parse(readFileSync(join(cwd, ".gitlab/cache-sim.yml"), "utf8")) as GitLabJobs;
  const script = [...(jobs[".cache-sim"]?.before_script ?? []), ...(jobs[job]?.script ?? [])].join("\n");
  return shell(cwd, script, { CACHE_SIM_TARGET: TARGET, HUNT_TIME: "3s", ...env });
}

test.each([
  { job: "cache-sim", policy: "sound", code: 0 },
  { job: "cache-sim", policy: "broken", code: 1 },
  { job: "cache-sim nightly", policy: "sound", code: 0 },
  { job: "cache-sim nightly", policy: "broken", code: 1 },
] as const)(
  "the GitLab job $job has the right exit code and JUnit report for a $policy policy",
  async ({ job, policy, code }) => {
    const cwd = await project("gitlab", policy);
    expect((await gitLabJob(cwd, job)).code).toBe(code);
    // GitLab would keep only one of the cases that two reports have in common.
    const files = readdirSync(join(cwd, REPORTS), { recursive: true, encoding: "utf8" });
    expect(files.filter((file) => file.endsWith(".xml"))).toEqual(["run/junit.xml"]);
    const junit = readFileSync(join(cwd, REPORTS, "run/junit.xml"), "utf8");
    expect(junit.includes("<failure ")).toBe(code === 1);
    const cases = junit.match(/<testcase classname=".*?" name=".*?"/g) ?? [];
    expect([...new Set(cases)]).toEqual(cases);
    // The first search has 30 seeds, so a larger total includes the hunt.
    if (code === 1) expect(Number(/\d+ of (\d+) seeds/.exec(junit)?.[1])).toBeGreaterThan(30);
  },
);

test("in a branch pipeline, the GitLab job compares with the commit at which the branch began", async () => {
  const cwd = await project("gitlab", "sound");
  rmSync(join(cwd, "bin/git"));
  const history = [
    `git init -q -b trunk && git remote add origin . && git add *.mjs scenarios && ${COMMIT} common`,
    `git branch feature && ${COMMIT} later && git checkout -q feature && ${COMMIT} change`,
  ];
  expect((await shell(cwd, history.join("\n"), {})).code).toBe(0);
  const env = { CI_COMMIT_BRANCH: "feature", CI_DEFAULT_BRANCH: "trunk", TMPDIR: cwd };
  expect(await gitLabJob(cwd, "cache-sim", env)).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/^HEAD is now at \w+ common$/m),
  });
});

/**
 * A cluster whose pods are processes, each with a folder for its volume. It keeps no logs. The pod `LOST`
 * never starts, and the first transfer from each pod breaks.
 */
const KUBECTL = String.raw`import { spawn, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { parse } from ${JSON.stringify(pathToFileURL(join(root, "node_modules/yaml/dist/index.js")).href)};
const [verb, what, ...rest] = process.argv.slice(2);
const inPod = (pod, words) => words.map((word) => word.replaceAll(/(?<=^|[ =])\/reports/g, process.cwd() + "/pods/" + pod));
const container = (job) => job.spec.template.spec.containers[0];
const pods = existsSync("pods") ? readdirSync("pods") : [];
const isRunning = (pod) => !existsSync("pods/" + pod + "/ended");
if (verb === "set") {
  const job = parse(readFileSync(rest[rest.indexOf("--filename") + 1], "utf8"));
  for (const [name, value] of rest.slice(-2).map((word) => word.split("="))) container(job).env.push({ name, value });
  console.log(JSON.stringify(job));
} else if (verb === "patch") {
  process.stdout.write(readFileSync(0));
} else if (verb === "apply") {
  writeFileSync("job.json", readFileSync(0));
  const job = JSON.parse(readFileSync("job.json", "utf8"));
  const { env, command, args } = container(job);
  const given = Object.fromEntries(env.map(({ name, value }) => [name, value ?? "1"]));
  for (let index = 0; index < job.spec.completions; index++) {
    if (String(index) === process.env.LOST) continue;
    mkdirSync("pods/" + index, { recursive: true });
    const words = ["-c", 'timeout ${LIMIT_MS / 1000} "$@"; touch "$0"', "pods/" + index + "/ended", ...command, ...inPod(index, args)];
    const options = { env: { PATH: process.env.PATH, ...given, JOB_COMPLETION_INDEX: String(index) }, stdio: "ignore" };
    spawn("sh", words, options).unref();
  }
} else if (verb === "get" && what === "pods") {
  const { command } = container(JSON.parse(readFileSync("job.json", "utf8"))).readinessProbe.exec;
  for (const pod of pods) {
    const [program, ...words] = inPod(pod, command);
    console.log(pod, isRunning(pod) && spawnSync(program, words).status === 0 ? "True" : "False");
  }
} else if (verb === "get") {
  if (!pods.some(isRunning)) console.log(process.env.LOST ? "FailureTarget Failed" : "Complete");
} else if (verb === "exec") {
  const [program, ...words] = inPod(what, rest.slice(1));
  const { stdout, status } = spawnSync(program, words, { maxBuffer: Infinity });
  const isBroken = !existsSync("pods/" + what + "/tried");
  writeFileSync("pods/" + what + "/tried", "");
  process.stdout.write(isBroken ? stdout.subarray(0, 100) : stdout);
  process.exitCode = isBroken ? 1 : status;
} else if (verb !== "delete") {
  process.exitCode = 1;
}
`;

test.each([
  { policy: "sound", lost: "", code: 0 },
  { policy: "broken", lost: "", code: 1 },
  { policy: "sound", lost: "2", code: 2 },
] as const)(
  "the Kubernetes script merges its pods' reports: $policy policy, pod $lost lost",
  async ({ policy, lost, code }) => {
    const cwd = await project("kubernetes", policy);
    writeFileSync(join(cwd, "kubectl.mjs"), KUBECTL);
    tool(cwd, "kubectl", `exec "${process.execPath}" kubectl.mjs "$@"`);
    const merged = await shell(cwd, "bash kubernetes/cache-sim.sh", {
      LOST: lost,
      HUNT_SECONDS: "5",
      FIRST_SEED: "5000",
    });
    expect(merged.code, merged.stdout + merged.stderr).toBe(code);
    expect(merged.stdout.includes("no report of shard 3")).toBe(lost !== "");
    const { rows } = reportIn(cwd, `reports/cache-sim/${TARGET}/run`);
    // The third of four shards has seven of the 30 seeds.
    expect(rows[0].tally.seedCount).toBe(lost === "" ? 30 : 23);
    expect(reportIn(cwd, `reports/cache-sim/${TARGET}/hunt`)).toMatchObject({
      isComplete: lost === "",
      campaign: { seeds: { first: 5000 } },
    });
  },
);
