/** Jepsen and Maelstrom workloads that can be checked in a single pass. */
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { canonicalText } from "../models/call.ts";
import { isPair } from "../formats/keyed-values.ts";
import { answerOf, type Workload } from "./workload.ts";

/** Maelstrom's `echo`, which records the whole body of the reply: `{:type "echo_ok", :echo "hello"}`. */
export const echo: Workload = {
  name: "an echo server",
  verdict: "echoed",
  noun: "the echo",
  checks: "every reply has the value of its request",
  hasInitial: false,
  check(operations, findings) {
    const answered = operations.filter(({ result }) => result === "ok");
    for (const operation of answered) {
      const reply = answerOf(operation);
      const [sent, got] = [canonicalText(operation.input), canonicalText(echoIn(reply))];
      if (got === sent || canonicalText(reply) === sent) continue;
      findings.forbid("wrong-echo", `T1 sent ${sent} and got ${got}`, [operation]);
    }
    if (answered.length === 0) findings.leaveUndecided("no request got a reply");
    findings.count("requests without a reply", operations.length - answered.length);
  },
};

function echoIn(reply: Data): Data {
  return typeof reply === "object" && reply !== null && "echo" in reply ? (reply["echo"] ?? null) : reply;
}

/** Checks the `unique-ids` workload of Jepsen and Maelstrom. */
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

/**
 * Jepsen's test for G2 with predicates (`jepsen.tests.adya`). Two transactions each insert a row for a key if
 * they find none: `[key [5 nil]]` and `[key [nil 6]]`.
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
