import { expect, test } from "vitest";
import { ruleSectionHtml } from "../../../sim/services/report/page/rule-section.ts";
import { AWAY_RULE } from "../../../sim/services/trials/faults/away.ts";
import { START_RULES } from "../../../sim/services/trials/faults/replicas.ts";
import { FAILURES, WARNINGS } from "../../../sim/services/trials/faults/rules.ts";
import { RULES as RACE_RULES } from "../../../sim/services/trials/races/rules.ts";
import { trialFinding } from "../../../sim/services/trials/results.ts";
import { RULES as SCALE_OUT_RULES } from "../../../sim/services/trials/scale-out/finding.ts";

const FAULT_RULES = [...Object.keys({ ...FAILURES, ...WARNINGS }), ...START_RULES, AWAY_RULE];
const PREFIX = "About this rule: node_modules/cache-sim/docs/reference";

test.each([
  ["no-races", "races.md", Object.keys(RACE_RULES)],
  ["all-or-none", "partial-failures.md", FAULT_RULES],
  ["no-duplicate-effects", "partial-failures.md", FAULT_RULES],
  ["scales-out", "scale-out.md", Object.keys(SCALE_OUT_RULES)],
])("each finding of %s links to an existing heading in %s", (invariant, page, rules) => {
  for (const rule of rules) {
    const parts = { summary: "", source: null, notes: [], operations: [], repairs: "", accept: "" };
    const link = `${PREFIX}/${page}#${rule}`;
    expect(trialFinding({ ...parts, invariant, rule }).notes).toContain(link);
    expect(ruleSectionHtml(link), rule).toMatch(/<b>Warning|<pre[^>]*>\/\/ Bug.*\/\/ Fix/s);
  }
});

test("the HTML report embeds only the linked manual section, with its code escaped", () => {
  const html = ruleSectionHtml(`${PREFIX}/races.md#hang`);
  expect(html).toContain("(tx) =&gt;");
  expect(html).not.toContain("deadlock");
});

test.each(["Both sent {}.", `${PREFIX}/races.md#unknown`, `${PREFIX}/cli.md#run`])(
  "the HTML report embeds no documentation for a note that links to no known rule: %s",
  (note) => expect(ruleSectionHtml(note)).toBeNull(),
);
