import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { canonicalText } from "../models/call.ts";
import { counted } from "../wording.ts";
import {
  answerOf,
  type Findings,
  IN_THE_BEGINNING,
  initialList,
  listOutputOf,
  type Workload,
} from "./workload.ts";
import { memoized } from "../../kernel/collections.ts";

interface Entry {
  /** The enqueues of the value, in call order. */
  readonly enqueues: RecordedOperation[];
  /** The dequeues and drains that returned the value, once for each time. */
  readonly takers: RecordedOperation[];
}

/**
 * Checks Jepsen's `total-queue` workload. Jepsen reports every acknowledged entry that was never dequeued as
 * lost. Here the verdict is `unknown` if the entry may still be in the queue, or if an indeterminate dequeue
 * may have taken it.
 */
export const totalQueue: Workload = {
  name: "a queue that is drained in the end",
  verdict: "delivered at least once",
  noun: "at-least-once delivery",
  checks:
    "every acknowledged entry comes out, and nothing that was not enqueued; entries may come out in any order, and twice",
  hasInitial: true,
  check(operations, findings, initial) {
    const entries = new Map<string, Entry>();
    const entryOf = (value: Data): Entry => {
      const text = canonicalText(value);
      return memoized(entries, text, () => ({ enqueues: [], takers: [] }));
    };
    for (const input of initialList(initial))
      entryOf(input).enqueues.push({ ...IN_THE_BEGINNING, f: "enqueue", input });
    /** The last operation that left the queue empty. */
    let drain: RecordedOperation | undefined;
    let unansweredMax = 0;
    for (const operation of operations) {
      const { f, input, result } = operation;
      if (f === "enqueue") entryOf(input).enqueues.push(operation);
      else if (result === "indeterminate") unansweredMax += f === "drain" ? Infinity : 1;
      else if (result === "ok" && f === "drain") {
        for (const value of listOutputOf(operation)) entryOf(value).takers.push(operation);
        drain = operation;
      } else if (result === "ok" && answerOf(operation) !== null)
        entryOf(operation.output).takers.push(operation);
    }
    // A test without a `drain` operation dequeues until the queue is empty, so a final empty dequeue counts
    // as the drain.
    const last = operations.findLast(({ f, result }) => f === "dequeue" && result === "ok");
    if (last?.output === null) drain ??= last;

    const lost: (readonly [string, RecordedOperation])[] = [];
    let [acknowledgedCount, missingCount] = [0, 0];
    for (const [text, entry] of entries) {
      checkTakers(text, entry, findings);
      const acknowledged = entry.enqueues.filter(({ result }) => result === "ok");
      acknowledgedCount += acknowledged.length;
      missingCount += Math.max(0, acknowledged.length - entry.takers.length);
      const due = acknowledged.filter(({ returnAt }) => returnAt < (drain?.callAt ?? -Infinity));
      for (const enqueue of due.slice(entry.takers.length)) lost.push([text, enqueue]);
    }
    if (drain !== undefined && lost.length > unansweredMax) {
      const others =
        unansweredMax === 0
          ? ""
          : `; dequeues without an answer explain only ${unansweredMax} of ${lost.length} such entries`;
      for (const [text, enqueue] of lost) {
        findings.forbid(
          "lost",
          `T1 enqueued ${text}, which never came out, though T2 emptied the queue${others}`,
          [enqueue, drain],
        );
      }
    } else if (missingCount > 0) {
      const why =
        lost.length > 0
          ? "an operation that got no response may have dequeued them"
          : "no drain began after them";
      findings.leaveUndecided(`${counted(missingCount, "acknowledged value")} never came out, but ${why}`);
    } else if (acknowledgedCount === 0) findings.leaveUndecided("no enqueue succeeded");
  },
};

function checkTakers(text: string, { enqueues, takers }: Entry, findings: Findings): void {
  const [first] = takers.sort((a, b) => a.returnAt - b.returnAt);
  if (first === undefined) return;
  const possible = enqueues.filter(({ result }) => result !== "fail");
  const failed = enqueues.find(({ result }) => result === "fail");
  if ((possible[0]?.callAt ?? Infinity) > first.returnAt) {
    if (failed === undefined)
      findings.forbid("unexpected", `T1 took ${text}, which nobody had enqueued`, [first]);
    else findings.forbid("aborted-read", `T1 took ${text}, but T2 had failed to enqueue it`, [first, failed]);
  } else if (takers.length > possible.length) {
    const summary = `${text} came out ${takers.length} times, and went in ${counted(possible.length, "time")} at most`;
    findings.permit("duplicate", summary, [...new Set(takers.slice(0, 2))]);
  }
}
