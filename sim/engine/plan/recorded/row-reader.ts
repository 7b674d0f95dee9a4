import type { ScenarioTrace } from "../scenario/scenario-trace.ts";
import { createCsvReader, type CsvReader, type CsvRecord } from "./csv.ts";
import { type CsvDialect, dialectOf, isBlank, withoutSeparatorLine } from "./dialect.ts";
import { timeReader } from "./read-time.ts";
import { type ReadRecording, RowCollector } from "./row-collector.ts";

export interface RowReader {
  /**
   * @returns true if more text would change nothing
   * @throws RecordingError if the trace cannot be used
   */
  push(text: string): boolean;
  /** @throws RecordingError if the trace cannot be used */
  end(): ReadRecording;
}

/** How much text to read before detecting the format of the file. */
const BEGINNING_LENGTH = 65_536;

/** @param file the file name for error messages */
export function createRowReader(file: string, spec: ScenarioTrace): RowReader {
  let beginning: string | null = "";
  let csv: CsvReader;
  let dialect: CsvDialect;
  let collector: RowCollector | null = null;
  let isDone = false;
  /**
   * Records buffered until the time format is known. Detecting it needs all of them, because the dates of a
   * single day may not show which number is the month.
   */
  const waiting: CsvRecord[] = [];

  /** @param lines whole lines from the beginning of the file */
  function begin(text: string, lines: string): CsvRecord[] {
    dialect = dialectOf(file, lines, spec);
    csv = createCsvReader(dialect.delimiter);
    beginning = null;
    return csv.push(withoutSeparatorLine(text));
  }

  function take(records: readonly CsvRecord[], isLast: boolean): boolean {
    let rows = records.filter((record) => record.line > dialect.headerLine && !isBlank(record));
    if (collector === null) {
      for (const row of rows) waiting.push(row);
      if (!isLast && waiting.length < spec.rows) return false;
      const { places } = dialect;
      collector = new RowCollector(file, spec, places, timeReader(file, waiting, places.time, spec));
      rows = waiting.splice(0);
    }
    const into = collector;
    isDone = rows.some((row) => into.take(row));
    return isDone;
  }

  return {
    push(text) {
      if (beginning === null) return take(csv.push(text), false);
      beginning += text;
      if (beginning.length < BEGINNING_LENGTH) return false;
      return take(begin(beginning, beginning.slice(0, beginning.lastIndexOf("\n") + 1)), false);
    },
    end() {
      const records = beginning === null ? [] : begin(beginning, beginning);
      if (!isDone) take([...records, ...csv.end()], true);
      return (collector as RowCollector).end();
    },
  };
}
