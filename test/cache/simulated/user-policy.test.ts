import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, describe, expect, test } from "vitest";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { exampleSkeleton } from "../../../sim/cli/commands/example-skeleton.ts";
import { subjectPath } from "../../../sim/cli/user-subjects.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { optionsFor, planOf } from "../../../sim/engine/registry/registry.ts";
import { withSubjectFiles } from "../../../sim/engine/registry/with-files.ts";
import { systems } from "../../../sim/cache/index.ts";
import { loadedScenario } from "../../support/scenario-files.ts";
import { amount } from "../../support/depth.ts";

const root = fileURLToPath(new URL("../../..", import.meta.url));
mkdirSync(join(root, "reports"), { recursive: true });
const folder = mkdtempSync(join(root, "reports", "policies-"));
const registry = { systems, invariants };
const SOUND = exampleSkeleton("policy", "mine");
afterAll(() => rmSync(folder, { recursive: true }));

/** Writes a policy file and gives its path as a command would name it. */
function fileOf(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return subjectPath(relative(process.cwd(), join(folder, name)), process.cwd());
}

const load = (file: string) => withSubjectFiles(registry, [file]);

describe("the policy that init writes", () => {
  const file = fileOf("mine.ts", SOUND);

  test("has the user's name in its commands", () => {
    expect(exampleSkeleton("policy", "mine")).toContain("--policy ./mine.ts");
    expect(exampleSkeleton("policy", "mine")).not.toContain("my-policy");
  });

  test("is clean when nothing goes wrong, and is named by its file", async () => {
    const extended = await load(file);
    for (let seed = 1; seed <= amount(2, 10); seed++) {
      const plan = planOf(extended, { scenario: loadedScenario("calm"), policy: file }, seed);
      expect(plan.policy).toBe(file);
      const { violations, statistics } = await run(plan, optionsFor(extended, plan));
      // It keeps one copy of each key, which is less than the scenario asks for and all that it does not do.
      const others = violations.filter(({ invariant }) => invariant !== "replication-factor");
      expect(others).toEqual([]);
      expect(statistics.operations.ok).toBe(statistics.operations.total);
    }
  });

  test("is watched as all code in a run is: what asks the real world is named, with its place", async () => {
    const clock = fileOf("clock.ts", SOUND.replace("operation.mayHaveHappened = true;", "Date.now();"));
    const extended = await load(clock);
    const plan = planOf(extended, { scenario: loadedScenario("calm"), policy: clock }, 1);
    await expect(run(plan, optionsFor(extended, plan))).rejects.toThrow(/Date\.now was used .*clock\.ts:\d+/);
  });
});

describe("a policy that throws now and then", () => {
  const faulty = (handler: "answer" | "get") => `
    import { policyNamed } from "cache-sim";
    const abd = policyNamed("abd");
    export const policy = { ...abd, create(kit) {
      const node = abd.create(kit);
      let calls = 0;
      return { ...node, ${handler}(...call) {
        if (++calls % 20 === 0) throw new TypeError("the twentieth");
        return node.${handler}(...call);
      } };
    } };`;

  test.each(["answer", "get"] as const)("breaks a promise of every policy, in %s", async (handler) => {
    const file = fileOf(`${handler}.mjs`, faulty(handler));
    const extended = await load(file);
    const plan = planOf(extended, { scenario: loadedScenario("calm"), policy: file }, 1);
    const { violations, statistics } = await run(plan, optionsFor(extended, plan));
    expect(statistics.operations.ok).toBeGreaterThan(0);
    expect(violations.find(({ invariant }) => invariant === "no-unhandled-rejection")?.summary).toMatch(
      /^n\d did not catch \d+ errors?: its policy threw TypeError: the twentieth$/,
    );
  });
});

describe("a policy file that cannot be used", () => {
  test.each([
    [
      "throws.mjs",
      'const a = 1;\nthrow new Error("no luck");\n',
      /throws\.mjs(:2:7)?: it threw Error while .*: no luck$/,
    ],
    ["string.mjs", 'throw "no luck";\n', /string\.mjs: it threw no luck while it was loaded$/],
    [
      "nothing.mjs",
      "export const a = 1;\n",
      /nothing\.mjs: it exports no policy: write "export const policy/,
    ],
    ["number.mjs", "export default 7;\n", /number\.mjs: policy: .*expected object/],
    ["shape.mjs", 'export const policy = { name: "x" };\n', /shape\.mjs: policy\.summary: .*expected string/],
    ["create.ts", SOUND.replace("  create,\n", ""), /create\.ts: policy\.create: expected a function$/],
    [
      "typo.ts",
      SOUND.replace('"operations-end"', '"operation-end"'),
      /typo\.ts: policy\.promises: expected one of .*got "operation-end"; did you mean "operations-end"\?$/,
    ],
    [
      "probe.ts",
      SOUND.replace("  background:", '  promisesUntil: { "failed-ovr": ["linearizable"] },\n  background:'),
      /probe\.ts: policy\.promisesUntil: .*got "failed-ovr"; did you mean "failed-over"\?$/,
    ],
  ])("%s is told in one line", async (name, text, expected) => {
    const problem = await load(fileOf(name, text)).then(
      () => "it was taken",
      (error: Error) => `${error.name}: ${error.message}`,
    );
    expect(problem).toMatch(expected);
    expect(problem).toMatch(/^PolicyFileError: [^\n]*$/);
  });

  test("is notified when it does not exist", async () => {
    await expect(load("./reports/none.ts")).rejects.toThrow("./reports/none.ts: there is no such file");
  });
});

test("a policy is named by its path from the current folder, any other by its name", () => {
  expect(subjectPath("abd", "/home/me")).toBe("abd");
  expect(subjectPath("mine.ts", "/home/me")).toBe("./mine.ts");
  expect(subjectPath("/home/me/a/mine.ts", "/home/me")).toBe("./a/mine.ts");
  expect(subjectPath("../mine.ts", "/home/me")).toBe("../mine.ts");
});
