import { pushTo, sumOf } from "../kernel/collections.ts";
import type { Dialect } from "./formats/dialect.ts";
import type { Data, RecordedHistory, RecordedOperation } from "./formats/recorded-history.ts";
import { judgeObject, type Judging } from "./judge-object.ts";
import type { Model } from "./models/model.ts";
import type { MissMode } from "./register/register-check.ts";
import { remediesFor } from "./remedies.ts";
import type { HistoryFinding } from "./history-finding.ts";

export interface CheckHistoryOptions {
  readonly model: Model;
  readonly dialect: Dialect;
  /** The initial value of each object. Defaults to that of the format, and then to that of the model. */
  readonly initial?: Data | undefined;
  /** The maximum number of search steps per key; see `STEPS_USUAL`. */
  readonly stepsMax?: number | undefined;
  /** The maximum estimated memory of the search of one key, in bytes; see `SEARCH_BYTES_USUAL`. */
  readonly bytesMax?: number | undefined;
  /**
   * How to interpret a read that finds nothing. The default is `strict`; the other modes require unique
   * written values.
   */
  readonly misses?: MissMode | undefined;
  /** Overrides the clock skew that the history declares. */
  readonly clockSkewMs?: number | undefined;
  /** Whether to look, after a violation, for other options under which the key would be linearizable. */
  readonly findsRemedies?: boolean | undefined;
}

/** `unknown` means that the search ran out of budget. It must never be treated as `linearizable`. */
export type HistoryVerdict = "linearizable" | "violation" | "unknown";

export interface HistoryReport {
  readonly verdict: HistoryVerdict;
  readonly operationCount: number;
  /** The number of operations that succeeded. */
  readonly okCount: number;
  readonly keyCount: number;
  /**
   * The number of keys checked by the fast algorithm for registers with unique values: see register-zones.ts.
   */
  readonly zoneKeys: number;
  readonly searchedKeys: number;
  /** The total number of model transitions that the searches tried. */
  readonly steps: number;
  /** The number of responses that carry no information, such as a read of nil in Knossos histories. */
  readonly silentCount: number;
  /** Whether the history has any response that could have revealed a violation. */
  readonly hasAnswers: boolean;
  /** True if a value was written with a time to live. */
  readonly hasTtls?: boolean;
  /** At most one finding per key, with violations first. */
  readonly findings: readonly HistoryFinding[];
}

/**
 * Checks whether a recorded history is linearizable, key by key. A register with unique written values is
 * checked by the zone algorithm in O(n log n). Every other object is checked by a search with a budget.
 *
 * @throws HistoryProblem if the history has an operation or a value that the model does not support
 */
export function checkHistory(history: RecordedHistory, options: CheckHistoryOptions): HistoryReport {
  const judging = judgingOf(history, options);
  const findings: HistoryFinding[] = [];
  let zoneKeys = 0;
  let steps = 0;
  let silentCount = 0;
  let hasAnswers = false;
  const objects = byObject(history.operations);
  for (const [key, operations] of objects) {
    const judgement = judgeObject(operations, judging);
    if (judgement.isByZones) zoneKeys++;
    steps += judgement.steps;
    silentCount += judgement.silentCount;
    hasAnswers ||= judgement.hasAnswers;
    const { finding } = judgement;
    if (finding === null) continue;
    const isHelping = options.findsRemedies === true && finding.verdict === "violation";
    const remedies = isHelping ? remediesFor(operations, judging, judgement.steps) : [];
    findings.push({ ...finding, key, ...(remedies.length > 0 && { remedies }) });
  }
  findings.sort((a, b) => Number(a.verdict === "unknown") - Number(b.verdict === "unknown"));
  return {
    verdict: findings[0]?.verdict ?? "linearizable",
    operationCount: history.operations.length,
    okCount: sumOf(history.operations, ({ result }) => Number(result === "ok")),
    keyCount: objects.size,
    zoneKeys,
    searchedKeys: objects.size - zoneKeys,
    steps,
    silentCount,
    hasAnswers,
    ...(history.operations.some(({ ttlMs }) => ttlMs !== undefined) && { hasTtls: true }),
    findings,
  };
}

export function judgingOf(history: RecordedHistory, options: CheckHistoryOptions): Judging {
  const { model, dialect, initial, stepsMax, bytesMax, misses, clockSkewMs } = options;
  return {
    model,
    dialect,
    initial: initial === undefined ? dialect.initial[model.name] : initial,
    budget: { stepsMax, bytesMax },
    misses,
    clockSkewMs: clockSkewMs ?? history.clockSkewMs ?? 0,
  };
}

export function byObject(
  operations: readonly RecordedOperation[],
): ReadonlyMap<string | null, readonly RecordedOperation[]> {
  const objects = new Map<string | null, RecordedOperation[]>();
  for (const operation of operations) pushTo(objects, operation.key, operation);
  return objects;
}
