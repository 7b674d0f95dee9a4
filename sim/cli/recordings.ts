import { visible } from "../campaign/report/text/visible.ts";
import { RecordingError } from "../engine/plan/recorded/recording.ts";
import { createRecordingReader, type RecordingReader } from "../engine/files/recordings.ts";
import { UsageError } from "./usage-error.ts";

/** Wraps the recording reader so that its errors become UsageErrors, and its remarks are safe to print. */
export function createRecordings(): RecordingReader {
  const reader = createRecordingReader();
  return {
    async complete(scenario, file, policies) {
      try {
        return await reader.complete(scenario, file, policies);
      } catch (error) {
        if (error instanceof RecordingError) throw new UsageError(error.message.split("\n").map(visible));
        throw error;
      }
    },
    remarks: () => reader.remarks().map(visible),
  };
}
