import type { BaselineComparison } from "../../search/document/baseline.ts";
import { type CampaignDocument, documentFindings } from "../../search/document/document.ts";
import type { Finding } from "../../search/findings.ts";
import { countSeeds } from "../../../engine/registry/job.ts";
import type { Page } from "../text/page.ts";
import { renderComparison } from "./comparison.ts";
import { renderCoverage } from "./coverage.ts";
import { renderExpectations } from "./expectations.ts";
import { renderFindings, renderFindingsInShort } from "./findings.ts";
import { renderRecoveries } from "./recovery.ts";
import { campaignLegend, createCampaignTable } from "./table.ts";
import { renderAimedSteps } from "./aimed-steps.ts";
import { renderWarnings } from "./warnings.ts";

export interface LongReportOptions {
  readonly document: CampaignDocument;
  readonly comparison: BaselineComparison;
  /** The command that replays a finding. */
  readonly commandOf: (finding: Finding) => string;
  /** Adds a command for each expected violation, the legend, recovery times and coverage. */
  readonly isFull: boolean;
}

/** The findings with their replay commands, then a row for each scenario and policy. */
export function renderLongReport(
  { document, comparison, commandOf, isFull }: LongReportOptions,
  page: Page,
): string[] {
  const { rows, campaign, timings, isComplete } = document;
  const findings = documentFindings(document);
  const shape = {
    scenarios: rows.map(({ scenario }) => scenario),
    policies: rows.map(({ policy }) => policy),
    seedCount: countSeeds(campaign.seeds),
  };
  const table = createCampaignTable(shape, page, !isFull);
  const details = (): string[] => [
    "",
    ...campaignLegend(!isComplete, page),
    ...renderRecoveries(rows, page),
    ...renderCoverage(rows, campaign.seeds, page),
  ];
  return [
    ...(isFull ? renderFindings : renderFindingsInShort)(findings, commandOf, page),
    "",
    ...table.header(),
    ...rows.flatMap((row, index) => {
      const own = findings.filter(
        ({ scenario, policy }) => scenario === row.scenario && policy === row.policy,
      );
      return table.row(row, { busyMs: timings.busyMs[index] ?? 0 }, own);
    }),
    ...(isFull ? details() : []),
    ...renderAimedSteps(rows, isFull, page),
    ...renderWarnings(rows, page),
    ...renderExpectations(rows, campaign.shard === null, page),
    ...renderComparison(comparison, page),
  ];
}
