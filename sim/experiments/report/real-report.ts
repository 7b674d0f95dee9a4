import { namedLines } from "../../campaign/report/text/columns.ts";
import { measureByName } from "../../engine/check/measures/index.ts";
import { estimate } from "../../engine/check/measures/measure.ts";
import type { Violation } from "../../engine/contract/invariant.ts";
import { runName } from "../../engine/contract/subject.ts";
import type { RealRun } from "../real/run-real.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import type { Page } from "../../campaign/report/text/page.ts";
import { count, counted, percent, span } from "../../campaign/report/text/units.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { hanging, wrapList } from "../../campaign/report/text/wrap.ts";
import { renderViolation } from "../../campaign/report/run/certificate.ts";

export type RealResult = { readonly outcome: Outcome } | { readonly error: string };

type WhyExpected = (violation: Violation) => string | null;

const FACT_WIDTH = 13;
const SHOWN = ["read-p50", "read-p99", "write-p50", "write-p99"] as const;

/**
 * Renders what is about to run, and which parts of the plan are omitted.
 *
 * @param programs the file with the programs that replace the system's own
 */
export function renderRealIntro(
  { plan, leftOut, unchecked }: RealRun,
  programs: string | undefined,
  page: Page,
): string[] {
  const machineCount = plan.cluster.machines.length;
  const machines = machineCount === 1 ? "1 process" : `${count(machineCount)} processes`;
  const facts: readonly (readonly [string, readonly string[]])[] = [
    ["processes", [`${machines} on this computer, ${span(plan.phases.endMs)} a run`]],
    ["programs", programs === undefined ? [] : [`${programs}; judged by what the policy promises`]],
    ["not done", leftOut],
    ["not checked", unchecked],
  ];
  return [
    page.style.strong(visible(runName(plan))),
    ...facts.flatMap(([name, texts]) => {
      if (texts.length === 0) return [];
      const lines = wrapList(texts.map(visible), page.width - FACT_WIDTH);
      return hanging(name.padEnd(FACT_WIDTH), lines, page.style.faint);
    }),
  ];
}

export function renderRealResult(
  result: RealResult,
  { index, times }: { readonly index: number; readonly times: number },
  isFailed: boolean,
  { style }: Page,
): string {
  const name = times === 1 ? "" : `${`run ${index}`.padEnd(`run ${times}`.length)}  `;
  if ("error" in result) return `${name}${style.bad(visible(`could not end: ${result.error}`))}`;
  const { operations, crashCount } = result.outcome.statistics;
  const answers = [
    `${count(operations.ok)} ok`,
    `${count(operations.fail)} fail`,
    `${count(operations.indeterminate)} indeterminate`,
    ...(crashCount === 0 ? [] : [`${count(crashCount)} killed`]),
  ].join(", ");
  const names = [...new Set(result.outcome.violations.map(({ invariant }) => invariant))].join(", ");
  const verdict = names === "" ? style.good("no violation") : (isFailed ? style.bad : style.notable)(names);
  return `${name}${answers}; ${verdict}`;
}

/** Renders how often each invariant was violated, with an example of each, and the measured latencies. */
export function renderRealSummary(
  results: readonly RealResult[],
  whyExpected: WhyExpected,
  page: Page,
): string[] {
  const outcomes = results.flatMap((result) => ("outcome" in result ? [result.outcome] : []));
  if (outcomes.length === 0) return [];
  const examples = new Map<string, { readonly violation: Violation; readonly runs: number }>();
  for (const { violations } of outcomes) {
    const own = new Map(violations.map((violation) => [violation.invariant, violation]));
    // Prefer an unexpected violation as the example.
    for (const each of violations) if (whyExpected(each) === null) own.set(each.invariant, each);
    for (const [invariant, violation] of own) {
      const known = examples.get(invariant);
      const isBetter =
        known === undefined || (whyExpected(known.violation) !== null && whyExpected(violation) === null);
      examples.set(invariant, {
        violation: isBetter ? violation : known.violation,
        runs: (known?.runs ?? 0) + 1,
      });
    }
  }
  const happened = [...examples.values()].flatMap(({ violation, runs }) => {
    const [title = "", ...others] = renderViolation(violation, whyExpected(violation), page);
    const share = `in ${count(runs)} of ${counted(outcomes.length, "run")} (${percent(runs / outcomes.length)})`;
    return ["", outcomes.length === 1 ? title : `${title}  ${share}`, ...others];
  });
  return [...happened, "", ...figureLines(outcomes, page)];
}

function figureLines(outcomes: readonly Outcome[], page: Page): string[] {
  const figure = (name: string): number | null => {
    const measure = measureByName(name);
    return measure === undefined ? null : estimate(measure, outcomes.map(measure.figure));
  };
  const answered = figure("availability");
  const rows = [
    ["answered", answered === null ? "-" : percent(answered)],
    ...SHOWN.map((name) => {
      const ms = figure(name);
      return [name.replace("-", " "), ms === null ? "-" : ms === Infinity ? "failed" : `${ms.toFixed(1)} ms`];
    }),
  ];
  return namedLines(rows, page, ["left", "right"]);
}
