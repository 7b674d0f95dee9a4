import { excerpt, HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { keyText } from "../formats/history-event.ts";

export interface Message {
  readonly key: string;
  /** The message's offset, or null if none was reported. */
  readonly offset: number | null;
  readonly value: Data;
}

/** One step of a log operation: a send, or a poll with all messages that it returned. */
export interface LogPart {
  readonly isSend: boolean;
  readonly messages: readonly Message[];
}

/**
 * Whether a value is a list of steps such as `[:send 1 5]` and `[:poll {1 [[0 5]]}]`, as in Jepsen's Kafka
 * test.
 */
export function isLogValue(value: Data): boolean {
  return (
    Array.isArray(value) &&
    value.length > 0 &&
    value.every(
      (part) => Array.isArray(part) && (part[0] === "poll" || (part[0] === "send" && part.length === 3)),
    )
  );
}

/**
 * Parses the sends and polls of an operation. Without a response, its sends have no offset and its polls are
 * empty.
 *
 * @throws HistoryProblem
 */
export function readLogOperation({ f: name, result, input, output, line }: RecordedOperation): LogPart[] {
  const value = result === "ok" ? (output ?? input) : input;
  if (!isLogValue(value)) {
    const isEmpty = value === null || (Array.isArray(value) && value.length === 0);
    if (isEmpty || !["send", "poll", "txn"].includes(name)) return [];
    throw new HistoryProblem(
      line,
      `expected parts such as [:send 1 5] and [:poll], got ${excerpt(JSON.stringify(value))}`,
    );
  }
  return (value as readonly (readonly Data[])[]).map(([f, key = null, sent = null]) => {
    if (f === "send") {
      const placed = Array.isArray(sent) && sent.length === 2 ? (sent as readonly Data[]) : null;
      const offset = placed === null ? null : offsetOf(placed[0] ?? null, line);
      return {
        isSend: true,
        messages: [{ key: keyText(key), offset, value: placed?.[1] ?? sent }],
      };
    }
    const polled =
      typeof key === "object" && key !== null ? Object.entries(key as Readonly<Record<string, Data>>) : [];
    const messages = polled.flatMap(([name, found]) =>
      (Array.isArray(found) ? found : []).map((pair): Message => {
        if (!Array.isArray(pair) || pair.length !== 2) {
          throw new HistoryProblem(
            line,
            `expected pairs of an offset and a message, got ${JSON.stringify(pair)}`,
          );
        }
        return { key: name, offset: offsetOf(pair[0] as Data, line), value: pair[1] as Data };
      }),
    );
    return { isSend: false, messages };
  });
}

function offsetOf(value: Data, line: number): number | null {
  if (value === null || typeof value === "number") return value;
  throw new HistoryProblem(line, `expected an offset, got ${JSON.stringify(value)}`);
}
