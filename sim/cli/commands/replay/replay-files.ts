import { exportLines } from "../../../campaign/report/export/index.ts";
import { htmlPage, type PageOptions } from "../../../campaign/report/html/index.ts";
import { traceLines, thisWriter } from "../../../campaign/report/run/trace-lines.ts";
import type { FileContent } from "../../../engine/files/write-file.ts";
import type { Replay } from "../../../engine/trace/replay.ts";
import type { Replayable } from "../../load-replayable.ts";
import type { ReplayFlags } from "../../routes/replay.ts";
import { tryWrite } from "../../write-problem.ts";

export interface ReplayOutputs extends Pick<PageOptions, "command" | "whyExpected"> {
  /** Absent for a run on real processes, which cannot be repeated to trace its source. */
  readonly ran?: Pick<Replayable, "plan" | "registry">;
  readonly trace?: string | undefined;
  readonly html?: string | undefined;
  readonly exportKind: ReplayFlags["export"];
  readonly exportFile: string | null;
}

/**
 * Writes the trace, HTML page and export that the flags request. Returns an error message for each file that
 * could not be written.
 */
export async function writeReplayFiles(replayed: Replay, outputs: ReplayOutputs): Promise<string[]> {
  const { trace, html, exportKind: kind, exportFile, command, whyExpected, ran } = outputs;
  const writer = thisWriter();
  const problems: string[] = [];
  const write = async (path: string, content: FileContent) =>
    problems.push(...(await tryWrite(path, content)));
  if (trace !== undefined) await write(trace, { pieces: traceLines(replayed, writer), isGzipped: true });
  if (html !== undefined) {
    const { withDetails } = await import("../../../campaign/report/html/page-details.ts");
    const options = { command, whyExpected, writer };
    await write(html, htmlPage(replayed, ran ? await withDetails(options, { ...ran, replayed }) : options));
  }
  if (kind !== undefined && exportFile !== null)
    await write(exportFile, { pieces: exportLines(kind, replayed, writer, whyExpected) });
  return problems;
}
