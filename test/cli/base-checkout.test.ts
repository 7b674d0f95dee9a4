import { readFileSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { baseCheckout, runCampaignIn } from "../../sim/cli/ci/base-checkout.ts";
import { baseScenario } from "../../sim/cli/ci/base-scenario.ts";
import { sharedPackageProblem } from "../../sim/cli/ci/shared-packages.ts";
import { writeProject } from "../support/project.ts";

const BIN = "node_modules/cache-sim/bin/cache-sim.js";

test("the base checkout runs its own installed cache-sim, never that of the changed checkout", async () => {
  const folder = writeProject({
    "head/.git/HEAD": "",
    [`head/${BIN}`]: "",
    "head/nested/app/package.json": "{}",
    "base/app/package.json": "{}",
    [`base/${BIN}`]: 'console.error("the old version");',
  });
  const runIn = (base: string) => runCampaignIn(baseCheckout(join(folder, "head/app"), base), [], 60_000);
  expect(await runIn("../../base")).toBe("the old version");
  expect(await runIn("../nested")).toBe("cache-sim is not installed there");
});

const TITLE = "name: ours\nstory: Ours.\n";
const CONFIGURED = `${TITLE}config: server.yaml\n`;
const scenarioIn = (folder: string, policy = "paxos") =>
  baseScenario({ file: "ours.yaml", scenario: "ours", policy }, join(folder, "head"), join(folder, "base"));

test("the base checkout runs the changed scenario's workload with its own cluster settings", () => {
  const { word, created } = scenarioIn(
    writeProject({
      "head/ours.yaml": `${TITLE}workload: { keys: 9 }\ncluster: { replication: 1 }\ntiming: { repairMs: 9s }`,
      "base/ours.yaml": `${TITLE}cluster: { replication: 3 }`,
    }),
  );
  expect(parse(readFileSync(word, "utf8"))).toEqual({
    ...parse(TITLE),
    workload: { keys: 9 },
    cluster: { replication: 3 },
  });
  expect(created).toBe(word);
});

test.each(["ours.yaml", "former-name.yaml"])(
  "a base checkout whose scenario is %s uses its own config file and policy",
  (name) => {
    const folder = writeProject({
      "head/ours.yaml": CONFIGURED,
      "head/server.yaml": "policy: abd",
      [`base/${name}`]: CONFIGURED,
      "base/server.yaml": "policy: paxos",
    });
    expect(dirname(scenarioIn(folder).word)).toBe(join(folder, "base"));
    expect(scenarioIn(folder).obstacle).toBeUndefined();
    expect(scenarioIn(folder, "abd").obstacle).toBe("the base is configured with the policy paxos");
  },
);

test.each([
  ["equal dependencies", "1", false, undefined],
  ["an upgrade", "2", false, expect.stringContaining("cache-sim is a link")],
  ["a workspace package", "1", true, expect.stringContaining("lib is a link")],
])(
  "sharing node_modules with the base branch's checkout is allowed only if both use the same packages: %s",
  (_name, lock, hasWorkspace, problem) => {
    const folder = writeProject({
      [`head/${BIN}`]: "",
      "head/lib/index.js": "",
      "head/yarn.lock": lock,
      "base/yarn.lock": "1",
    });
    symlinkSync(join(folder, "head/node_modules"), join(folder, "base/node_modules"));
    if (hasWorkspace) symlinkSync(join(folder, "head/lib"), join(folder, "head/node_modules/lib"));
    expect(sharedPackageProblem(join(folder, "head"), "../base")).toEqual(problem);
  },
);
