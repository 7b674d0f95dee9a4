import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { canonicalText } from "../models/call.ts";
import { countUpTo } from "../register/sorted-search.ts";
import { memoized, pushTo } from "../../kernel/collections.ts";
import { type LogPart, type Message, readLogOperation } from "./read-log-operation.ts";
import { createFindings, type Findings, type Guarantee, IN_THE_BEGINNING } from "./workload.ts";

const ONE_LOG: Guarantee = {
  verdict: "one log for each key",
  noun: "the log",
  checks:
    "offsets and messages match one to one, polls have only what was sent, and they skip nothing and keep its order",
};

/**
 * Checks Kafka-style logs by the definitions of Jepsen's Kafka test: each key has one log, in which offsets
 * and messages match one to one. A value that was sent several times counts as that many messages.
 *
 * @param initial the initial messages, in the form that a poll returns: `{1 [[0 "a"]]}`
 */
export function checkLogs(
  operations: readonly RecordedOperation[],
  initial?: Data,
): ReturnType<Findings["report"]> {
  const findings = createFindings(ONE_LOG, ({ input, output }) => JSON.stringify(output ?? input));
  const all = (initial ?? null) === null ? operations : [sentBefore(initial as Data), ...operations];
  const read = all.map((operation) => ({ operation, parts: readLogOperation(operation) }));
  const names = new Set(operations.map(({ f }) => f));
  // A consumer that subscribes may be moved to another offset between any two polls.
  const keepsPosition = names.has("assign") && !names.has("subscribe");
  const checker = new LogChecker(findings);
  checker.recordSenders(read);
  checker.recordOffsets(read);
  checker.checkClientOrder(read, keepsPosition);
  checker.checkLosses();
  if (!read.some(({ parts }) => parts.some(({ isSend, messages }) => !isSend && messages.length > 0))) {
    findings.leaveUndecided("no poll returned a message");
  }
  findings.count(
    "transactions whose isolation from each other is not checked",
    read.filter(({ operation, parts }) => operation.line > 0 && parts.length > 1).length,
  );
  return findings.report();
}

interface LogOperation {
  readonly operation: RecordedOperation;
  readonly parts: readonly LogPart[];
}

/**
 * Reconstructs the log of each key from the operations, and reports contradictions. Call its public methods
 * in their order.
 */
class LogChecker {
  private readonly findings: Findings;
  private readonly logs = new Map<string, Log>();
  /** The known offsets of each key, in ascending order. */
  private readonly offsetsOf = new Map<string, readonly number[]>();
  /** The last offset that each client sent and polled, by client and then by key. */
  private readonly positions = {
    send: new Map<string, Map<string, Position>>(),
    poll: new Map<string, Map<string, Position>>(),
  };

  constructor(findings: Findings) {
    this.findings = findings;
  }

  recordSenders(operations: readonly LogOperation[]): void {
    for (const { operation, parts } of operations) {
      for (const { key, value } of parts.flatMap((part) => (part.isSend ? part.messages : []))) {
        const { senders, failedSenders } = this.logOf(key);
        const text = canonicalText(value);
        if (operation.result === "fail") failedSenders.set(text, operation);
        else pushTo(senders, text, operation);
      }
    }
  }

  recordOffsets(operations: readonly LogOperation[]): void {
    for (const { operation, parts } of operations) {
      for (const part of parts)
        for (const message of part.messages) this.recordMessage(operation, part, message);
    }
    for (const [key, { atOffset }] of this.logs) {
      const ascending = [...atOffset.keys()].sort((a, b) => a - b);
      this.offsetsOf.set(key, ascending);
    }
  }

  /** @param keepsPosition whether a client's poll must continue where its previous poll ended */
  checkClientOrder(operations: readonly LogOperation[], keepsPosition: boolean): void {
    for (const { operation, parts } of operations) {
      const { f, process, result } = operation;
      if (!keepsPosition || result !== "ok" || f === "assign" || f === "crash")
        this.positions.poll.delete(process);
      if (result !== "ok") continue;
      this.checkOrder(operation, parts, "send");
      this.checkOrder(operation, parts, "poll");
    }
  }

  checkLosses(): void {
    for (const [key, log] of this.logs) this.checkLost(key, log);
  }

  private logOf(key: string): Log {
    return memoized(this.logs, key, () => ({
      senders: new Map(),
      failedSenders: new Map(),
      atOffset: new Map(),
      placesOf: new Map(),
      polledSomewhere: new Set(),
    }));
  }

  private recordMessage(
    operation: RecordedOperation,
    { isSend }: LogPart,
    { key, offset, value }: Message,
  ): void {
    const { senders, failedSenders, atOffset, placesOf, polledSomewhere } = this.logOf(key);
    const text = canonicalText(value);
    const sent = senders.get(text) ?? [];
    if (!isSend) {
      if (offset === null) polledSomewhere.add(text);
      const failed = failedSenders.get(text);
      const found = `T1 polled ${text} from key ${key}`;
      if (sent.length > 0) {
        if (sent.every((sender) => sender === operation))
          this.findings.forbid("precommitted-read", `${found}, which it was sending itself`, [operation]);
      } else if (failed === undefined)
        this.findings.forbid("unexpected-message", `${found}, which nobody had sent`, [operation]);
      else
        this.findings.forbid("aborted-read", `${found}, but T2 had failed to send it`, [operation, failed]);
    }
    if (offset === null) return;
    const there = atOffset.get(offset);
    if (there === undefined) atOffset.set(offset, { text, operation });
    else if (there.text !== text) {
      const summary = `offset ${offset} of key ${key} has ${there.text} for T1 and ${text} for T2`;
      this.findings.forbid("inconsistent-offsets", summary, [there.operation, operation]);
    }
    const places = memoized(placesOf, text, () => new Map());
    if (!places.has(offset) && places.size < Math.max(1, sent.length)) {
      places.set(offset, { offset, operation, isPolled: false });
    }
    const known = (places.get(offset) ?? places.values().next().value) as Place;
    if (!isSend) known.isPolled = true;
    else if (known.offset === offset && operation.result === "ok") known.sender = operation;
    if (known.offset !== offset) {
      const summary = `${text} is in the log of key ${key} at offset ${known.offset} for T1, and at ${offset} for T2`;
      this.findings.forbid("duplicate", summary, [known.operation, operation]);
    }
  }

  /** Checks that a client's sends or polls advance through the log, and that its polls skip no message. */
  private checkOrder(operation: RecordedOperation, parts: readonly LogPart[], f: "send" | "poll"): void {
    const { positions, offsetsOf } = this;
    const latest = memoized(positions[f], operation.process, () => new Map());
    for (const { key, offset } of parts
      .filter(({ isSend }) => isSend === (f === "send"))
      .flatMap(({ messages }) => messages)) {
      if (offset === null) continue;
      const before = latest.get(key);
      latest.set(key, { offset, operation });
      if (before === undefined) continue;
      const shown = [...new Set([before.operation, operation])];
      const who = shown.length === 1 ? "T1" : "between T1 and T2 a client";
      const moved = `from offset ${before.offset} to ${offset} of key ${key}`;
      const offsets = offsetsOf.get(key) ?? [];
      if (offset <= before.offset)
        this.findings.forbid(`nonmonotonic-${f}`, `${who} went back ${moved}`, shown);
      else if (f === "poll" && (offsets[countUpTo(offsets, before.offset)] as number) < offset) {
        this.findings.forbid(
          "poll-skip",
          `${who} went ${moved}, and skipped the messages between them`,
          shown,
        );
      }
    }
  }

  /** Reports acknowledged messages that nobody polled, although a higher offset was polled. */
  private checkLost(key: string, { placesOf, polledSomewhere }: Log): void {
    const placed = [...placesOf].flatMap(([text, places]) =>
      Array.from(places.values(), (each) => ({
        ...each,
        text,
        isPolled: each.isPolled || polledSomewhere.has(text),
      })),
    );
    const highest = placed.reduce(
      (most, { offset, isPolled }) => (isPolled ? Math.max(most, offset) : most),
      -1,
    );
    for (const { text, offset, isPolled, sender } of placed) {
      if (isPolled || sender === undefined) continue;
      if (offset > highest) {
        this.findings.count("acknowledged messages after the last one that was polled, which may be lost", 1);
        continue;
      }
      const summary = `T1 sent ${text} to offset ${offset} of key ${key}; others polled up to offset ${highest}, and nobody got it`;
      this.findings.forbid("lost-write", summary, [sender]);
    }
  }
}

/** Turns the initial messages into an indeterminate send, so that they may be polled but need not be. */
function sentBefore(initial: Data): RecordedOperation {
  if (typeof initial !== "object" || initial === null || Array.isArray(initial)) {
    throw new HistoryProblem(
      1,
      `--initial: expected the messages of each key, as {1 [[0 "a"]]}, got ${JSON.stringify(initial)}`,
    );
  }
  const polled: RecordedOperation = {
    ...IN_THE_BEGINNING,
    f: "send",
    input: [["poll", initial]],
    result: "indeterminate",
  };
  const messages = readLogOperation(polled).flatMap((part) => part.messages);
  return { ...polled, input: messages.map(({ key, offset, value }) => ["send", key, [offset, value]]) };
}

interface Log {
  /** For each value, the sends of it that did not fail. */
  readonly senders: Map<string, RecordedOperation[]>;
  readonly failedSenders: Map<string, RecordedOperation>;
  readonly atOffset: Map<number, { readonly text: string; readonly operation: RecordedOperation }>;
  /** The offsets of each value. A value has at most one offset per send, or one if it was never sent. */
  readonly placesOf: Map<string, Map<number, Place>>;
  /** Values that a poll returned without an offset. */
  readonly polledSomewhere: Set<string>;
}

interface Place extends Position {
  /** The operation whose send of the value to this offset was acknowledged. */
  sender?: RecordedOperation;
  isPolled: boolean;
}

interface Position {
  readonly offset: number;
  readonly operation: RecordedOperation;
}
