import { exportLines } from "../../campaign/report/export/index.ts";
import { htmlPage } from "../../campaign/report/html/index.ts";
import { traceLines } from "../../campaign/report/run/trace-lines.ts";
import { type Content, writeFileWhole } from "../../engine/files/write-file.ts";
import type { Replay } from "../../engine/trace/replay.ts";
import { packageVersion } from "../../engine/files/package-files.ts";
import type { ReplayFlags } from "../routes/replay.ts";
import { writeProblem } from "../write-problem.ts";

/** The files that a replay writes, each completely or not at all. */
export interface ReplayOutputs {
  readonly flags: ReplayFlags;
  /** File of the export. */
  readonly exportFile: string | null;
  /** The line that replays this run, for the page. */
  readonly command: string;
  /** Why a violation is expected; null if it is a failure. */
  readonly whyExpected: Parameters<typeof htmlPage>[1]["whyExpected"];
  readonly nodeVersion: string;
}

/** @returns a line for each file that could not be written */
export async function writeOutputs(replayed: Replay, outputs: ReplayOutputs): Promise<string[]> {
  const { flags, exportFile, command, whyExpected, nodeVersion } = outputs;
  const writer = { code: packageVersion(), node: nodeVersion };
  const problems: string[] = [];
  async function write(
    path: string | null | undefined,
    content: () => Content | Promise<Content>,
  ): Promise<void> {
    if (path === null || path === undefined) return;
    // Outside the try: an error in rendering is a defect, not a problem of the disk.
    const made = await content();
    try {
      await writeFileWhole(path, made);
    } catch (error) {
      problems.push(writeProblem(path, error));
    }
  }
  await write(flags.trace, () => ({ pieces: traceLines(replayed, writer), isGzipped: true }));
  await write(flags.html, () => htmlPage(replayed, { command, whyExpected, writer }));
  const { export: kind } = flags;
  if (kind !== undefined)
    await write(exportFile, () => ({ pieces: exportLines(kind, replayed, writer, whyExpected) }));
  return problems;
}
