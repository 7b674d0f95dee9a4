import { subjectIdentity } from "../../../engine/contract/subject-names.ts";
import type { CampaignDocument, DocumentRow } from "./document.ts";

/** A row of a report, and that of an earlier one with the same scenario, policy and replication. */
export type RowPair = readonly [now: DocumentRow, before: DocumentRow];

/** The rows that both reports have, by policy. */
export function pairRows(
  document: Pick<CampaignDocument, "rows">,
  baseline: Pick<CampaignDocument, "rows">,
): ReadonlyMap<string, readonly RowPair[]> {
  const before = new Map(baseline.rows.map((row) => [rowName(row), row]));
  const policies = new Map<string, RowPair[]>();
  for (const now of document.rows) {
    const earlier = before.get(rowName(now));
    if (earlier === undefined) continue;
    const pairs = policies.get(now.policy) ?? [];
    pairs.push([now, earlier]);
    policies.set(now.policy, pairs);
  }
  return policies;
}

function rowName({ scenario, policy, replication }: DocumentRow): string {
  return JSON.stringify([scenario, subjectIdentity(policy), replication]);
}
