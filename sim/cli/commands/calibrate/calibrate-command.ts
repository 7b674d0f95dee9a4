import { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { Document, isMap, parseDocument } from "yaml";
import { FullDiskError } from "../../../engine/files/full-disk.ts";
import { readScenario, whyUnreadable } from "../../../engine/plan/load/load-file.ts";
import { decodeText } from "@phyxius/text";
import { type LatencyPoints, pointsOf } from "../../../experiments/real/calibrate/latency-points.ts";
import { measureDisk, measureNetwork, measureTimers } from "../../../experiments/real/calibrate/measure.ts";
import { readLatencies, TableError } from "../../../experiments/real/calibrate/read-latencies.ts";
import { type CliContext, printLines, toAction } from "../../context.ts";
import { EXIT, type ExitCode } from "../../exit-code.ts";
import { knownNames } from "../../known.ts";
import type { CalibrateFlags } from "../../routes/calibrate.ts";
import { scenarioFile } from "../../scenario-files.ts";
import { asUsageError, loadedOrThrow, UsageError } from "../../usage-error.ts";
import { isDiskFull } from "../../write-problem.ts";

async function calibrate(context: CliContext, flags: CalibrateFlags, word?: string): Promise<ExitCode> {
  if (flags.cpu !== undefined) {
    const forLatencies = [word, flags.network, flags.disk, flags.column, flags.unit, flags.decimal];
    if (forLatencies.some((given) => given !== undefined))
      throw new UsageError(
        "--cpu goes only with --policy and --folder: measure latencies in a command of their own",
      );
    const { calibrateCpuCosts } = await import("./calibrate-cpu.ts");
    return calibrateCpuCosts(context, flags.cpu, flags);
  }
  if (flags.policy !== undefined) throw new UsageError("--policy is for CPU costs: add --cpu FILE");
  const { stdout, stderr } = context.process;
  const cwd = context.process.cwd();
  const file = word === undefined ? null : scenarioFile(word, cwd);
  if (file !== null) loadedOrThrow(readScenario(file, knownNames));
  const table = (path: string | undefined): LatencyPoints | null =>
    path === undefined ? null : tableAt(path, resolve(cwd, path), flags);
  const tables = { network: table(flags.network), disk: table(flags.disk) };
  const network = tables.network ?? pointsOf(await measureNetwork());
  const disk = tables.disk ?? pointsOf(await measured(flags.folder));
  const text = file === null ? "" : decodeText(readFileSync(resolve(cwd, file)));
  printLines(stdout, [withLatencies(text, network, disk).trimEnd()]);
  if (tables.network !== null && tables.disk !== null) return EXIT.ok;
  const timers = new Map(pointsOf(await measureTimers()));
  const late = `timers are ${delayText(timers.get(0.5) ?? 0)} late in the median, ${delayText(timers.get(1) ?? 0)} at most`;
  printLines(stderr, [`${late}; a scenario has no field for this`]);
  return EXIT.ok;
}

async function measured(folder: string | undefined): Promise<number[]> {
  try {
    return await measureDisk(folder);
  } catch (error) {
    if (folder === undefined) throw isDiskFull(error) ? new FullDiskError(tmpdir()) : error;
    throw new UsageError(`--folder ${folder}: ${(error as Error).message}`);
  }
}

function tableAt(name: string, path: string, flags: CalibrateFlags): LatencyPoints {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    throw new UsageError(`${name}: ${whyUnreadable(name, error as NodeJS.ErrnoException, "a table")}`);
  }
  return asUsageError(TableError, () => readLatencies(name, bytes, flags));
}

/**
 * Returns the scenario's YAML with the measured latencies filled in. All other fields and comments are
 * preserved.
 */
function withLatencies(scenario: string, network: LatencyPoints, disk: LatencyPoints): string {
  const document = scenario === "" ? new Document({}) : parseDocument(scenario);
  const hasJournal = scenario === "" || document.getIn(["cluster", "durability"]) === "journal";
  document.setIn(["network", "latency"], latencyNode(document, network));
  if (hasJournal) document.setIn(["disk", "sync"], latencyNode(document, disk));
  return document.toString({ lineWidth: 120 });
}

function latencyNode(document: Document, points: LatencyPoints) {
  const node = document.createNode({
    kind: "empirical",
    points: points.map(([share, ms]) => [`${Number((share * 100).toFixed(3))}%`, delayText(ms)]),
  });
  if (isMap(node)) node.flow = true;
  return node;
}

/** Formats a delay with three significant digits, which exceeds the accuracy of the measurement. */
function delayText(ms: number): string {
  return ms < 1 ? `${Number((ms * 1000).toPrecision(3))}us` : `${Number(ms.toPrecision(3))}ms`;
}

export default toAction(calibrate);
