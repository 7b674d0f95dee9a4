import type { BaselineComparison } from "../../search/document/baseline.ts";
import type { CampaignDocument } from "../../search/document/document.ts";
import { documentText } from "../../search/document/document-text.ts";
import { githubAnnotations } from "./annotations.ts";
import { indexPage } from "./index-page.ts";
import { listedFindings } from "./listed-findings.ts";
import { junitXml } from "./junit.ts";
import { markdownSummary } from "./markdown.ts";
import type { OutputFormat } from "./output-formats.ts";
import { listedTested } from "./tested.ts";
import { tapText } from "./tap.ts";
import { listedWarnings } from "./check-warnings.ts";
import { lcovText } from "./code-coverage.ts";

export interface OutputOptions {
  /** Where the page of a run is, from where the report is; null where there is none. */
  readonly linkOf: (name: string) => string | null;
}

export function renderOutput(
  format: OutputFormat,
  document: CampaignDocument,
  comparison: BaselineComparison,
  options: OutputOptions,
): string {
  switch (format) {
    case "json": {
      const warnings = listedWarnings(document.rows);
      const tested = listedTested(document.rows);
      return documentText({
        ...document,
        findings: listedFindings(document, comparison),
        ...(warnings.length > 0 && { warnings }),
        ...(tested.length > 0 && { tested }),
      });
    }
    case "junit":
      return junitXml(document, comparison);
    case "markdown":
      return markdownSummary(document, comparison);
    case "github":
      return githubAnnotations(document, comparison);
    case "tap":
      return tapText(document, comparison);
    case "lcov":
      return lcovText(document.rows);
    case "html":
      return indexPage(document, comparison, options);
  }
}
