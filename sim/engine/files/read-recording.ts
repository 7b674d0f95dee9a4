import { createReadStream } from "node:fs";
import { decodeStream, TextError } from "@phyxius/text";
import { whyUnreadable } from "../plan/load/load-file.ts";
import type { ReadRecording } from "../plan/recorded/row-collector.ts";
import { RecordingError } from "../plan/recorded/recording.ts";
import { createRowReader } from "../plan/recorded/row-reader.ts";
import type { ScenarioTrace } from "../plan/scenario/scenario-trace.ts";
import { unpack } from "./unpack.ts";

/** The most bytes, after unpacking, that are searched for rows. */
const LENGTH_MAX = 1_000_000_000;

/**
 * Reads the first rows of a recorded trace. The file is streamed, and closed as soon as there are enough
 * rows.
 *
 * @param file the name for messages
 * @throws RecordingError if the file cannot be read, lacks a column, or has too many unusable rows
 */
export async function readRecording(file: string, spec: ScenarioTrace): Promise<ReadRecording> {
  const reader = createRowReader(file, spec);
  let length = 0;
  try {
    for await (const text of decodeStream(unpack(createReadStream(file)))) {
      length += text.length;
      if (length > LENGTH_MAX)
        throw new RecordingError(`${file}: no ${spec.rows} rows in its first gigabyte`);
      if (reader.push(text)) break;
    }
    return reader.end();
  } catch (error) {
    throw error instanceof RecordingError ? error : new RecordingError(whyNot(file, error));
  }
}

function whyNot(file: string, error: unknown): string {
  if (error instanceof TextError) {
    const { position, message } = error;
    return `${file}${position === null ? "" : `:${position.line}`}: ${message}`;
  }
  return `${file}: ${whyUnreadable(file, error as NodeJS.ErrnoException, "a recorded trace")}`;
}
