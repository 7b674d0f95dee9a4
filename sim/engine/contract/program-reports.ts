/** The assertions, facts and log lines that programs report during a run. */

export type AssertionKind = "always" | "sometimes" | "reachable" | "unreachable";

/** The `cache-sim/assert` function that the program called. The reported stack trace starts at its caller. */
export type Callee = (...args: never[]) => void;

/**
 * The object that `cache-sim/assert` finds at `globalThis[Symbol.for("cache-sim.assert")]`. Programs bundle
 * that module, so members may be added to this interface, but never changed or removed.
 */
export interface AssertionSink {
  assert(kind: AssertionKind, condition: unknown, message: string, details: unknown, callee: Callee): void;
  fact(name: string, value: unknown, callee: Callee): void;
}

/** The machine that reported something, and when. */
export interface ReportOrigin {
  readonly machine: string;
  /** The machine's incarnation: 1 at first, and one more after each restart. */
  readonly incarnation: number;
  /** The virtual time of the report, regardless of what the machine's own clock shows. */
  readonly atUs: number;
}

export interface Fact extends ReportOrigin {
  readonly name: string;
  /** The fact's JSON value, typed like the result of `JSON.parse`. */
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly value: any;
}

export interface LogLine extends ReportOrigin {
  readonly stream: "stdout" | "stderr";
  readonly text: string;
}

export interface Assertion {
  readonly kind: AssertionKind;
  readonly message: string;
  /** `declared` means that the assertion exists in the code, and is expected to pass in some run. */
  readonly status: "declared" | "passed" | "failed";
  /** The file and line of a failure. */
  readonly place?: string;
  readonly details?: string;
}

/**
 * Everything that programs reported in a run. Each list is in time order, and includes reports from before
 * crashes.
 */
export interface ProgramReports {
  /** The first occurrence of each assertion with each status. */
  readonly assertions: readonly (Assertion & ReportOrigin)[];
  /** The values that programs passed to `fact` from `cache-sim/assert`. */
  readonly facts: readonly Fact[];
  /** The lines that programs printed. */
  readonly logs: readonly LogLine[];
}
