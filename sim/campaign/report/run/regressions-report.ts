import type { RegressionResult } from "../../../engine/regressions/regressions.ts";
import type { Page } from "../text/page.ts";
import { count, counted } from "../text/units.ts";
import { visible } from "../text/visible.ts";
import { paragraph, wrap } from "../text/wrap.ts";
import { inWords } from "./operation-text.ts";

export interface RegressionRow {
  readonly name: string;
  readonly command: string;
  /** Whether the plan comes with this package. */
  readonly isBuiltIn: boolean;
  readonly result: RegressionResult;
}

/** Warnings about regression plans that pass, but no longer exercise everything that they were saved for. */
export function gapRemarks(rows: readonly RegressionRow[]): string[] {
  return rows.flatMap(({ name, result: { isAsExpected, gaps = [] } }) =>
    isAsExpected && gaps.length > 0 ? `${name}: ${gaps.join("; ")}` : [],
  );
}

/** Renders a one-line summary of the regression plans, plus details of each unexpected result. */
export function renderRegressions(rows: readonly RegressionRow[], total: number, page: Page): string[] {
  const { style, width } = page;
  const wrong = rows.filter(({ result }) => !result.isAsExpected);
  const changed = rows.filter(({ result }) => result.notApplied.length > 0);
  const partial = rows.length < total ? `, stopped before the other ${count(total - rows.length)}` : "";
  const verdict = wrong.length === 0 ? "all as expected" : `${count(wrong.length)} NOT AS EXPECTED`;
  const builtInCount = rows.filter(({ isBuiltIn }) => isBuiltIn).length;
  const tests =
    builtInCount === rows.length
      ? counted(builtInCount, "built-in regression test")
      : counted(rows.length, "regression test") +
        (builtInCount > 0 ? ` (${count(builtInCount)} built-in)` : "");
  const summary = `${tests} replayed${partial}: ${verdict}`;
  return [
    wrong.length === 0 ? style.good(summary) : style.bad(summary),
    ...wrong.flatMap(({ name, command, result }) => [
      ...wrap(visible(`${name} ${result.summary}`), width).map(style.bad),
      ...paragraph(result.violation ? inWords(result.violation).summary : "", page),
      `  ${style.command(command)}`,
    ]),
    ...gapRemarks(rows).flatMap((text) => wrap(visible(text), width).map(style.notable)),
    ...changed.map(({ name, result: { appliedCount, notApplied } }) =>
      style.notable(
        visible(
          `${name}: ${count(appliedCount)} of ${counted(appliedCount + notApplied.length, "saved random choice")} still ` +
            "apply, because the code has changed. Replay the plan to see which",
        ),
      ),
    ),
  ];
}

/** Says that a command shows another run than that of the saved plan. */
export function substitutionText(variation: number): string {
  const which = variation > 0 ? `its variation ${variation}` : "a run with time for its operations to finish";
  return `The plan as saved does not show its failure, so this is ${which}.`;
}
