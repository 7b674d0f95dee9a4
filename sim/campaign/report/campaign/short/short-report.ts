import type { Plan } from "../../../../engine/contract/plan.ts";
import { afterStartup } from "../../../../engine/plan/startup.ts";
import { type BaselineComparison, groupCompared } from "../../../search/document/baseline.ts";
import {
  type CampaignDocument,
  documentFindings,
  type DocumentRow,
} from "../../../search/document/document.ts";
import { holdsWhateverThePolicy } from "../../../search/finding-causes.ts";
import { type Finding, untestedReasons, verdictOf } from "../../../search/findings.ts";
import { alignedLines } from "../../text/columns.ts";
import { firstSentence } from "../../listing.ts";
import type { Page } from "../../text/page.ts";
import { counted } from "../../text/units.ts";
import { visible } from "../../text/visible.ts";
import { indented, wrap } from "../../text/wrap.ts";
import { renderComparison } from "../comparison.ts";
import { renderFailures } from "../findings.ts";
import { renderExpectations } from "../expectations.ts";
import { renderAimedSteps } from "../aimed-steps.ts";
import { renderWarnings } from "../warnings.ts";
import { chooseExample, type Example, exampleOf, renderExample } from "./example.ts";
import { plainWords } from "./plain-words.ts";
import { renderProblems } from "./problem-table.ts";

export interface ShortReportOptions {
  readonly document: CampaignDocument;
  readonly comparison: BaselineComparison;
  readonly planOf: (finding: Finding) => Plan | null;
  /** One sentence that says what happens in a scenario. Empty if there is none. */
  readonly storyOf: (scenario: string) => string;
  /** The command that shows a finding in the terminal. */
  readonly commandOf: (finding: Finding) => string;
  /** The command that opens the page of a finding in a browser. */
  readonly pageCommandOf: (finding: Finding) => string;
  /** Commands to run next, with descriptions. */
  readonly next: readonly (readonly [command: string, what: string])[];
}

/**
 * The short report of a campaign for new users: what is wrong, one failure with its certificate, what held
 * under the same faults, a few figures, and what to do next.
 */
export function renderShortReport(options: ShortReportOptions, page: Page): string[] {
  const { document, comparison, next } = options;
  const { rows, campaign } = document;
  const planOf = (finding: Finding): Plan | null => {
    const drawn = options.planOf(finding);
    const row = rows.find(
      ({ scenario, policy }) => scenario === finding.scenario && policy === finding.policy,
    );
    return drawn && afterStartup(drawn, row?.tally.startupMs ?? 0);
  };
  const findings = documentFindings(document);
  const failures = groupCompared(comparison).news;
  const worst = failures.find(({ finding }) => finding.kind === "violation");
  const example =
    failures.length === 0
      ? chooseExample(
          findings.filter(({ isExpected }) => isExpected),
          planOf,
        )
      : worst === undefined
        ? null
        : exampleOf(worst.finding, planOf(worst.finding));
  return [
    ...renderFailures(failures, options.commandOf, page),
    ...(example === null ? [] : ["", ...exampleLines(example, options, page)]),
    ...soundLines(
      rows.filter(({ tally }) => untestedReasons(tally).length === 0),
      findings,
      page,
    ),
    ...(rows.length === 0 ? [] : ["", ...renderProblems(rows, findings, page)]),
    ...tooShortLines(rows, page),
    ...renderAimedSteps(rows, false, page),
    ...renderWarnings(rows, page),
    ...renderExpectations(rows, campaign.shard === null, page),
    ...renderComparison(comparison, page),
    "",
    ...nextLines(next, page),
  ];
}

/** One failure, step by step. Unexpected failures have been described above it. */
function exampleLines(
  example: Example,
  { storyOf, pageCommandOf }: ShortReportOptions,
  page: Page,
): string[] {
  const { finding } = example;
  const { style, width } = page;
  const { policy, scenario, seed, name, summary, isExpected } = finding;
  const story = firstSentence(storyOf(scenario));
  const words = plainWords(name);
  const title = visible(
    isExpected
      ? `Under ${policy}, ${words ?? `${name} was broken`}`
      : `The first of them, step by step${words === null ? "" : `: under ${policy}, ${words}`}`,
  );
  const steps = renderExample(example, page);
  return [
    (isExpected ? style.notable : style.bad)(title),
    ...indented(
      wrap(visible(`${scenario}, seed ${seed}${story === "" ? "" : `: ${story}`}`), width - 2),
      "  ",
    ),
    ...(isExpected && (steps.length === 0 || words === null)
      ? indented(wrap(visible(summary), width - 2), "  ")
      : []),
    ...steps,
    "  The whole run, in your browser:",
    `    ${style.command(pageCommandOf(finding))}`,
  ];
}

/** Scenarios that are too short for the operations of their clients under every policy. */
function tooShortLines(rows: readonly DocumentRow[], { style, width }: Page): string[] {
  const unaskedIn = ({ tally }: DocumentRow): number => tally.operations.unasked ?? 0;
  const scenarios = [...new Set(rows.map(({ scenario }) => scenario))].filter((name) =>
    rows.filter(({ scenario }) => scenario === name).every((row) => unaskedIn(row) > 0),
  );
  if (scenarios.length === 0) return [];
  const text = `${scenarios.join(", ")}: the runs end before all operations were issued; make the phases longer`;
  return ["", ...wrap(visible(text), width).map(style.notable)];
}

/** Side by side, or one below the other if there is too little room. */
function nextLines(next: ShortReportOptions["next"], { style, width }: Page): string[] {
  const lines = alignedLines(
    next.map(([command, what]) => [{ text: command, set: style.command }, { text: what }]),
    ["left", "left"],
  );
  const widest =
    Math.max(...next.map(([command]) => command.length)) + Math.max(...next.map(([, what]) => what.length));
  return widest + 2 <= width
    ? lines
    : next.flatMap(([command, what]) => [what, `  ${style.command(command)}`]);
}

/** The policies that promise something and kept it. */
function soundLines(
  rows: readonly DocumentRow[],
  findings: readonly Finding[],
  { style, width }: Page,
): string[] {
  const policies = [...new Set(rows.map(({ policy }) => policy))];
  const promising = policies.filter((policy) =>
    rows.some((row) => row.policy === policy && row.mustHold.some((name) => !holdsWhateverThePolicy(name))),
  );
  const lines = (["clean", "expected"] as const).flatMap((verdict) => {
    const own = promising.filter((policy) => {
      return verdictOf(findings.filter((finding) => finding.policy === policy)) === verdict;
    });
    if (own.length === 0) return [];
    const runs = rows
      .filter(({ policy }) => own.includes(policy))
      .reduce((sum, { tally }) => sum + tally.seedCount, 0);
    const kept = verdict === "clean" ? "nothing went wrong" : "all that is promised held";
    const faults = policies.length > own.length ? " with the same faults" : "";
    return wrap(visible(`Under ${own.join(", ")}, ${kept} in ${counted(runs, "run")}${faults}`), width);
  });
  return lines.length === 0 ? [] : ["", ...lines.map(style.good)];
}
