/**
 * Collects the assertions, facts and log lines of programs from the notes of their machines, simulated or
 * real.
 */
import type { Assertion, Fact, LogLine, ProgramReports, ReportOrigin } from "../contract/program-reports.ts";
import type { SystemNote } from "../contract/system-note.ts";

const LOG_BYTES_MAX = 100_000_000;
/** The memory overhead of one stored log line, besides its text. */
const LINE_BYTES = 100;

export class ReportCollector {
  private readonly assertions = new Map<string, Assertion & ReportOrigin>();
  private readonly facts: Fact[] = [];
  private readonly logs: LogLine[] = [];
  private logBytes = 0;

  /**
   * Collects a machine's note if it is an assertion, a fact or program output.
   * @returns whether the note is worth recording in the trace
   */
  note(origin: ReportOrigin, { type, data }: SystemNote): boolean {
    if (type === "assertion") {
      const { kind, status, message } = data as Assertion;
      const key = `${kind} ${status} ${message}`;
      if (!this.assertions.has(key)) this.assertions.set(key, { ...(data as Assertion), ...origin });
      return status === "failed" || (status === "passed" && kind !== "always");
    }
    if (type === "fact") this.facts.push({ ...(data as Fact), ...origin });
    else if ((type === "stdout" || type === "stderr") && this.logBytes <= LOG_BYTES_MAX) {
      for (const text of (data as LogLine).text.split("\n")) {
        this.logs.push({ stream: type, text, ...origin });
        this.logBytes += text.length + LINE_BYTES;
      }
    }
    return true;
  }

  logsUntil(endUs: number): LogLine[] {
    return this.logs.filter(({ atUs }) => atUs <= endUs);
  }

  result(): ProgramReports {
    const logs = this.logBytes <= LOG_BYTES_MAX ? this.logs : new Proxy([], { get: refuseLogs });
    return { assertions: [...this.assertions.values()], facts: this.facts, logs };
  }
}

/**
 * Throws when an invariant reads logs that exceeded the size limit, because it must not pass on incomplete
 * logs. If no invariant reads the logs, a run may print any amount.
 */
function refuseLogs(): never {
  throw new RangeError(
    `the logs of this run exceed ${LOG_BYTES_MAX / 1e6} MB and were not kept: lower the log level, or report facts`,
  );
}
