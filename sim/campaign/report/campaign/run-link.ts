import type { Finding } from "../../search/findings.ts";
import { pageFileName } from "../../search/plan-files.ts";

export interface PageLinks {
  /** Where the page of a run is, from where this one is; null where there is none. */
  readonly linkOf: (name: string) => string | null;
}

/** The page of a finding's shrunk plan, or else that of its run. It opens on the finding. */
export function runLink(finding: Finding, { linkOf }: PageLinks): string | null {
  // The folder of reports may have moved, or come from another system.
  const own = finding.diagnosis?.page?.split(/[\\/]/).slice(-2).join("/");
  const address = (own === undefined ? null : linkOf(own)) ?? linkOf(pageFileName(finding));
  if (address === null || finding.violation === null) return address;
  // A run may break one invariant in several ways.
  const { name: invariant, summary, violation } = finding;
  const fields = { invariant, ...(violation.isLater === true && { summary }) };
  return `${address}#${new URLSearchParams(fields).toString()}`;
}
