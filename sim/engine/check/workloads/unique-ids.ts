import type { RecordedOperation } from "../formats/recorded-history.ts";
import { canonicalText } from "../models/call.ts";
import { answerOf, type Workload } from "./workload.ts";

/** `unique-ids` of Jepsen and Maelstrom. */
export const uniqueIds: Workload = {
  name: "a generator of ids",
  verdict: "unique",
  noun: "uniqueness",
  checks: "no two calls return the same id",
  hasInitial: false,
  check(operations, findings) {
    const firstWith = new Map<string, RecordedOperation>();
    for (const operation of operations.filter(({ result }) => result === "ok")) {
      const id = canonicalText(answerOf(operation));
      const first = firstWith.get(id);
      if (operation.output === null)
        findings.forbid("missing-id", "T1 succeeded, and returned no id", [operation]);
      else if (first === undefined) firstWith.set(id, operation);
      else findings.forbid("duplicate", `T1 and T2 both got the id ${id}`, [first, operation]);
    }
    if (firstWith.size === 0) findings.leaveUndecided("no call returned an id");
  },
};
