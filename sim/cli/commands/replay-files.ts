import { exportLines } from "../../campaign/report/export/index.ts";
import { htmlPage } from "../../campaign/report/html/index.ts";
import { traceLines } from "../../campaign/report/run/trace-lines.ts";
import type { FileContent } from "../../engine/files/write-file.ts";
import type { Replay } from "../../engine/trace/replay.ts";
import { packageVersion } from "../../engine/files/package-files.ts";
import type { ReplayFlags } from "../routes/replay.ts";
import { tryWrite } from "../write-problem.ts";

export interface ReplayOutputs {
  readonly flags: ReplayFlags;
  readonly exportFile: string | null;
  readonly command: string;
  /** Returns the reason why a violation is expected, or null if it is a failure. */
  readonly whyExpected: Parameters<typeof htmlPage>[1]["whyExpected"];
  readonly nodeVersion: string;
}

/** Writes the trace, HTML page and export that the flags request. Returns an error message for each file that could not be written. */
export async function writeOutputs(replayed: Replay, outputs: ReplayOutputs): Promise<string[]> {
  const { flags, exportFile, command, whyExpected, nodeVersion } = outputs;
  const writer = { code: packageVersion(), node: nodeVersion };
  const problems: string[] = [];
  const write = async (path: string, content: FileContent) =>
    problems.push(...(await tryWrite(path, content)));
  const { trace, html, export: kind } = flags;
  if (trace !== undefined) await write(trace, { pieces: traceLines(replayed, writer), isGzipped: true });
  if (html !== undefined) await write(html, htmlPage(replayed, { command, whyExpected, writer }));
  if (kind !== undefined && exportFile !== null)
    await write(exportFile, { pieces: exportLines(kind, replayed, writer, whyExpected) });
  return problems;
}
