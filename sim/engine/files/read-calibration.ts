import { readTextFile } from "../plan/load/load-file.ts";
import { findingsOf, valueAt } from "../plan/load/load-issues.ts";
import { failed, type Loaded, problemsOf } from "../plan/load/load-problem.ts";
import { type FileKind, fileProblem, readText } from "../plan/load/load-text.ts";
import { CALIBRATION_FORMAT, type Calibration, calibrationSchema } from "../plan/scenario/calibration.ts";

const calibrationFile: FileKind = {
  what: "a calibration",
  bytesMax: 1_048_576,
  hint: "cache-sim calibrate --cpu writes one",
};

export function readCalibration(file: string): Loaded<Calibration> {
  const text = readTextFile(file, calibrationFile);
  if (!text.ok) return text;
  const read = readText(text.value, file, calibrationFile);
  if ("problems" in read) return failed(read.problems);
  const { source } = read;
  if (valueAt(source.value, ["format"]) !== CALIBRATION_FORMAT)
    return failed(fileProblem(file, `this is not a calibration file: ${calibrationFile.hint}`).problems);
  const parsed = calibrationSchema.safeParse(source.value);
  if (parsed.success) return { ok: true, value: parsed.data };
  return failed(problemsOf(file, source, findingsOf(calibrationSchema, source.value, parsed.error.issues)));
}
