/**
 * How a node tells its operator about trouble: as lines of a server's log, or as problems in an application.
 */
import { messageOf, type ProblemCode } from "../errors.ts";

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

/**
 * Wraps the application's `onProblem`. If that throws or rejects, the node carries on, and the problem
 * becomes a process warning.
 */
export function withFallback(onProblem: (problem: Problem) => unknown): (problem: Problem) => void {
  return (problem) => {
    const fallBack = (error: unknown): void =>
      warn({ ...problem, message: `${problem.message} (onProblem failed: ${messageOf(error)})` });
    try {
      const result = onProblem(problem);
      if (result !== undefined) Promise.resolve(result).catch(fallBack);
    } catch (error) {
      fallBack(error);
    }
  };
}

/** Returns a log that passes its warnings and errors to `onProblem`, under one code. */
export function logAsProblems(onProblem: (problem: Problem) => void, code: ProblemCode): Log {
  return (level, message) => {
    if (level !== "info") onProblem({ code, address: null, message });
  };
}
