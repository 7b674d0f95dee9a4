import type { Loaded } from "../plan/load/load-problem.ts";
import { type CheckBytesOptions, type CheckedHistory, checkOpened } from "./check-bytes.ts";
import { checkSeveral } from "./check-several.ts";
import type { HistoryReport, HistoryVerdict } from "./check-history.ts";
import { findKind } from "./find-kind.ts";
import { toProblems } from "./formats/history-problem.ts";
import { openHistory } from "./formats/read-history.ts";
import { HISTORY_BYTES_MAX, textChunks } from "./formats/text-chunks.ts";
import { checkLargeOpened, type Spill } from "./large-history.ts";
import { models } from "./models/index.ts";
import type { IsolationLevel } from "./transactions/isolation-levels.ts";
import type { TransactionReport } from "./transactions/transaction-report.ts";

export interface CheckRecordingOptions extends CheckBytesOptions {
  /** The isolation level that transactions must keep; strict serializability without it. */
  readonly expect?: IsolationLevel | undefined;
}

/** `valid`: several objects together are right, as transactions that keep the level that is expected of them. */
export type RecordedVerdict = HistoryVerdict | "valid";

export interface RecordedReport extends Omit<HistoryReport, "verdict"> {
  readonly verdict: RecordedVerdict;
}

/** A history of single objects, or one of transactions. */
export interface CheckedRecording extends Omit<CheckedHistory, "report"> {
  readonly report: RecordedReport;
  /** What is known of the isolation of transactions, where the history has them. */
  readonly transactions?: TransactionReport;
}

const OBJECTS_NOTE =
  "each operation is about one object, so that linearizability decides: --expect is for transactions.";

/**
 * Reads a history from the bytes of a file and judges it by what its operations do.
 *
 * @param file its name, for the problems
 * @param spill where parts of a history wait that is too large to be held; null for one that is not
 */
export async function checkRecording(
  bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  file: string,
  options: CheckRecordingOptions,
  spill: Spill | null = null,
): Promise<Loaded<CheckedRecording>> {
  try {
    const chunks = textChunks(bytes, spill === null ? HISTORY_BYTES_MAX : Number.POSITIVE_INFINITY);
    const begun = await openHistory(chunks, options.format);
    // Whoever brings a model of their own knows what the operations do.
    const isOwn = options.model !== undefined && !models.includes(options.model);
    const { kind, opened } = isOwn
      ? ({ kind: "objects", opened: begun } as const)
      : await findKind(begun, options.expect !== undefined, spill === null);
    const isNamed = options.model !== undefined && kind !== "transactions";
    if (kind !== "objects" && !isNamed) {
      return { ok: true, value: await checkSeveral(kind, opened, options) };
    }
    const checked = await (spill === null
      ? checkOpened(opened, file, options)
      : checkLargeOpened(opened, file, options, spill));
    if (!checked.ok || options.expect === undefined) return checked;
    return { ok: true, value: { ...checked.value, notes: [...checked.value.notes, OBJECTS_NOTE] } };
  } catch (error) {
    return toProblems(file, error);
  }
}
