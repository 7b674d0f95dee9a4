import { expect, test } from "vitest";
import { runName, subjectName, subjectTitle } from "../../../sim/engine/contract/subject.ts";

test("a tested system is displayed under its variant's name if it has one, else its policy or file name", () => {
  const policies = [
    "abd",
    "quorum(read=1,write=2)",
    "./my-policy.ts",
    "./shop.sim.ts#careful",
    "../a.b/c.js#x",
  ];
  expect(policies.map(subjectName)).toEqual([
    "abd",
    "quorum(read=1,write=2)",
    "my-policy.ts",
    "careful",
    "x",
  ]);
});

test('a report column is headed "policy", "variant" or "file", depending on what was tested', () => {
  expect(subjectTitle(["abd", "naive"])).toBe("policy");
  expect(subjectTitle(["./a.ts#x", "./a.ts#y"])).toBe("variant");
  expect(subjectTitle(["./a.ts"])).toBe("file");
  expect(subjectTitle(["abd", "./a.ts#y"])).toBe("policy");
});

test("a run's name includes the scenario, the policy or system file and variant, and the seed", () => {
  const run = { scenario: "calm", seed: 3 };
  expect(runName({ ...run, system: "cache", policy: "abd" })).toBe("calm, policy abd, seed 3");
  expect(runName({ ...run, system: "./a.ts", policy: "./a.ts" })).toBe("calm, system ./a.ts, seed 3");
  expect(runName({ ...run, system: "./a.ts", policy: "./a.ts#x" })).toBe(
    "calm, system ./a.ts, variant x, seed 3",
  );
});
