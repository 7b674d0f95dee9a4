import type { RecordedOperation } from "../formats/recorded-history.ts";
import { isPair } from "../formats/keyed-values.ts";
import { canonicalText } from "../models/call.ts";
import type { Workload } from "./workload.ts";

/**
 * Jepsen's test for G2 with predicates (`jepsen.tests.adya`). Two transactions each insert a row for a key if they find
 * none: `[key [5 nil]]` and `[key [nil 6]]`.
 */
export const guardedInserts: Workload = {
  name: "inserts that exclude each other",
  verdict: "mutually exclusive",
  noun: "serializable",
  checks: "at most one insert of each key succeeds",
  hasInitial: false,
  check(operations, findings) {
    const firstOf = new Map<string, RecordedOperation>();
    for (const insert of operations.filter(({ result }) => result === "ok")) {
      const { input } = insert;
      const key = isPair(input) && isPair(input[1]) ? canonicalText(input[0]) : "";
      const first = firstOf.get(key);
      if (first === undefined) firstOf.set(key, insert);
      else
        findings.forbid("G2", "T1 and T2 both inserted a row, so each missed that of the other", [
          first,
          insert,
        ]);
    }
  },
};
