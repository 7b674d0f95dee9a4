import { dirname, isAbsolute, join } from "node:path";
import type { Scenario } from "../plan/scenario/scenario.ts";
import { WORKLOAD_KINDS } from "../plan/workload-kinds.ts";
import { readRecording } from "./read-recording.ts";
import type { Recorded } from "../plan/recorded/recorder.ts";
import { RecordingError } from "../plan/recorded/recording.ts";

/** Reads recorded traces, each once. */
export interface RecordingReader {
  /**
   * Adds the rows of its recorded trace to a scenario, if it has one.
   *
   * @param file the scenario's file; the path of the trace is relative to its folder
   * @throws RecordingError if the trace cannot be used
   */
  complete(scenario: Scenario, file: string): Promise<Scenario>;
  /** One line for each trace with rows that could not be used. */
  remarks(): string[];
}

export function createRecordingReader(): RecordingReader {
  const read = new Map<string, Promise<Recorded>>();
  const remarks: string[] = [];
  return {
    async complete(scenario, file) {
      const { trace } = scenario.workload;
      if (trace === undefined || trace.recording !== undefined) return scenario;
      const path = isAbsolute(trace.file) ? trace.file : join(dirname(file), trace.file);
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
