/**
 * A call: who asked whom for what, what came of it, and which line of the user's code made it. Plain data, without
 * secrets. `sim/services/calls` decodes calls from the bytes of connections. They lie beside the events of a trace, and its
 * hash does not cover them.
 */

/** `tcp` stands for bytes that no decoder knows, and for a connection that could not be made. `disk` is a write to a file or to SQLite, which only the search for partial failures sees. */
export type CallProtocol =
  "http" | "http2" | "grpc" | "websocket" | "postgres" | "redis" | "mysql" | "mongodb" | "tcp" | "disk";

/**
 * What came of a call, for its caller. `receivedAt` and `answeredAt` tell how far it got.
 *
 * - `answered`: the caller read the answer, which may be an error.
 * - `delivered`: the receiver read a message that needs no answer.
 * - `late`: the receiver answered, but the caller gave up before it had the answer.
 * - `abandoned`: the caller gave up, and no answer was ever sent.
 * - `reset`: the connection broke or the receiver closed it, before the caller had the answer.
 * - `crashed`: the caller's program ended while it waited.
 * - `refused`: the connection could not be made.
 * - `lost`: the request or its answer was still under way when the run ended.
 * - `open`: the receiver has not answered yet.
 */
export type CallFate =
  "answered" | "delivered" | "late" | "abandoned" | "reset" | "crashed" | "refused" | "lost" | "open";

/** A place in a run. */
export interface CallMoment {
  readonly timeUs: number;
  /** The index of the last event of the trace before it, or -1. */
  readonly event: number;
  /** Orders all moments of all calls, also within one microsecond. */
  readonly order: number;
}

/** A place in the user's code, as it was written. */
export interface SourceLine {
  /** Relative to the folder in which the command was started. */
  readonly file: string;
  /** From 1. */
  readonly line: number;
  readonly column: number;
  readonly function: string | null;
}

/** Some lines of a source file. */
export interface CodeExcerpt {
  /** From 1. */
  readonly firstLine: number;
  readonly lines: string[];
}

/** A request or an answer. */
export interface CallMessage {
  /** One line, such as `POST payments/charges {"order":"c5#1"}`, `SET k 1` or `UPDATE 1`. */
  readonly summary: string;
  /** Of HTTP and gRPC, with names in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The body, the statement with its values, or the rows. A long one is cut and ends with `…`. */
  readonly body?: string;
}

export interface CallAnswer extends CallMessage {
  /** The kind of answer, without values: `201`, `UPDATE`, `23505`, `nil`. */
  readonly status: string;
  readonly isError: boolean;
}

/** What a call touches, as far as its request tells. */
export interface CallAccess {
  /** Tables, collections, keys or paths. */
  readonly reads: readonly string[];
  readonly writes: readonly string[];
}

export interface Call {
  /** Its index among the calls of the run. */
  readonly id: number;
  readonly protocol: CallProtocol;
  readonly isEncrypted: boolean;
  /** Machines. */
  readonly from: string;
  readonly to: string;
  /** Calls on the same connection have the same number. */
  readonly connection: number;
  /** The route or statement without its values, the same in every run: `GET /orders/:id`, `SET lock:*`. */
  readonly kind: string;
  /** True for what a client library says by itself: logging in, preparing a statement, a ping. */
  readonly isHousekeeping: boolean;
  readonly request: CallMessage;
  /** What the receiver sent, also if the caller never read it. */
  readonly answer: CallAnswer | null;
  readonly access: CallAccess;
  readonly fate: CallFate;
  /** The error code that goes with `reset` and `refused`, if there is one. */
  readonly problem: string | null;
  /** When the code in `stack` ran. The request may then wait for a connection. */
  readonly calledUs: number;
  /** When the caller wrote the request. */
  readonly sentAt: CallMoment;
  /** When the receiving program had read all of it. */
  readonly receivedAt: CallMoment | null;
  /** When the receiver had written the answer. */
  readonly answeredAt: CallMoment | null;
  /** When the caller read the answer, gave up, crashed or learned of a reset. */
  readonly endedAt: CallMoment | null;
  /** The client operation that caused it, such as `c5#1`. Null for background work. */
  readonly operation: string | null;
  /** The operation, or the round of background work, as in `TraceEvent.activity`. */
  readonly activity: string;
  /** The call that `from` was serving when it made this one. */
  readonly parent: number | null;
  /** The call that began its database transaction, which has its own id here. */
  readonly transaction: number | null;
  /** The user's code that made it, innermost first, across `await`. Empty if none did. */
  readonly stack: readonly SourceLine[];
  /** The frame of `stack` to show: the innermost that is not a wrapper around calls of several kinds. */
  readonly source: SourceLine | null;
}

/** A change of a file that was not synced, and that a crash has undone in whole or in part. */
export interface LostWrite {
  readonly machine: string;
  readonly what: "write" | "rename" | "removal";
  /** As in `SourceLine`, or absolute if it is outside that folder. */
  readonly file: string;
  readonly operation: string | null;
  readonly source: SourceLine | null;
  readonly writtenAt: CallMoment;
  readonly lostAt: CallMoment;
}

/** An error that has ended a program. */
export interface UncaughtError {
  /** The index of the event that reports the end. */
  readonly event: number;
  /** As the violation quotes it. */
  readonly text: string;
  /** The innermost line of the user in its stack, or in that of its cause. */
  readonly source: Pick<SourceLine, "file" | "line"> | null;
}

export interface RecordedCalls {
  /** The calls between programs, in the order in which they were made. The hash of a trace does not cover them. */
  readonly calls: readonly Call[];
  /** Only for programs. */
  readonly lostWrites?: readonly LostWrite[];
  readonly uncaught?: readonly UncaughtError[];
  /** Returns a copy of logs or operations without secrets, also without those seen only in calls. Only for programs. */
  readonly hideSecrets?: <T>(data: T) => T;
}

/** Asks a run of programs for its calls. */
export interface CallSink {
  /** How many events the trace has by now. */
  eventCount(): number;
  /** Called when the run is over. */
  recorded(calls: RecordedCalls): void;
}
