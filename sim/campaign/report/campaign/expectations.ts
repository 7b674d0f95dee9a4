import type { Unit } from "../../../engine/check/measures/measure.ts";
import { figureText } from "../../../engine/check/measures/expectations.ts";
import type { ExpectationTally } from "../../search/expectations/expectation-tally.ts";
import { type JudgedExpectation, judgeExpectation } from "../../search/expectations/judge-expectation.ts";
import type { CampaignRow } from "../../search/ledger.ts";
import type { Page } from "../text/page.ts";
import { count } from "../text/units.ts";
import { INDENT, indented } from "../text/wrap.ts";
import { jobColumns, type TableColumn, terminalTable } from "./table-formats.ts";

/** One expected bound of a scenario under one policy, formatted for display. */
export interface ExpectationRow {
  readonly scenario: string;
  readonly policy: string;
  readonly bound: string;
  /** The value over all runs, or for a per-run bound, the number of runs that exceeded it. */
  readonly measured: string;
  /** The worst run, such as "48.2 ms (seed 17)", or "-" if nothing was measured. */
  readonly worst: string;
  readonly verdict: JudgedExpectation["verdict"] | "open";
}

/**
 * Lists the bounds of all rows. A bound's verdict stays "open" until all runs are done, unless a single run
 * has already crossed it.
 *
 * @param isWhole false if the rows come from only one shard
 */
export function expectationRows(rows: readonly CampaignRow[], isWhole: boolean): ExpectationRow[] {
  return rows.flatMap(({ scenario, policy, tally, isComplete }) =>
    tally.gates.map((each): ExpectationRow => {
      const judged = judgeExpectation(each);
      const { expectation, value } = judged;
      const isOpen = judged.verdict !== "crossed" || expectation.measure.isOfRun !== true;
      return {
        scenario,
        policy,
        bound: each.bound,
        measured: measuredText(each, value, expectation.measure.unit),
        worst: worstText(each, expectation.measure.unit),
        verdict: isOpen && !(isWhole && isComplete) ? "open" : judged.verdict,
      };
    }),
  );
}

function measuredText(
  { bound, measuredCount, beyondCount }: ExpectationTally,
  value: number | null,
  unit: Unit,
): string {
  if (measuredCount === 0) return "nothing";
  return value === null
    ? `bound violated in ${count(beyondCount)} of ${count(measuredCount)} runs`
    : figureText(value, unit, bound);
}

function worstText({ bound, worst }: ExpectationTally, unit: Unit): string {
  return worst === null ? "-" : `${figureText(worst.value, unit, bound)} (seed ${worst.seed})`;
}

const WORDS = { met: "met", crossed: "CROSSED", unmeasured: "NO EVIDENCE", open: "open" } as const;
const TONES = { met: "ok", crossed: "bad", unmeasured: "bad", open: "notable" } as const;

export const expectationColumns = (
  rows: readonly CampaignRow[],
  titles: { bound?: string; verdict?: string } = {},
): TableColumn<ExpectationRow>[] => [
  ...jobColumns(rows),
  { title: titles.bound ?? "bound", kind: "fact", text: ({ bound }) => bound },
  {
    title: titles.verdict ?? "verdict",
    kind: "fact",
    text: ({ verdict }) => WORDS[verdict],
    tone: ({ verdict }) => TONES[verdict],
    markdown: ({ verdict }) => (verdict === "crossed" ? "**CROSSED**" : undefined),
  },
  { title: "measured", kind: "fact", text: ({ measured }) => measured },
  { title: "worst run", kind: "fact", text: ({ worst }) => worst },
];

/**
 * Renders the scenarios' expected bounds next to the measured values. Returns no lines if there are no
 * bounds.
 */
export function renderExpectations(rows: readonly CampaignRow[], isWhole: boolean, page: Page): string[] {
  const expectations = expectationRows(rows, isWhole);
  if (expectations.length === 0) return [];
  const columns = expectationColumns(rows, { verdict: "" });
  const tableOf = (shown: typeof columns): string[] =>
    indented(terminalTable(shown, expectations, page), INDENT);
  const whole = tableOf(columns);
  const isTooWide = page.isBrief === true && whole.some(({ length }) => length > page.width);
  return ["", "What the scenarios expect:", ...(isTooWide ? tableOf(columns.slice(0, -1)) : whole)];
}
