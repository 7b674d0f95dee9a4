/** What programs say about themselves during a run: assertions, facts and log lines. */

export type AssertionKind = "always" | "sometimes" | "reachable" | "unreachable";

/** The function of `cache-sim/assert` that the program has called. The stack trace begins below it. */
export type Callee = (...args: never[]) => void;

/**
 * What `cache-sim/assert` finds at `globalThis[Symbol.for("cache-sim.assert")]`. Programs bundle that module, so this
 * interface can only grow.
 */
export interface AssertionSink {
  assert(kind: AssertionKind, condition: unknown, message: string, details: unknown, callee: Callee): void;
  fact(name: string, value: unknown, callee: Callee): void;
}

/** The machine that reported something, and when. */
export interface ReportOrigin {
  readonly machine: string;
  /** 1 at first, and one more after each restart. */
  readonly incarnation: number;
  /** The time of the run, whatever the machine's clock shows. */
  readonly atUs: number;
}

export interface Fact extends ReportOrigin {
  readonly name: string;
  /** JSON, typed like the result of `JSON.parse`. */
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
  /** `declared`: it exists, and should pass in some run. */
  readonly status: "declared" | "passed" | "failed";
  /** The file and line of a failure. */
  readonly place?: string;
  readonly details?: string;
}

/** Each list is in time order, and survives crashes. */
export interface ProgramReports {
  /** The first time that each assertion had each status. */
  readonly assertions: readonly (Assertion & ReportOrigin)[];
  /** What programs passed to `fact` of `cache-sim/assert`. */
  readonly facts: readonly Fact[];
  /** What programs printed. */
  readonly logs: readonly LogLine[];
}
