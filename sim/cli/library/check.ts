import { named, optionsGiven } from "../../engine/plan/given.ts";
import {
  checkBytes as checkBytesOf,
  type CheckBytesOptions,
  type CheckedHistory,
} from "../../engine/check/check-bytes.ts";
import {
  checkHistory as checkHistoryOf,
  type CheckHistoryOptions,
  type HistoryReport,
} from "../../engine/check/check-history.ts";
import { checkRecording as checkRecordingOf } from "../../engine/check/check-recording.ts";
import type { CheckedRecording } from "../../engine/check/checked-recording.ts";
import { type HistoryFormat, historyFormats } from "../../engine/check/formats/history-format.ts";
import type { Dialect } from "../../engine/check/formats/dialect.ts";
import type { RecordedHistory } from "../../engine/check/formats/recorded-history.ts";
import { type Figure, estimate as estimateOf, type Measure } from "../../engine/check/measures/measure.ts";
import { measures } from "../../engine/check/measures/index.ts";
import { models } from "../../engine/check/models/index.ts";
import { createModelGuess } from "../../engine/check/models/model-guess.ts";
import type { Model } from "../../engine/check/models/model.ts";
import { expectationNamed, whyNoExpectation } from "../../engine/check/expectation.ts";
import { type Loaded, shown } from "../../engine/plan/load/load-problem.ts";

/** Options for `checkBytes`. Models and formats may also be given by name. */
export interface CheckBytesChoice extends Omit<CheckBytesOptions, "model" | "format"> {
  readonly model?: Model | string | undefined;
  readonly format?: HistoryFormat | string | undefined;
}

export interface CheckHistoryChoice extends Omit<CheckHistoryOptions, "model" | "dialect"> {
  /** The model, or its name. Default: the first model that supports all operations in the history. */
  readonly model?: Model | string | undefined;
  /** The history's dialect. Default: that of the histories that cache-sim writes. */
  readonly dialect?: Partial<Dialect> | undefined;
}

const HISTORY_OPTIONS: Readonly<Record<keyof CheckHistoryChoice, true>> = {
  model: true,
  dialect: true,
  initial: true,
  stepsMax: true,
  bytesMax: true,
  misses: true,
  clockSkewMs: true,
  findsRemedies: true,
};

const BYTES_OPTIONS: Readonly<Record<keyof CheckBytesChoice, true>> = {
  ...HISTORY_OPTIONS,
  format: true,
  order: true,
  keys: true,
  isDrawn: true,
};

/**
 * Reads a history from text or bytes, and checks it. Omitted options are inferred from the history.
 *
 * @param file the file name to use in messages
 */
export async function checkBytes(
  bytes: string | Uint8Array | AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  file = "history",
  options?: CheckBytesChoice,
): Promise<Loaded<CheckedHistory>> {
  return checkBytesOf(piecesOf(bytes), file, chosen(optionsGiven("checkBytes", options, BYTES_OPTIONS)));
}

function chosen({ model, format, ...others }: CheckBytesChoice): CheckBytesOptions {
  return {
    ...others,
    model: model === undefined ? undefined : modelNamed(model),
    format: format === undefined ? undefined : named("formats", format, historyFormats, "stream"),
  };
}

export interface CheckRecordingChoice extends CheckBytesChoice {
  /**
   * The isolation level that transactions must satisfy, by any of its common names. Use `eventual` for a set,
   * counter or queue, and `totals` for a bank. Default: strict serializability, or the workload's own
   * guarantee.
   */
  readonly expect?: string | undefined;
  /** Whether the transfers of a bank may overdraw an account. */
  readonly allowsOverdraft?: boolean | undefined;
}

/**
 * Like `checkBytes`, but also accepts histories of transactions, which are checked against the expected
 * isolation level.
 *
 * @param file the file name to use in messages
 */
export async function checkRecording(
  bytes: string | Uint8Array | AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  file = "history",
  options?: CheckRecordingChoice,
): Promise<Loaded<CheckedRecording>> {
  const known = { ...BYTES_OPTIONS, expect: true, allowsOverdraft: true } as const;
  const { expect, allowsOverdraft, ...others } = optionsGiven("checkRecording", options, known);
  const level = expect === undefined ? undefined : expectationNamed(expect);
  if (expect !== undefined && level === undefined)
    throw new RangeError(`expect: ${whyNoExpectation(expect)}`);
  return checkRecordingOf(piecesOf(bytes), file, {
    ...chosen(others),
    expect: level,
    allowsOverdraft,
  });
}

/**
 * Checks whether a recorded history is linearizable, key by key.
 *
 * @throws HistoryProblem if the history contains something that the model does not support
 */
export function checkHistory(history: RecordedHistory, options?: CheckHistoryChoice): HistoryReport {
  const { model, dialect, ...others } = optionsGiven("checkHistory", options, HISTORY_OPTIONS);
  if (!Array.isArray(history?.operations)) {
    throw new RangeError(
      `expected a history, as recordedRun(outcome.record) gives it, got ${shown(history)}`,
    );
  }
  const [usual] = historyFormats;
  return checkHistoryOf(history, {
    ...others,
    model: model === undefined ? guessedModel(history) : modelNamed(model),
    dialect: { ...(usual as HistoryFormat).dialect, ...dialect },
  });
}

/** Computes a measure over several runs. Returns null if no run has a value. */
export function estimate(measure: Measure | string, figures: readonly Figure[]): number | null {
  const found = named("measures", measure, measures, "figure");
  if (Array.isArray(figures)) return estimateOf(found, figures);
  throw new RangeError(`estimate: expected a list of measure.figure(outcome), got ${shown(figures)}`);
}

function modelNamed(model: Model | string): Model {
  return named("models", model, models, "prepare");
}

function guessedModel({ operations }: RecordedHistory): Model {
  const guess = createModelGuess();
  for (const operation of operations) guess.note(operation);
  return guess.choose();
}

function piecesOf(
  bytes: string | Uint8Array | AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncIterable<Uint8Array> | Iterable<Uint8Array> {
  if (typeof bytes === "string") return [Buffer.from(bytes)];
  if (bytes instanceof Uint8Array) return [bytes];
  const isStream = typeof bytes === "object" && bytes !== null;
  if (isStream && (Symbol.iterator in bytes || Symbol.asyncIterator in bytes)) return bytes;
  throw new RangeError(`expected the text or the bytes of a history, got ${shown(bytes)}`);
}
