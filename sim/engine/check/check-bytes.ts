import type { Loaded } from "../plan/load/load-problem.ts";
import { checkHistory, type CheckHistoryOptions, type HistoryReport, judgingOf } from "./check-history.ts";
import { type Drawing, drawObjects } from "./drawing.ts";
import type { HistoryFormat } from "./formats/history-format.ts";
import type { Dialect } from "./formats/dialect.ts";
import { toProblems } from "./formats/history-problem.ts";
import { keyedOperation } from "./formats/keyed-values.ts";
import { placeByTime } from "./formats/place-by-time.ts";
import {
  openHistory,
  type ReadHistory,
  readOpened,
  type ReadHistoryOptions,
} from "./formats/read-history.ts";
import type { RecordedOperation } from "./formats/recorded-history.ts";
import type { Remarks } from "./formats/remarks.ts";
import { textChunks } from "./formats/text-chunks.ts";
import { modelByName } from "./models/index.ts";
import { createModelGuess, type GivenModel } from "./models/model-guess.ts";
import {
  type Alternative,
  inOrderOfTimes,
  type Judged,
  type Reading,
  settle,
  type Settled,
  withKeysInPairs,
} from "./readings.ts";

/**
 * Options for reading and checking a history. An omitted option is guessed, or takes the default of the
 * format.
 */
export interface CheckBytesOptions
  extends Omit<CheckHistoryOptions, "dialect" | "model">, ReadHistoryOptions {
  readonly dialect?: Partial<Omit<Dialect, "initial">> | undefined;
  /** Whether to compute the drawings for an HTML report, which requires a search for a linearization. */
  readonly isDrawn?: boolean | undefined;
}

export interface CheckedHistory {
  readonly report: HistoryReport;
  readonly format: string;
  readonly isFormatGuessed: boolean;
  readonly model: string;
  readonly isModelGuessed: boolean;
  readonly reading: Reading;
  /** Notes for the user about how the history was interpreted, one sentence each. */
  readonly notes: readonly string[];
  readonly drawings?: readonly Drawing[];
}

/**
 * Reads a history from the bytes of a file and checks it. An ambiguous history is checked under both
 * interpretations, and rejected if their verdicts differ.
 *
 * @param file the file name to use in error messages
 */
export async function checkBytes(
  bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  file: string,
  options: CheckBytesOptions,
): Promise<Loaded<CheckedHistory>> {
  try {
    const read = await readOpened(await openHistory(textChunks(bytes), options.format), file, options);
    return read.ok ? { ok: true, value: checkRead(read.value, options) } : read;
  } catch (error) {
    return toProblems(file, error);
  }
}

/**
 * Checks a history that has already been parsed.
 *
 * @throws HistoryProblem
 */
export function checkRead(
  { history, format, isGuessed, keysIn, remarks }: ReadHistory,
  options: CheckBytesOptions,
): CheckedHistory {
  const judge = (operations: readonly RecordedOperation[], findsRemedies = false): Judged => {
    const guess = createModelGuess();
    for (const operation of operations) guess.note(operation);
    const model = guess.choose(givenModel(format, options));
    const dialect = { ...format.dialect, ...options.dialect };
    const report = checkHistory({ ...history, operations }, { findsRemedies, ...options, model, dialect });
    return { model, report };
  };
  const { operations } = history;
  const { disorder } = remarks;
  const alternatives: Alternative[] = [];
  if (keysIn === "either" || keysIn === "hardly") {
    alternatives.push({
      ...withKeysInPairs(operations[0]?.line ?? 1, () => judge(operations.map(keyedOperation))),
      isUnlikely: keysIn === "hardly",
    });
  }
  if (disorder !== null) {
    const hasTimes = operations.every(({ callUs }) => callUs !== undefined);
    alternatives.push(inOrderOfTimes(disorder, hasTimes, () => judge(placeByTime(operations))));
  }
  const settled = settle(() => judge(operations, true), alternatives);
  const hasKeys = operations.some(({ key }) => key !== null);
  const facts = {
    clientCount: new Set(operations.map(({ process }) => process)).size,
    keys: keysIn === "pairs" ? "pairs" : hasKeys ? "fields" : "none",
  } as const;
  const checked = toChecked(settled, facts, format, isGuessed, remarks, options);
  if (options.isDrawn !== true) return checked;
  const { reading } = settled;
  const keyed = reading.keys === "pairs" ? operations.map(keyedOperation) : operations;
  const placed = reading.order === "times" ? placeByTime(keyed) : keyed;
  const dialect = { ...format.dialect, ...options.dialect };
  const judging = judgingOf(history, { ...options, model: settled.model, dialect });
  return { ...checked, drawings: drawObjects(placed, checked.report, judging) };
}

export const NOTHING_READ = "nothing was read, so the check could not detect a wrong value.";
export const NOTHING_SUCCEEDED = "no operation succeeded, so nothing was checked";

export function toChecked(
  { report, model, notes, reading }: Settled,
  { clientCount, keys }: Pick<Reading, "clientCount" | "keys">,
  format: HistoryFormat,
  isFormatGuessed: boolean,
  remarks: Remarks,
  options: CheckBytesOptions,
): CheckedHistory {
  const { nemesisEventCount, ignoredFields } = remarks;
  const automaton = model.start(options.initial);
  const isEmpty = report.verdict === "linearizable" && !report.hasAnswers;
  return {
    report,
    format: format.name,
    isFormatGuessed,
    model: model.name,
    isModelGuessed: options.model === undefined,
    reading: {
      clientCount,
      keys,
      order: format.isTimed === true ? "times" : (options.order ?? "lines"),
      initial: automaton.describe(automaton.initial),
      nemesisEventCount,
      ...reading,
    },
    notes: [
      ...notes,
      ...ignoredFieldNotes([...ignoredFields]),
      ...(isEmpty ? [NOTHING_READ] : []),
      ...(report.verdict === "linearizable" ? leniencyNotes(report, options) : []),
    ],
  };
}

/** Notes that qualify a `linearizable` verdict when values may be evicted or may expire. */
function leniencyNotes({ hasTtls }: HistoryReport, { misses = "strict" }: CheckBytesOptions): string[] {
  return [
    ...(misses === "strict" ? [] : [`linearizable except for misses, which count as ${misses}.`]),
    ...(hasTtls === true
      ? ["a miss is allowed for a value with a TTL; whether values expire is not checked."]
      : []),
  ];
}

const NAMES_SHOWN_MAX = 8;

export function ignoredFieldNotes(names: readonly string[]): string[] {
  if (names.length === 0) return [];
  const more = names.length > NAMES_SHOWN_MAX ? ", ..." : "";
  return [
    `ignored fields: ${names.slice(0, NAMES_SHOWN_MAX).join(", ")}${more}. Put the object of an event in the field ` +
      '"key", and its timestamp in "time".',
  ];
}

export function givenModel(format: HistoryFormat, { model, initial }: CheckBytesOptions): GivenModel {
  return { model: model ?? (format.model === undefined ? undefined : modelByName(format.model)), initial };
}
