import { expect, test } from "vitest";
import { validationExitCode } from "../../sim/cli/commands/validate-command.ts";
import { plainStyle } from "../../sim/campaign/report/text/style.ts";
import { renderValidation, validationSummary } from "../../sim/cache/validation/validation-report.ts";
import { type Comparison, judged } from "../../sim/cache/validation/comparison.ts";

/** Ours is 0.5 with an interval of a tenth to either side. */
function publishedAs(published: number): Comparison {
  const interval = { low: 0.4, high: 0.6 };
  return judged({
    table: "fan-out",
    what: "some answer is slow",
    published,
    ours: 0.5,
    interval,
    by: "cache",
  });
}

const agrees = publishedAs(0.45);
const differs = publishedAs(0.634);
const shown: Comparison = { ...differs, verdict: "shown", remark: "another estimator" };

test("validate exits with 1 if any published number is outside the simulated interval", () => {
  expect([agrees.verdict, differs.verdict]).toEqual(["agrees", "differs"]);
  expect(validationExitCode([agrees])).toBe(0);
  expect(validationExitCode([agrees, differs, agrees])).toBe(1);
});

test("validate exits with 0 if one figure agrees and another is only shown for information", () => {
  expect(validationExitCode([agrees, shown])).toBe(0);
});

test("a differing number is marked in the validation table and counted in the summary", () => {
  const findings = [agrees, differs, shown];
  const lines = renderValidation(findings, { width: 100, style: plainStyle });
  expect(lines.filter((line) => / differs\s*$/.test(line))).toEqual([
    expect.stringMatching(/0\.634 .*0\.5 /),
  ]);
  expect(validationSummary(findings)).toBe(
    "1 published numbers agree, 1 differ; 1 are shown beside ours without a verdict",
  );
});
