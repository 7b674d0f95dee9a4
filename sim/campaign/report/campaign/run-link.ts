import type { Finding } from "../../search/findings.ts";
import { pageFileName } from "../../search/plan-files.ts";

export interface PageLinks {
  /** Returns the link from this page to a run's HTML page, or null if that page does not exist. */
  readonly linkOf: (name: string) => string | null;
}

/**
 * The link to the HTML page of a finding's shrunk plan, or else of its original run. The page opens at the
 * violation.
 */
export function runLink(finding: Finding, { linkOf }: PageLinks): string | null {
  // Keep only the end of the path, because the reports folder may have moved or come from another
  // operating system.
  const path = finding.diagnosis?.page?.split(/[\\/]/);
  const own = path && (linkOf(path.slice(-2).join("/")) ?? linkOf(path.slice(-1).join("/")));
  const address = own ?? linkOf(pageFileName(finding));
  if (address === null || finding.violation === null) return address;
  // The link names the violated invariant. A run may violate it several times, so for any violation but the
  // first, the link also includes the violation's summary.
  const { name: invariant, summary, violation } = finding;
  const fields = { invariant, ...(violation.isLater === true && { summary }) };
  return `${address}#${new URLSearchParams(fields).toString()}`;
}
