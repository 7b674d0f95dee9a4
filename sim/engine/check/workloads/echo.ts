import type { Data } from "../formats/recorded-history.ts";
import { canonicalText } from "../models/call.ts";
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
