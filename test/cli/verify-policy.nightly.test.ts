import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterAll, describe, expect, test } from "vitest";
import { cacheSystem } from "../../sim/cache/cache.ts";
import type { VerifyResult } from "../../sim/campaign/report/run/verify-report.ts";
import { drawPlan } from "../../sim/cli/library/draw-plan.ts";
import type { Plan } from "../../sim/engine/contract/plan.ts";
import { cli, root } from "../support/cli.ts";
import { published } from "../support/published-schema.ts";

const cwd = mkdtempSync(join(tmpdir(), "verify-policy-"));
afterAll(() => rmSync(cwd, { recursive: true }));
const write = (file: string, text: string): void => writeFileSync(join(cwd, file), text);
const planIn = (file: string): Plan => JSON.parse(readFileSync(join(cwd, file), "utf8")) as Plan;

function writePolicy(file: string, options: object, declarations: object = {}): void {
  const source = pathToFileURL(join(root, "test/fixtures/verify/early-reply.mjs")).href;
  const [given, declared] = [options, declarations].map((each) => JSON.stringify(each));
  write(
    file,
    `import { createPolicy } from "${source}"; export const policy = { ...createPolicy(${given}), ...${declared} };`,
  );
}

async function verify(...words: string[]) {
  const { code, stdout } = await cli(["verify", ...words, "--json"], { cwd });
  return { code, findings: published<VerifyResult>("verify", stdout).findings };
}

const oneNode = {
  story: "One client uses one node.",
  cluster: { machines: 1, replication: 1, durability: "journal" },
  workload: { clients: 1, operations: 6, keys: 1, think: "50ms..100ms", mix: { set: 1, get: 1 } },
  swarm: false,
};

describe("verify of an exceeded latency bound, for a scenario in a subfolder", () => {
  mkdirSync(join(cwd, "checks"));
  write(
    "checks/fast.yaml",
    JSON.stringify({ ...oneNode, name: "fast", faults: [], expect: ["read-p50 < 10ms"] }),
  );
  const seeds = "3 seeds of the scenario fast, from seed 4";

  test("still fails on the campaign's seeds if the policy is unchanged", async () => {
    writePolicy("slow.mjs", { isFixed: true, readMs: 30 });
    const words = ["run", "checks/fast.yaml", "--policy", "./slow.mjs", "--seeds", "4..6", "--workers", "1"];
    expect((await cli(words, { cwd })).code).toBe(1);
    expect(await verify()).toMatchObject({
      code: 1,
      findings: [
        {
          tried: ["the saved plan", seeds],
          failure: {
            invariant: "read-p50 < 10ms",
            isSame: true,
            summary: expect.stringContaining("over 3 runs"),
          },
        },
      ],
    });
  });

  test("exits with 0 after the fix, and with 3 if it is given no scenario to run", async () => {
    writePolicy("slow.mjs", { isFixed: true, readMs: 1 });
    expect((await verify("--scenario", "none")).code).toBe(3);
    expect(await verify("--save", "fast")).toMatchObject({
      code: 0,
      findings: [{ tried: ["the saved plan", seeds] }],
    });
  });

  test("saves a regression plan that fails when the bug returns", async () => {
    writePolicy("slow.mjs", { isFixed: true, readMs: 30 });
    const { code, stdout } = await cli(["replay", "scenarios/regressions/fast.json"], { cwd });
    expect([code, stdout]).toEqual([1, expect.stringContaining("expected read-p50 < 10ms, measured 30 ms")]);
  });
});

describe("a policy that needs its disk, and acknowledges a write before the sync", () => {
  const faults = [
    { kind: "aimed", target: "result", effect: "power-cut", each: "1ms", at: "0s", lasts: "1s" },
  ];
  write("lost.yaml", JSON.stringify({ ...oneNode, name: "lost", faults }));
  const policy = ["--policy", "./early.mjs"];

  test("shrink keeps the disk, and verify saves the shrunk plan after the fix", async () => {
    writePolicy("early.mjs", {});
    await cli(["run", "lost.yaml", ...policy, "--seeds", "1..4", "--workers", "1", "--reports", "lost"], {
      cwd,
    });
    const name = readdirSync(join(cwd, "lost/findings")).find((each) => each.endsWith(".json"));
    const finding = join("lost/findings", name ?? "");
    expect((await cli(["shrink", finding, "--out", "small.json"], { cwd })).code).toBe(0);
    expect(planIn("small.json")).toMatchObject({
      cluster: { durability: "journal" },
      failure: { invariant: "linearizable", origin: { file: "lost.yaml" } },
    });
    writePolicy("early.mjs", { isFixed: true });
    expect((await verify("small.json", "--runs", "2", "--save", "lost")).code).toBe(0);
    expect(planIn("scenarios/regressions/lost.json").regression).toMatchObject({
      expected: "passes",
      variations: 100,
    });
  });

  test("verify exits with 3 for a plan that records no failure", async () => {
    write("drawn.json", (await cli(["plan", "lost.yaml", ...policy, "--seed", "1"], { cwd })).stdout);
    expect(await verify("drawn.json", "--runs", "2")).toMatchObject({
      code: 3,
      findings: [{ reason: expect.stringContaining("does not record a failure") }],
    });
    expect(existsSync(join(cwd, "reports/verify/drawn.plan.json"))).toBe(false);
  });
});

test("the library and `cache-sim plan` generate the same plan for a policy file that does not support disk loss", async () => {
  writePolicy("keeps-disk.mjs", {}, { supports: { diskLoss: false } });
  const policy = join(cwd, "keeps-disk.mjs");
  const { stdout } = await cli(["plan", "protocol-crashes", "--policy", policy, "--seed", "15"], { cwd });
  const { faults, cluster, operations } = JSON.parse(stdout) as Plan;
  expect(drawPlan("protocol-crashes", { policy, seed: 15 })).toMatchObject({ faults, cluster, operations });
  const system = { ...cacheSystem };
  expect(drawPlan("protocol-crashes", { policy, seed: 15, system })).toMatchObject({ faults, cluster });
});
