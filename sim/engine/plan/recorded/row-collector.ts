import type { ScenarioTrace } from "../scenario/scenario-trace.ts";
import { shown } from "../load/load-problem.ts";
import { didYouMean, oneOf } from "../../text/suggest.ts";
import { WORKLOAD_KINDS, type WorkloadKind } from "../workload-kinds.ts";
import type { CsvRecord } from "./csv.ts";
import { type TraceColumn, type CsvDialect, plainName } from "./dialect.ts";
import type { ReadTime } from "./read-time.ts";
import { type RecordedTrace, RecordingError } from "./recording.ts";

export interface ReadRecording {
  readonly recording: RecordedTrace;
  /** One line about rows that could not be used. Null if there are none. */
  readonly remark: string | null;
}

const KEY_LENGTH_MAX = 1024;
const PROBLEMS_SHOWN = 3;
/** If more than this fraction of the rows is unusable, the wrong columns are probably selected. */
const SKIPPED_SHARE_MAX = 0.1;

/** Matches a long number that a spreadsheet has rounded, such as `1.7000E+09`. */
const ROUNDED = /^\d(?:[.,]\d{1,5})?E\+\d\d$/;

/** Matches the error markers that spreadsheets show in place of a value. */
const SHEET_ERROR = /^#(?:N\/A|NAME\?|REF!|VALUE!|DIV\/0!|NUM!|NULL!|#+)$/;

const NAMES_USUAL: Readonly<Record<string, WorkloadKind>> = {
  get: "get",
  read: "get",
  set: "set",
  write: "set",
  put: "set",
  add: "set",
  replace: "set",
  delete: "delete",
  remove: "delete",
  cas: "compareAndSet",
  touch: "touch",
};

export class RowCollector {
  private readonly file: string;
  private readonly spec: ScenarioTrace;
  private readonly places: CsvDialect["places"];
  private readonly readTime: ReadTime;
  private readonly kinds: ReadonlyMap<string, WorkloadKind>;
  private readonly keyPlaces = new Map<string, number>();
  private readonly keyOf: number[] = [];
  private readonly kindOf: number[] = [];
  private readonly times: number[] = [];
  /**
   * Messages for the first few unusable rows only, because building a good message is slower than detecting
   * the problem.
   */
  private readonly problems: string[] = [];
  private readCount = 0;

  constructor(file: string, spec: ScenarioTrace, places: CsvDialect["places"], readTime: ReadTime) {
    this.file = file;
    this.spec = spec;
    this.places = places;
    this.readTime = readTime;
    this.kinds = new Map(
      Object.entries(spec.operations ?? NAMES_USUAL).map(([name, kind]) => [plainName(name), kind]),
    );
  }

  /**
   * @returns true if more rows would change nothing, because there are enough of them or too many are
   * unusable
   * @throws RecordingError if a spreadsheet has rounded its numbers
   */
  take(record: CsvRecord): boolean {
    const { file, spec, keyOf, problems } = this;
    const { line, problem } = record;
    this.readCount++;
    const wrong = problem === null ? this.add(record) : () => problem;
    if (wrong !== null && problems.length < PROBLEMS_SHOWN) problems.push(`${file}:${line}: ${wrong()}`);
    const skippedCount = this.readCount - keyOf.length;
    // Give up if too many rows are unusable even if all remaining ones are usable.
    return keyOf.length >= spec.rows || skippedCount > (spec.rows + skippedCount) * SKIPPED_SHARE_MAX;
  }

  /** @throws RecordingError if there are no rows, or too many are unusable */
  end(): ReadRecording {
    const { file, readCount, keyPlaces, keyOf, kindOf, times, problems } = this;
    const { columns } = this.spec;
    const skippedCount = readCount - keyOf.length;
    if (skippedCount > readCount * SKIPPED_SHARE_MAX) {
      throw new RecordingError(
        [
          `${file}: ${skippedCount} of the first ${readCount} rows are unusable, so the wrong columns are probably selected:`,
          ...problems,
        ].join("\n"),
      );
    }
    if (readCount === 0) throw new RecordingError(`${file}: no rows`);
    const remarks = [
      ...(skippedCount === 0
        ? []
        : [`${skippedCount} of ${readCount} rows skipped, such as ${problems.join("; ")}`]),
      ...(times.length > 1 && times[0] === times.at(-1)
        ? [
            `all times are ${times[0]}, so that clients act all at once: take out columns.time, or read more rows`,
          ]
        : []),
    ];
    return {
      recording: {
        count: keyOf.length,
        keys: [...keyPlaces.keys()],
        keyOf: Uint32Array.from(keyOf),
        kindOf: columns.operation === undefined ? null : Uint8Array.from(kindOf),
        times: columns.time === undefined ? null : Float64Array.from(times),
      },
      remark: remarks.length === 0 ? null : `${file}: ${remarks.join("; ")}`,
    };
  }

  /** Adds a row, or returns a function that says why it cannot be used. */
  private add({ line, fields }: CsvRecord): (() => string) | null {
    const { file, places, kinds, keyPlaces, keyOf, kindOf, times } = this;
    const { columns } = this.spec;
    const fieldAt = (column: TraceColumn): string | undefined => fields[places[column]]?.trim();
    const missing = (["key", "operation", "time"] as const).find(
      (column) => columns[column] !== undefined && fieldAt(column) === undefined,
    );
    if (missing !== undefined) return () => `${fields.length} fields, and no ${missing} among them`;
    const key = fieldAt("key") ?? "";
    if (key === "" || key.length > KEY_LENGTH_MAX) {
      return () => `expected a key of 1 to ${KEY_LENGTH_MAX} characters, got ${key.length}`;
    }
    if (SHEET_ERROR.test(key)) return () => `a spreadsheet has put ${key} in place of the key`;
    const operation = fieldAt("operation");
    const kind = kinds.get(plainName(operation ?? ""));
    if (operation !== undefined && kind === undefined) {
      const names = [...kinds.keys()];
      return () =>
        `expected ${oneOf("operations", names)}, got ${shown(operation)}${didYouMean(operation, names)}`;
    }
    const timeText = fieldAt("time");
    if (timeText !== undefined) {
      if (SHEET_ERROR.test(timeText)) {
        return () =>
          `a spreadsheet has put ${timeText} in place of the time: widen its column, and save it again`;
      }
      const time = this.readTime(timeText);
      if (Number.isNaN(time)) return () => `expected a time, got ${shown(timeText)}`;
      const before = times.at(-1) ?? -Infinity;
      if (time < before) return () => `the time goes backwards from ${before} to ${time}`;
      if (time === before && ROUNDED.test(timeText)) throw roundedError(file, line, timeText);
      times.push(time);
    }
    if (ROUNDED.test(key)) throw roundedError(file, line, key);
    const place = keyPlaces.get(key) ?? keyPlaces.size;
    keyPlaces.set(key, place);
    keyOf.push(place);
    if (kind !== undefined) kindOf.push(WORKLOAD_KINDS.indexOf(kind));
    return null;
  }
}

function roundedError(file: string, line: number, text: string): RecordingError {
  return new RecordingError(
    `${file}:${line}: ${shown(text)} is a number that a spreadsheet has rounded, so that different values became equal: ` +
      "use the file as it was recorded, or show all digits of the column and save it again",
  );
}
