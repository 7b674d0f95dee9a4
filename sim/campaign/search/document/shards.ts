/**
 * Works out which shards of a campaign the given reports cover, allowing for any order and for duplicates.
 */
import { isDeepStrictEqual } from "node:util";
import { type CampaignDocument, documentFindings } from "./document.ts";
import { differenceOf } from "./identity.ts";
import { DocumentError } from "./load-document.ts";

export interface NamedDocument {
  readonly file: string;
  readonly document: CampaignDocument;
}

export interface Shards {
  /** One report per shard, in shard order. Shards without a report are left out. */
  readonly parts: readonly NamedDocument[];
  readonly missing: readonly number[];
  readonly repeats: readonly RepeatedShard[];
}

/** A shard that ran more than once, for example because its job was started again on another machine. */
export interface RepeatedShard {
  readonly index: number;
  readonly used: NamedDocument;
  readonly unused: NamedDocument;
  /** True if both reports are complete and differ: the code has changed, or runs are not deterministic. */
  readonly isContradiction: boolean;
}

/** @throws DocumentError unless the parts are shards of one campaign, or one whole report */
export function shardsOf(given: readonly NamedDocument[]): Shards {
  const [first] = given;
  if (first === undefined) throw new DocumentError("nothing to merge: name the reports of all shards");
  if (given.length === 1 && first.document.campaign.shard === null)
    return { parts: given, missing: [], repeats: [] };
  const found = new Map<number, NamedDocument>();
  const repeats: RepeatedShard[] = [];
  for (const part of given) {
    const index = indexOf(part, first, given.length);
    const other = found.get(index);
    const isBetter =
      other === undefined ||
      (seedCountOf(part) - seedCountOf(other) || failureCountOf(part) - failureCountOf(other)) > 0;
    if (isBetter) found.set(index, part);
    if (other === undefined) continue;
    const isContradiction =
      part.document.isComplete &&
      other.document.isComplete &&
      !isDeepStrictEqual(part.document.rows, other.document.rows);
    const [used, unused] = isBetter ? [part, other] : [other, part];
    repeats.push({ index, used, unused, isContradiction });
  }
  checkSameCode(given);
  const count = first.document.campaign.shard?.count ?? 0;
  return {
    parts: [...found].sort(([a], [b]) => a - b).map(([, part]) => part),
    missing: Array.from({ length: count }, (_, at) => at + 1).filter((index) => !found.has(index)),
    repeats,
  };
}

/** A seed that passed on other code, or under fewer checks, says nothing about this campaign. */
function checkSameCode(given: readonly NamedDocument[]): void {
  const known = given.flatMap(({ file, document: { shardCode } }) =>
    shardCode ? { file, commit: shardCode.commit, checks: shardCode.invariants.join(", ") || "none" } : [],
  );
  const first = known.find(({ commit }) => commit !== undefined) ?? known[0];
  if (first === undefined) return;
  for (const { file, commit, checks } of known) {
    if (commit !== undefined && commit !== first.commit)
      throw new DocumentError(
        `${file}: ran commit ${commit}, but ${first.file} ran ${first.commit}; run all shards on one commit`,
      );
    if (checks !== first.checks)
      throw new DocumentError(
        `${file}: ran with --invariant ${checks}, but ${first.file} with ${first.checks}; give all shards the same flags`,
      );
  }
}

function failureCountOf({ document }: NamedDocument): number {
  return documentFindings(document).length + document.keptPlans.length;
}

function seedCountOf({ document }: NamedDocument): number {
  return document.rows.reduce((total, { tally }) => total + tally.seedCount, 0);
}

function indexOf({ file, document }: NamedDocument, first: NamedDocument, fileCount: number): number {
  const { campaign } = document;
  const expected = first.document.campaign;
  if (campaign.identity !== expected.identity) {
    const difference = differenceOf(expected, campaign);
    throw new DocumentError(`${file}: belongs to a different campaign than ${first.file}: ${difference}`);
  }
  const whole = campaign.shard === null ? file : first.file;
  if (campaign.shard === null || expected.shard === null) {
    throw new DocumentError(`${whole}: not a shard; \`cache-sim run --shard 1/${fileCount}\` makes them`);
  }
  if (campaign.shard.count !== expected.shard.count) {
    throw new DocumentError(
      `${file}: one of ${campaign.shard.count} shards, and ${first.file} of ${expected.shard.count}`,
    );
  }
  return campaign.shard.index;
}
