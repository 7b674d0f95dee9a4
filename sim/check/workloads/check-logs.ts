import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { canonicalText } from "../models/call.ts";
import type { TransactionFinding, TransactionReport } from "../transactions/transaction-report.ts";
import { type LogPart, type Message, readLogOperation } from "./read-log-operation.ts";

type LogAnomaly =
  | "aborted-read"
  | "unexpected-message"
  | "inconsistent-offsets"
  | "duplicate"
  | "lost-write"
  | "precommitted-read"
  | "poll-skip"
  | "nonmonotonic-poll"
  | "nonmonotonic-send";

const FINDINGS_MAX = 3;
const DID_LENGTH_MAX = 100;

/**
 * Whether logs such as those of Kafka hold what was sent to them, after the definitions of Jepsen's test: each key has one
 * log, in which each offset has one message, and each message one offset. A value that was sent several times is as
 * many messages.
 *
 * @param initial the messages that are there in the beginning, as a poll returns them: `{1 [[0 "a"]]}`
 */
export function checkLogs(operations: readonly RecordedOperation[], initial?: Data): TransactionReport {
  const counts = new Map<string, number>();
  const findings: TransactionFinding[] = [];
  const report = (anomaly: LogAnomaly, summary: string, shown: readonly RecordedOperation[]): void => {
    const count = (counts.get(anomaly) ?? 0) + 1;
    counts.set(anomaly, count);
    if (count <= FINDINGS_MAX) findings.push(findingOf(anomaly, summary, shown));
  };
  const logs = new Map<string, Log>();
  const logOf = (key: string): Log => {
    const log = logs.get(key) ?? {
      senders: new Map(),
      failedSenders: new Map(),
      atOffset: new Map(),
      placesOf: new Map(),
      polledSomewhere: new Set(),
    };
    logs.set(key, log);
    return log;
  };
  const all = (initial ?? null) === null ? operations : [sentBefore(initial as Data), ...operations];
  const read = all.map((operation) => ({ operation, parts: readLogOperation(operation) }));
  for (const { operation, parts } of read) {
    for (const { key, value } of parts.flatMap((part) => (part.isSend ? part.messages : []))) {
      const { senders, failedSenders } = logOf(key);
      const text = canonicalText(value);
      if (operation.result === "fail") failedSenders.set(text, operation);
      else if (senders.has(text)) senders.get(text)?.push(operation);
      else senders.set(text, [operation]);
    }
  }
  for (const { operation, parts } of read) {
    for (const part of parts) for (const message of part.messages) place(operation, part, message);
  }
  for (const { operation, parts } of read) checkOrder(operation, parts);
  for (const [key, log] of logs) checkLost(key, log);
  return { expected: "one log for each key", levels: [], anomalies: Object.fromEntries(counts), findings };

  function place(operation: RecordedOperation, { isSend }: LogPart, { key, offset, value }: Message): void {
    const { senders, failedSenders, atOffset, placesOf, polledSomewhere } = logOf(key);
    const text = canonicalText(value);
    const sent = senders.get(text) ?? [];
    if (!isSend) {
      if (offset === null) polledSomewhere.add(text);
      const failed = failedSenders.get(text);
      const found = `T1 polled ${text} from key ${key}`;
      if (sent.length > 0) {
        if (sent.every((sender) => sender === operation))
          report("precommitted-read", `${found}, which it was sending itself`, [operation]);
      } else if (failed === undefined)
        report("unexpected-message", `${found}, which nobody had sent`, [operation]);
      else report("aborted-read", `${found}, but T2 had failed to send it`, [operation, failed]);
    }
    if (offset === null) return;
    const there = atOffset.get(offset);
    if (there === undefined) atOffset.set(offset, { text, operation });
    else if (there.text !== text) {
      const summary = `offset ${offset} of key ${key} has ${there.text} for T1 and ${text} for T2`;
      report("inconsistent-offsets", summary, [there.operation, operation]);
    }
    const places = placesOf.get(text) ?? new Map<number, Place>();
    placesOf.set(text, places);
    if (!places.has(offset) && places.size < Math.max(1, sent.length)) {
      places.set(offset, { offset, operation, isPolled: false });
    }
    const known = (places.get(offset) ?? places.values().next().value) as Place;
    if (!isSend) known.isPolled = true;
    else if (known.offset === offset && operation.result === "ok") known.sender = operation;
    if (known.offset !== offset) {
      const summary = `${text} is in the log of key ${key} at offset ${known.offset} for T1, and at ${offset} for T2`;
      report("duplicate", summary, [known.operation, operation]);
    }
  }

  /** Within one operation messages come in the order of the log, and polls leave none out. */
  function checkOrder(operation: RecordedOperation, parts: readonly LogPart[]): void {
    for (const isSend of [true, false]) {
      const latest = new Map<string, number>();
      for (const { key, offset } of parts
        .filter((part) => part.isSend === isSend)
        .flatMap(({ messages }) => messages)) {
        if (offset === null) continue;
        const before = latest.get(key);
        latest.set(key, offset);
        if (before === undefined) continue;
        const moved = `from offset ${before} to ${offset} of key ${key}`;
        if (offset <= before) {
          const anomaly = isSend ? "nonmonotonic-send" : "nonmonotonic-poll";
          report(anomaly, `T1 went back ${moved}`, [operation]);
        } else if (!isSend && hasBetween(key, before, offset)) {
          report("poll-skip", `T1 went ${moved}, and left out what is between them`, [operation]);
        }
      }
    }
  }

  function hasBetween(key: string, from: number, to: number): boolean {
    const { atOffset } = logOf(key);
    for (let offset = from + 1; offset < to; offset++) if (atOffset.has(offset)) return true;
    return false;
  }

  /** What was sent below the highest offset that anybody polled, and polled by nobody. */
  function checkLost(key: string, { placesOf, polledSomewhere }: Log): void {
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
      if (offset > highest || isPolled || sender === undefined) continue;
      const summary = `T1 sent ${text} to offset ${offset} of key ${key}; others polled up to offset ${highest}, and nobody got it`;
      report("lost-write", summary, [sender]);
    }
  }
}

/** Nobody has to poll what was there before. */
function sentBefore(initial: Data): RecordedOperation {
  if (typeof initial !== "object" || initial === null || Array.isArray(initial)) {
    throw new HistoryProblem(
      1,
      `--initial: expected the messages of each key, as {1 [[0 "a"]]}, got ${JSON.stringify(initial)}`,
    );
  }
  const polled: RecordedOperation = {
    line: 0,
    process: "in the beginning",
    f: "send",
    key: null,
    input: [["poll", initial]],
    output: null,
    result: "indeterminate",
    callAt: -1,
    returnAt: -1,
  };
  const messages = readLogOperation(polled).flatMap((part) => part.messages);
  return { ...polled, input: messages.map(({ key, offset, value }) => ["send", key, [offset, value]]) };
}

interface Log {
  /** By value: one for each send that did not fail. */
  readonly senders: Map<string, RecordedOperation[]>;
  readonly failedSenders: Map<string, RecordedOperation>;
  readonly atOffset: Map<number, { readonly text: string; readonly operation: RecordedOperation }>;
  /** By value, then by offset: no more of them than it had senders, or else one. */
  readonly placesOf: Map<string, Map<number, Place>>;
  /** Values that a poll returned without an offset. */
  readonly polledSomewhere: Set<string>;
}

interface Place {
  readonly offset: number;
  /** The first that had the value there. */
  readonly operation: RecordedOperation;
  /** Who was told that it had sent the value there. */
  sender?: RecordedOperation;
  isPolled: boolean;
}

function findingOf(
  anomaly: LogAnomaly,
  summary: string,
  shown: readonly RecordedOperation[],
): TransactionFinding {
  return {
    anomaly,
    breaks: "the log",
    isForbidden: true,
    summary,
    transactions: shown.map(({ line, process, result, input, output }, index) => {
      const did = JSON.stringify(output ?? input);
      return {
        name: `T${index + 1}`,
        line,
        process,
        result,
        did: did.length > DID_LENGTH_MAX ? `${did.slice(0, DID_LENGTH_MAX)}...` : did,
      };
    }),
    cycles: [],
    notes: [],
  };
}
