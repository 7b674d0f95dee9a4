/**
 * How a node tells its operator about trouble: as lines of a server's log, or as problems in an application.
 */
import type { ProblemCode } from "../errors.ts";

type LogFields = Readonly<Record<string, string | number | boolean | undefined>>;
export type Log = (level: "info" | "warn" | "error", message: string, fields?: LogFields) => void;

export interface Problem {
  readonly code: ProblemCode;
  /** The address of the peer that the problem concerns, or null if it concerns no single peer. */
  readonly address: string | null;
  readonly message: string;
}

/** The default of the option `onProblem`. */
export function warn({ message }: Problem): void {
  process.emitWarning(message, { type: "ClusterWarning" });
}

/** Returns a log that passes its warnings and errors to `onProblem`, under one code. */
export function logAsProblems(onProblem: (problem: Problem) => void, code: ProblemCode): Log {
  return (level, message) => {
    try {
      if (level !== "info") onProblem({ code, address: null, message });
    } catch {
      // An error in the application's callback must not keep the node from stopping or from watching.
    }
  };
}
