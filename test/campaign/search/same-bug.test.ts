import { expect, test } from "vitest";
import type { Diagnosis } from "../../../sim/campaign/search/diagnosis.ts";
import { groupFindings } from "../../../sim/campaign/search/finding-groups.ts";
import type { Finding } from "../../../sim/campaign/search/findings.ts";

function findingOf(
  scenario: string,
  name: string,
  { error, line = 7, kind }: { error?: string; line?: number; kind?: Diagnosis["kind"] } = {},
): Finding {
  const summary = error ?? name;
  const source = { file: "api.mjs", line };
  const example = { scenario, policy: "./api.sim.ts", seed: 1, name, summary };
  return {
    ...example,
    kind: "violation",
    shape: [summary],
    seedCount: 1,
    seedsRun: 1,
    violation: { invariant: name, key: null, summary, operations: [], notes: [], source, error },
    diagnosis: {
      ...example,
      source,
      kind,
      steps: [],
      explanation: null,
      isCertain: false,
      notes: [],
      shrunk: null,
    },
    divergence: null,
    isExpected: false,
  };
}

const scenariosOf = (...findings: Finding[]): string[] =>
  groupFindings(findings).map((group) => group.findings.map(({ scenario }) => scenario).join(" "));

const died = (scenario: string, error: string): Finding =>
  scenario === "partial-failures"
    ? findingOf(scenario, "all-or-none", { error })
    : findingOf(scenario, "no-unhandled-rejection", { error, line: 9 });

test("a crash found by both the partial-failure search and a random scenario is one finding, with the search's ID", () => {
  const trial = died("partial-failures", "Error: read ECONNRESET 10.0.0.3");
  const random = died("resets", "Error: read ECONNRESET 10.0.0.4");
  expect(scenariosOf(random, trial)).toEqual(["resets partial-failures"]);
  expect(groupFindings([random, trial]).map(({ id }) => id)).toEqual(
    groupFindings([trial]).map(({ id }) => id),
  );
});

test("crashes with the same message from different source lines are separate findings", () => {
  const errors = ["Error: no at api.mjs:3:1", "Error: no at api.mjs:8:1"] as const;
  expect(scenariosOf(died("partial-failures", errors[0]), died("resets", errors[1]))).toHaveLength(2);
});

test("different invariants violated by the same kind of mistake on one source line are one finding", () => {
  expect(
    scenariosOf(
      findingOf("calm", "stock", { kind: "race" }),
      findingOf("races", "no-races"),
      findingOf("bursts", "sold", { kind: "race" }),
    ),
  ).toEqual(["calm races bursts"]);
});

test("findings that share only a source line are not grouped", () => {
  expect(
    scenariosOf(
      findingOf("partial-failures", "all-or-none"),
      findingOf("calm", "stock", { kind: "race" }),
      findingOf("resets", "paid", { kind: "repeat" }),
      findingOf("pauses", "sent", { kind: "repeat", line: 8 }),
      findingOf("bursts", "sold"),
      findingOf("splits", "kept"),
    ),
  ).toHaveLength(6);
});
