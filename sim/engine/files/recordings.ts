import { dirname, isAbsolute, join } from "node:path";
import type { Scenario } from "../plan/scenario/scenario.ts";
import { WORKLOAD_KINDS } from "../plan/workload-kinds.ts";
import { readRecording } from "./read-recording.ts";
import type { ReadRecording } from "../plan/recorded/row-collector.ts";
import { RecordingError } from "../plan/recorded/recording.ts";
import { memoized } from "../kernel/collections.ts";
import { renderProblem, type Loaded } from "../plan/load/load-problem.ts";
import type { Calibration } from "../plan/scenario/calibration.ts";
import { cpuCostsOf } from "../plan/scenario/scenario-cpu.ts";
import { readCalibration } from "./read-calibration.ts";

/** Reads the files that scenarios name, each once: recorded traces and calibrations. */
export interface RecordingReader {
  /**
   * Loads the recorded trace and the CPU calibration that a scenario names, and adds them to it.
   *
   * @param file the scenario's file, to whose folder their paths are relative
   * @param policies the policies that the calibration must cover
   * @throws RecordingError if either file cannot be used
   */
  complete(scenario: Scenario, file: string, policies?: readonly string[]): Promise<Scenario>;
  /** One line for each trace with rows that could not be used. */
  remarks(): string[];
}

export function createRecordingReader(): RecordingReader {
  const read = new Map<string, Promise<ReadRecording>>();
  const remarks: string[] = [];
  const calibrations = new Map<string, Loaded<Calibration>>();

  function calibrated(scenario: Scenario, file: string, policies: readonly string[]): Scenario {
    const { cpu } = scenario;
    if (cpu?.calibration === undefined || cpu.calibration.isDefault) return scenario;
    const path = besideFile(file, cpu.calibration.file);
    const loaded = memoized(calibrations, path, () => readCalibration(path));
    if (!loaded.ok)
      throw new RecordingError(
        [`${file}: cpu.calibration cannot be used`, ...loaded.problems.map(renderProblem)].join("\n"),
      );
    const completed = { ...cpu, calibration: { file: cpu.calibration.file, content: loaded.value } };
    try {
      for (const policy of policies) cpuCostsOf(completed, policy);
    } catch (error) {
      throw new RecordingError(`${file}: ${(error as RangeError).message}`);
    }
    return { ...scenario, cpu: completed };
  }

  return {
    async complete(given, file, policies = []) {
      const scenario = calibrated(given, file, policies);
      const { trace } = scenario.workload;
      if (trace === undefined || trace.recording !== undefined) return scenario;
      const path = besideFile(file, trace.file);
      const key = JSON.stringify([path, trace]);
      let reading = read.get(key);
      if (reading === undefined) {
        reading = readRecording(path, trace);
        read.set(key, reading);
        const { remark } = await reading;
        if (remark !== null) remarks.push(remark);
      }
      const { recording } = await reading;
      const completed = { ...scenario, workload: { ...scenario.workload, trace: { ...trace, recording } } };
      requireFit(path, completed);
      return completed;
    },
    remarks: () => remarks,
  };
}

function besideFile(file: string, path: string): string {
  return isAbsolute(path) ? path : join(dirname(file), path);
}

/** Checks that the trace has enough rows for a run, and that touches have a time to live. */
function requireFit(path: string, { workload: { clients, operations, trace, ttl } }: Scenario): void {
  const { count = 0, kindOf = null } = trace?.recording ?? {};
  const needed = clients * operations;
  if (count < needed) {
    const advice = "lower workload.clients or workload.operations";
    throw new RecordingError(`${path}: usable rows: ${count}, but a run has ${needed} operations: ${advice}`);
  }
  if (ttl === undefined && kindOf?.includes(WORKLOAD_KINDS.indexOf("touch")) === true) {
    throw new RecordingError(
      `${path}: a touch needs a time to live: add workload.ttl, or map the operation to another one in trace.operations`,
    );
  }
}
