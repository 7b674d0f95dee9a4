/** The checks of generated operations run in their client, which puts what it finds into its output. These invariants report that. */
import type { Invariant, Violation } from "../../engine/contract/invariant.ts";
import type { OpenapiCheck } from "./declarations.ts";
import { fieldsOf, listOf } from "./openapi/json.ts";

/** Part of an operation's output, from which an invariant makes a violation. */
export interface Problem {
  readonly check: OpenapiCheck;
  /** The label of the route. A run reports one problem of each check for it. */
  readonly route: string;
  readonly summary: string;
  readonly note: string;
  /** The earlier operations that prove it. */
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
