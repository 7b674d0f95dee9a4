/**
 * Invariants that report failed checks of generated workloads. The client runs the checks and lists failures
 * in its output.
 */
import type { Invariant, Violation } from "../../engine/contract/invariant.ts";
import type { OpenapiCheck } from "./declarations.ts";
import { fieldsOf, listOf } from "./openapi/json.ts";

/** A failed check, stored in an operation's output. An invariant later turns it into a violation. */
export interface Problem {
  readonly check: OpenapiCheck;
  /** The route's label. A run reports at most one problem per check and route. */
  readonly route: string;
  readonly summary: string;
  readonly note: string;
  /** The ids of the earlier operations that are evidence for the problem. */
  readonly operations: readonly string[];
}

const SUMMARIES: Readonly<Record<OpenapiCheck, string>> = {
  "created-stays-readable": "What was created with a 2xx can be read after the faults.",
  "deleted-stays-deleted": "What was deleted with a 2xx cannot be read after the faults.",
  "no-lasting-5xx": "Operations that work without faults work again after them.",
  "responses-fit-schema": "JSON responses below 500 fit their schemas.",
};

export function invariantOf(name: OpenapiCheck): Invariant {
  return {
    name,
    summary: SUMMARIES[name],
    check({ history }) {
      const violations = new Map<string, Violation>();
      for (const operation of history) {
        for (const problem of listOf(fieldsOf(operation.output)["problems"])) {
          const { check, route, summary, note, operations } = fieldsOf(problem) as unknown as Problem;
          if (check !== name || violations.has(route)) continue;
          const proof = [...history.filter(({ id }) => operations.includes(id)), operation];
          violations.set(route, { invariant: name, key: null, summary, operations: proof, notes: [note] });
        }
      }
      return [...violations.values()];
    },
  };
}
