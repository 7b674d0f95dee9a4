import { expect, test } from "vitest";
import { compareWith } from "../../../sim/campaign/search/document/baseline.ts";
import { documentSchema } from "../../../sim/campaign/search/document/document-schema.ts";
import { documentText } from "../../../sim/campaign/search/document/document-text.ts";
import {
  type CampaignDocument,
  documentFindings,
  type DocumentRow,
} from "../../../sim/campaign/search/document/document.ts";
import { mergeDocuments } from "../../../sim/campaign/search/document/merge-documents.ts";
import { shardsOf } from "../../../sim/campaign/search/document/shards.ts";
import type { Operation } from "../../../sim/engine/contract/history.ts";
import { emptyTally, type JobTally } from "../../../sim/campaign/search/tally.ts";

function row(policy: string, change: Partial<JobTally> = {}): DocumentRow {
  const tally = { ...emptyTally, seedCount: 1, ...change };
  const names = { scenario: "one", file: "one.yaml", policy };
  return { ...names, replication: 3, tally, isComplete: true, mustHold: [], reachable: [] };
}

/** The report of a shard. */
function part(index: number, rows: readonly DocumentRow[], isComplete = true) {
  const document: CampaignDocument = {
    kind: "cache-sim campaign",
    version: 1,
    campaign: {
      identity: "x",
      seeds: { first: 1, last: 2 },
      isStrict: false,
      shard: { index, count: 2 },
    },
    isComplete,
    stoppedBy: isComplete ? null : "time",
    regressions: { replayed: 0, wrong: [] },
    keptPlans: [],
    rows,
    timings: { workers: 1, elapsedMs: 1, busyMs: rows.map(() => 1) },
  };
  return { file: `${index}.json`, document };
}

const both = [row("a"), row("b")];
const wholeRows = ({ rows }: CampaignDocument): readonly boolean[] =>
  rows.map(({ isComplete }) => isComplete);

test("a merged row is incomplete if a shard is missing or stopped before that row", () => {
  const parts = [part(1, both), part(2, both)];
  expect(wholeRows(mergeDocuments({ parts, missing: [] }))).toEqual([true, true]);
  expect(wholeRows(mergeDocuments({ parts: [part(1, both)], missing: [2] }))).toEqual([false, false]);
  const stopped = [part(1, both), part(2, [row("a")], false)];
  expect(wholeRows(mergeDocuments({ parts: stopped, missing: [] }))).toEqual([true, false]);
  // With more shards than seeds, some have nothing to do.
  const idle = [part(1, both), part(2, [])];
  expect(wholeRows(mergeDocuments({ parts: idle, missing: [] }))).toEqual([true, true]);
});

test("a baseline finding is not reported as vanished while a shard is missing", () => {
  const found = { name: "Error", shape: ["x"], seedCount: 1, seed: 2, example: "x" };
  const baseline = part(1, [row("a", { errors: [found] })]).document;
  const vanished = (missing: readonly number[]) =>
    compareWith(mergeDocuments({ parts: [part(1, both)], missing }), baseline).vanished.length;
  expect([vanished([]), vanished([2])]).toEqual([1, 0]);
});

test("a violation is unexpected even if only a later shard lists its invariant as required", () => {
  const example = { invariant: "./own.ts", key: null, summary: "broken", operations: [], notes: [] };
  const violations = [{ name: "./own.ts", seedCount: 1, seed: 2, example }];
  const parts = [part(1, [row("a")]), part(2, [{ ...row("a", { violations }), mustHold: ["./own.ts"] }])];
  expect(documentFindings(mergeDocuments({ parts, missing: [] }))).toMatchObject([{ isExpected: false }]);
});

test("a report matches the schema even if a user-defined check lists 10,000 operations", () => {
  const own = { id: "c1#1", client: "c1", machine: "n1", kind: "get", key: "k1", value: null, ttlMs: null };
  const times = { callUs: 1, returnUs: Infinity, deadlineUs: 2, result: "indeterminate", error: null };
  const operations = Array.from({ length: 10_000 }, () => ({ ...own, ...times }) as Operation);
  const example = { invariant: "./own.ts", key: null, summary: "all", operations, notes: [] };
  const violations = [{ name: "./own.ts", seedCount: 1, seed: 1, example }];
  const text = documentText(part(1, [row("a", { violations })]).document);
  expect(documentSchema.safeParse(JSON.parse(text)).error).toBeUndefined();
});

test.each([
  [{ commit: "b", invariants: [] }, "3.json: ran commit b, but 2.json ran a"],
  [{ commit: "a", invariants: ["mine.ts"] }, "3.json: ran with --invariant mine.ts, but 2.json with none"],
])("rejects a shard that ran other code or checks: %j", (other, message) => {
  const withCode = (index: number, shardCode: CampaignDocument["shardCode"]) => {
    const { file, document } = part(index, both);
    return { file, document: { ...document, shardCode } };
  };
  const parts = [part(1, both), withCode(2, { commit: "a", invariants: [] })];
  expect(shardsOf(parts).missing).toEqual([]);
  expect(() => shardsOf([...parts, withCode(3, other)])).toThrow(message);
});

test("a shard that ran twice keeps its failure, whichever report comes first", () => {
  const errors = [{ name: "Error", shape: ["x"], seedCount: 1, seed: 2, example: "x" }];
  const reports = [part(1, [row("a")]), part(1, [row("a", { errors })])];
  for (const given of [reports, reports.toReversed()]) expect(shardsOf(given).parts).toEqual([reports[1]]);
});
