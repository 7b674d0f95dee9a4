/**
 * The columns of the results table, which has one row per scenario and policy. Each format shows a selection.
 */
import { type CampaignDocument, documentFindings } from "../../search/document/document.ts";
import { seedsByName } from "../../search/finding-groups.ts";
import { type Finding, rowVerdict } from "../../search/findings.ts";
import type { CampaignRow } from "../../search/ledger.ts";
import { count, counted, span } from "../text/units.ts";
import { findingsIn } from "./cases.ts";
import type { TableColumn } from "./table-formats.ts";

export interface ResultRow extends CampaignRow {
  readonly findings: readonly Finding[];
}

export function resultRows(document: CampaignDocument): ResultRow[] {
  const findings = documentFindings(document);
  return document.rows.map((row) => ({ ...row, findings: findingsIn(row, findings) }));
}

const verdictOf = (row: ResultRow): string => rowVerdict(row, row.findings);

export const RESULT_COLUMNS = {
  seeds: { title: "seeds", kind: "number", text: ({ tally }) => count(tally.seedCount) },
  virtualTime: { title: "virtual time", kind: "number", text: ({ tally }) => span(tally.virtualUs / 1000) },
  operations: { title: "operations", kind: "number", text: ({ tally }) => count(tally.operations.total) },
  verdict: {
    title: "verdict",
    kind: "fact",
    text: (row) => (verdictOf(row) === "failed" ? "FAILED" : verdictOf(row)),
    tone: (row) => (({ failed: "bad", clean: "ok" }) as const)[verdictOf(row)] ?? "notable",
    markdown: (row) => ({ failed: "**FAILED**", expected: "as expected" })[verdictOf(row)],
  },
  broken: {
    title: "broken (seeds)",
    kind: "text",
    text: ({ findings }) =>
      seedsByName(findings)
        .map(({ name, seedCount }) => `${name} ${count(seedCount)}`)
        .join(", "),
  },
  unguaranteed: {
    title: "violated, but not guaranteed",
    kind: "text",
    text: ({ findings }) =>
      findings
        .filter(({ isExpected }) => isExpected)
        .map(({ name, seedCount }) => `${name} ${counted(seedCount, "seed")}`)
        .join(", "),
  },
} satisfies Record<string, TableColumn<ResultRow>>;
