import type { Loaded } from "../plan/load/load-problem.ts";
import { sumOf } from "../kernel/collections.ts";
import { type CheckBytesOptions, type CheckedHistory, givenModel, toChecked } from "./check-bytes.ts";
import { checkHistory, type HistoryReport } from "./check-history.ts";
import type { HistoryFinding } from "./history-finding.ts";
import { splitByKey, readPart, type Spill } from "./deal-out.ts";
import { toProblems } from "./formats/history-problem.ts";
import { placeByTime } from "./formats/place-by-time.ts";
import type { OpenedHistory } from "./formats/read-history.ts";
import type { RecordedOperation } from "./formats/recorded-history.ts";
import { createRemarks } from "./formats/remarks.ts";
import { inOrderOfTimes, settle } from "./readings.ts";

export type { Spill };

/**
 * Checks a history that is too large for memory, by splitting it by key into parts and checking one part at a
 * time.
 */
export async function checkLargeOpened(
  { chosen, text }: OpenedHistory,
  file: string,
  options: CheckBytesOptions,
  spill: Spill,
): Promise<Loaded<CheckedHistory>> {
  const remarks = createRemarks();
  try {
    const dealt = await splitByKey(chosen, text, spill, options, remarks);
    const model = dealt.guess.choose(givenModel(chosen, options));
    const dialect = { ...chosen.dialect, ...options.dialect };
    const clockSkewMs = options.clockSkewMs ?? dealt.clockSkewMs;
    const judging = { ...options, model, dialect, clockSkewMs };

    const isTimed = chosen.isTimed === true || options.order === "times";
    const reports: PartReport[] = [];
    const timedReports: PartReport[] = [];
    for (let part = 0; part < spill.partCount; part++) {
      const read = await readPart(spill, part, dealt.keys === "pairs");
      if (read.length === 0) continue;
      const operations = isTimed ? placeByTime(read) : read.sort((a, b) => a.callAt - b.callAt);
      const firstOf = firstCalls(operations);
      reports.push({ report: checkHistory({ operations }, { findsRemedies: true, ...judging }), firstOf });
      if (remarks.disorder === null) continue;
      timedReports.push({ report: checkHistory({ operations: placeByTime(operations) }, judging), firstOf });
    }
    const inTimes = () => ({ model, report: merged(timedReports) });
    const settled = settle(
      () => ({ model, report: merged(reports) }),
      remarks.disorder === null ? [] : [inOrderOfTimes(remarks.disorder, dealt.hasTimes, inTimes)],
    );
    const isGuessed = options.format === undefined;
    return { ok: true, value: toChecked(settled, dealt, chosen, isGuessed, remarks, options) };
  } catch (error) {
    return toProblems(file, error);
  }
}

interface PartReport {
  readonly report: HistoryReport;
  readonly firstOf: ReadonlyMap<string | null, RecordedOperation>;
}

function firstCalls(operations: readonly RecordedOperation[]): Map<string | null, RecordedOperation> {
  const first = new Map<string | null, RecordedOperation>();
  for (const operation of operations) if (!first.has(operation.key)) first.set(operation.key, operation);
  return first;
}

/**
 * Merges the reports for all parts of a split history. As for an unsplit history, violations come before
 * undecided findings, and keys are in the order of their first operation.
 */
function merged(parts: readonly PartReport[]): HistoryReport {
  const sum = (of: (report: HistoryReport) => number): number => sumOf(parts, ({ report }) => of(report));
  const found = parts.flatMap(({ report, firstOf }) =>
    report.findings.map((finding) => ({ finding, first: firstOf.get(finding.key) })),
  );
  const isUnknown = ({ verdict }: HistoryFinding): number => Number(verdict === "unknown");
  found.sort(
    (a, b) =>
      isUnknown(a.finding) - isUnknown(b.finding) ||
      (a.first?.callUs ?? 0) - (b.first?.callUs ?? 0) ||
      (a.first?.line ?? 0) - (b.first?.line ?? 0),
  );
  const findings = found.map(({ finding }) => finding);
  return {
    verdict: findings[0]?.verdict ?? "linearizable",
    operationCount: sum(({ operationCount }) => operationCount),
    okCount: sum(({ okCount }) => okCount),
    keyCount: sum(({ keyCount }) => keyCount),
    zoneKeys: sum(({ zoneKeys }) => zoneKeys),
    searchedKeys: sum(({ searchedKeys }) => searchedKeys),
    steps: sum(({ steps }) => steps),
    silentCount: sum(({ silentCount }) => silentCount),
    hasAnswers: parts.some(({ report }) => report.hasAnswers),
    ...(parts.some(({ report }) => report.hasTtls) && { hasTtls: true }),
    findings,
  };
}
