import { stripVTControlCharacters } from "node:util";
import { describe, expect, test } from "vitest";
import { renderFailures, type ReplayCommand } from "../../../sim/campaign/report/campaign/failures.ts";
import { expectedSection } from "../../../sim/campaign/report/campaign/findings.ts";
import { screenLines } from "../../../sim/campaign/report/text/screen.ts";
import { groupFindings } from "../../../sim/campaign/search/finding-groups.ts";
import { campaignLegend, campaignTable } from "../../../sim/campaign/report/campaign/table.ts";
import type { Page } from "../../../sim/campaign/report/text/page.ts";
import { createStyle, plainStyle } from "../../../sim/campaign/report/text/style.ts";
import { type Finding, rowFindings } from "../../../sim/campaign/search/findings.ts";
import type { CampaignRow } from "../../../sim/campaign/search/ledger.ts";
import { emptyTally, type ProblemKind } from "../../../sim/campaign/search/tally.ts";
import type { Violation } from "../../../sim/engine/contract/invariant.ts";

function problem(name: string, seedCount: number, summary = "It broke."): ProblemKind<Violation> {
  return {
    name,
    seedCount,
    seed: 17,
    example: { invariant: name, key: null, summary, operations: [], notes: [] },
  };
}

function row(policy: string, violations: readonly ProblemKind<Violation>[], isComplete = true): CampaignRow {
  const tally = {
    ...emptyTally,
    seedCount: 200,
    violatingSeedCount: 180,
    operations: { total: 24_000, ok: 20_000, fail: 1000, indeterminate: 3000 },
    eventCount: 500_000,
    virtualUs: 6_000_000_000,
    violations,
  };
  return { scenario: "partition-heal", policy, replication: 3, tally, isComplete };
}

const isExpected = (policy: string): boolean => policy === "naive";
const broken = row("naive", [problem("linearizable", 180), problem("replicas-converge", 2)]);
const sound = row("abd", []);
const guilty = row("abd", [problem("linearizable", 1)]);

const page = (width: number): Page => ({ width, style: plainStyle });
const timed = (each: CampaignRow) => ({ ...each, busyMs: 2000, findings: rowFindings(each, isExpected) });

const tableText = (rows: readonly CampaignRow[], width: number): string[] =>
  campaignTable(rows.map(timed), 200, page(width));

describe("the campaign results table", () => {
  test.each([60, 80, 120, 200])("shows all counts and verdicts within %i columns", (width) => {
    const lines = tableText([broken, sound, guilty], width);
    for (const line of lines) expect(line.length).toBeLessThanOrEqual(width);
    const text = lines.join(" ").replaceAll(/\s+/g, " ");
    for (const said of ["partition-heal", "naive", "200", "1 h 40 m", "24,000", "250,000"]) {
      expect(text).toContain(said);
    }
    expect(text).toContain("linearizable in 180 seeds, replicas-converge in 2 seeds");
    expect(text).toContain("linearizable failed in 1 seed");
    expect(text.match(/expected|clean|FAILED/g)).toEqual(["expected", "clean", "FAILED"]);
  });

  test("uses one line per row with aligned columns on a wide terminal", () => {
    const lines = tableText([broken, sound], 200);
    expect(lines).toHaveLength(3);
    const starts = lines.map((line) => line.search(/naive\b|abd|policy/));
    expect(new Set(starts).size).toBe(1);
    const ends = lines.map((line) => line.search(/24,000|operations/) + (line.includes("24,000") ? 6 : 10));
    expect(new Set(ends).size).toBe(1);
  });

  test.each([60, 120, 200])(
    "reports planned operations that were never issued, within %i columns",
    (width) => {
      const operations = { ...sound.tally.operations, unasked: 36_000 };
      const lines = tableText([{ ...sound, tally: { ...sound.tally, operations } }], width);
      for (const line of lines) expect(line.length).toBeLessThanOrEqual(width);
      expect(lines.join(" ").replaceAll(/\s+/g, " ")).toContain(
        "36,000 of 60,000 planned operations were never issued",
      );
      expect(tableText([sound], width).join(" ")).not.toContain("never issued");
    },
  );

  test("reports runs in which no client sent a request", () => {
    const { tally } = sound;
    const textOf = (quietRuns: number): string => {
      const operations = { ...tally.operations, quietRuns };
      return tableText([{ ...sound, tally: { ...tally, operations } }], 200).join("\n");
    };
    expect(textOf(tally.seedCount)).toContain("    No client sent a request before the final reads,");
    expect(textOf(1)).toContain("    In 1 of 200 runs no client sent a request");
    expect(tableText([sound], 200).join("\n")).not.toContain("sent a request");
  });

  test("marks a stopped row as partial, unless it has already failed", () => {
    expect(tableText([row("abd", [], false)], 200)[1]).toContain("partial");
    expect(tableText([row("abd", [problem("linearizable", 1)], false)], 200)[1]).toContain("FAILED");
    expect(campaignLegend(true, page(80)).join("\n")).toContain("partial");
    expect(campaignLegend(false, page(80)).join("\n")).not.toContain("partial");
  });

  test("has the same text with and without colours", () => {
    const coloured = campaignTable([timed(guilty)], 200, { width: 120, style: createStyle(true) });
    expect(coloured[1]).toContain("\u001b[");
    expect(coloured.map(stripVTControlCharacters)).toEqual(tableText([guilty], 120));
  });

  test("escapes control characters in a scenario name", () => {
    const evil = { ...sound, scenario: "a\u001b[2Jb" };
    const [, line] = tableText([evil], 200);
    expect(line).toContain("a\\x1b[2Jb");
  });

  test("has a legend that fits the terminal width", () => {
    for (const width of [60, 80, 200]) {
      for (const line of campaignLegend(true, page(width))) expect(line.length).toBeLessThanOrEqual(width);
    }
  });
});

function renderFindings(findings: readonly Finding[], command: ReplayCommand, on: Page): string[] {
  const failures = groupFindings(findings.filter((each) => !each.isExpected));
  return [
    ...renderFailures(failures, command, on),
    ...screenLines([expectedSection(findings, command, on)], 40, on),
  ];
}

describe("the findings of a campaign", () => {
  const command = ({ scenario, policy, seed }: Finding): string => `replay ${scenario} ${policy} ${seed}`;

  test("list unexpected problems first and in full, each with its replay command", () => {
    const summary = "word ".repeat(40).trim();
    const unexpected = row("abd", [problem("linearizable", 1, summary)]);
    const findings = [unexpected, broken].flatMap((each) => rowFindings(each, isExpected));
    const lines = renderFindings(findings, command, page(60));
    expect(lines.filter((line) => line.startsWith("  replay partition-heal"))).toHaveLength(3);
    expect(lines.find((line) => line.startsWith("  replay"))).toBe("  replay partition-heal abd 17");
    expect(lines.join("\n")).toMatch(
      /1 UNEXPECTED problem\n[^]*2 kinds of expected violation[^]*180 of 200\sseeds/,
    );
    expect(lines.join(" ").match(/\bword\b/g)).toHaveLength(40);
    for (const line of lines) expect(line.length).toBeLessThanOrEqual(72);
  });

  test("list each kind of counterexample of a user's policy with its own command", () => {
    const stale = { ...problem("linearizable", 1, "A stale value"), shape: ["get ok"], seed: 3 };
    const lost = { ...problem("linearizable", 1, "A lost write"), shape: ["get ok, a miss"], seed: 8 };
    const findings = rowFindings(row("./mine.ts", [stale, lost]), () => false);
    expect(renderFindings(findings, command, page(80)).join("\n")).toMatch(
      /with 2 different counterexamples[^]*A stale value\n.*mine.ts 3\n.*A lost write\n.*mine.ts 8/,
    );
  });

  test("print nothing when there are none", () => {
    expect(renderFindings([], command, page(80))).toEqual([]);
  });
});
