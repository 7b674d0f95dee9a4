import { recordedRun } from "../../../engine/check/formats/recorded-run.ts";
import { type HistoryWriter, historyWriters } from "../../../engine/check/formats/write-history.ts";
import type { Violation } from "../../../engine/contract/invariant.ts";
import type { Replay } from "../../../engine/trace/replay.ts";
import { withoutSecrets } from "../../../engine/trace/without-secrets.ts";
import { type Writer, traceLines } from "../run/trace-lines.ts";
import type { ExportKind } from "./kinds.ts";
import { mermaidLines } from "./mermaid.ts";
import { otlpLines } from "./otlp.ts";
import { perfettoLines } from "./perfetto.ts";
import { shivizLines } from "./shiviz.ts";

/** Converts a run to another tool's format, as a sequence of text chunks. */
export function exportLines(
  kind: ExportKind,
  replay: Replay,
  writer: Writer,
  whyExpected: (violation: Violation) => string | null = () => null,
): Iterable<string> {
  switch (kind) {
    case "perfetto":
      return perfettoLines(withoutSecrets(replay));
    case "shiviz":
      return shivizLines(withoutSecrets(replay));
    case "mermaid":
      return mermaidLines(withoutSecrets(replay), whyExpected);
    case "otlp":
      return otlpLines(withoutSecrets(replay), writer);
    case "jsonl":
      return traceLines(replay, writer);
    case "history":
      return historyLines("jsonl", withoutSecrets(replay));
    case "edn":
    case "jepsen":
      return historyLines(kind, withoutSecrets(replay));
  }
}

function historyLines(name: HistoryWriter["name"], { outcome }: Replay): Iterable<string> {
  const writer = historyWriters.find((each) => each.name === name);
  if (writer === undefined) throw new RangeError(`no history can be written as ${name}`);
  return writer.write(recordedRun(outcome.record));
}
