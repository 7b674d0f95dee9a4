/**
 * A call between programs: its caller, receiver, request and outcome, and the line of the user's code that
 * made it. It is plain data without secrets. `sim/services/calls` decodes calls from the bytes of
 * connections. Calls are stored beside the events of a trace, and are not included in its hash.
 */

/**
 * The protocol of a call. `tcp` means unrecognized bytes, or a failed connection attempt. `disk` is a write
 * to a file or to SQLite, which only the search for partial failures records.
 */
export type CallProtocol =
  "http" | "http2" | "grpc" | "websocket" | "postgres" | "redis" | "mysql" | "mongodb" | "tcp" | "disk";

/**
 * The outcome of a call, as its caller sees it. `receivedAt` and `answeredAt` show how far it got.
 *
 * - `answered`: the caller read the response, which may be an error.
 * - `delivered`: the receiver read a message that needs no response.
 * - `late`: the receiver responded, but the caller gave up before the response arrived.
 * - `abandoned`: the caller gave up, and no response was ever sent.
 * - `reset`: the connection broke or the receiver closed it, before the response arrived.
 * - `crashed`: the caller's program ended while it waited.
 * - `refused`: the connection could not be made.
 * - `lost`: the request or its response was still in flight when the run ended.
 * - `open`: the receiver has not responded yet.
 */
export type CallFate =
  "answered" | "delivered" | "late" | "abandoned" | "reset" | "crashed" | "refused" | "lost" | "open";

/** A point in time during a run, with its position in the trace. */
export interface CallMoment {
  readonly timeUs: number;
  /** The index of the last trace event before this moment, or -1. */
  readonly event: number;
  /** A sequence number that orders the moments of all calls, even within one microsecond. */
  readonly order: number;
}

/** A location in the user's original source code. */
export interface SourceLine {
  /** The path, relative to the folder in which the command was started. */
  readonly file: string;
  /** The line number, counted from 1. */
  readonly line: number;
  readonly column: number;
  readonly function: string | null;
}

export interface CodeExcerpt {
  /** The number of the first line, counted from 1. */
  readonly firstLine: number;
  readonly lines: string[];
}

/** A request or a response. */
export interface CallMessage {
  /** One line, such as `POST payments/charges {"order":"c5#1"}`, `SET k 1` or `UPDATE 1`. */
  readonly summary: string;
  /** The HTTP or gRPC headers, with lowercase names. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The body, the statement with its values, or the rows. A long one is cut and ends with `…`. */
  readonly body?: string;
}

export interface CallAnswer extends CallMessage {
  /** The response status, without values: `201`, `UPDATE`, `23505`, `nil`. */
  readonly status: string;
  readonly isError: boolean;
  /**
   * Set if a database reports that it has changed nothing. `no-match`: it found no row or key to return or to
   * write. `same-values`: the documents that it found already had the new values, which only MongoDB reports.
   */
  readonly noChange?: "no-match" | "same-values";
}

/** What a database call asks for, as far as its request shows. A call may hold several statements. */
export interface DatabaseAction {
  /**
   * True if it has a statement that only controls transactions, such as `BEGIN`, `SAVEPOINT`, `EXEC` or
   * `commitTransaction`.
   */
  readonly isControl?: boolean;
  /**
   * How it ends the transaction in which it is sent. `prepare` is the first phase of PostgreSQL's two-phase
   * commit.
   */
  readonly ends?: "commit" | "rollback" | "prepare";
  /**
   * True if it leaves a new transaction open on its connection. `COMMIT AND CHAIN` both ends one and begins
   * one.
   */
  readonly begins?: boolean;
  /** True if it rolls back to a savepoint. */
  readonly undoesPart?: boolean;
  /**
   * How it writes. `append` adds to a list or stream of Redis, and `mixed` is `MERGE` or several kinds of
   * writes.
   */
  readonly write?: "insert" | "insert-or-ignore" | "upsert" | "update" | "delete" | "append" | "mixed";
}

/** The data that a call reads and writes, as far as its request shows. */
export interface CallAccess {
  /** The tables, collections, keys or paths that the call reads. */
  readonly reads: readonly string[];
  readonly writes: readonly string[];
}

export interface Call {
  /** The call's index among the calls of the run. */
  readonly id: number;
  readonly protocol: CallProtocol;
  readonly isEncrypted: boolean;
  /** The calling machine. `to` is the receiving machine. */
  readonly from: string;
  readonly to: string;
  /** Calls on the same connection have the same number. */
  readonly connection: number;
  /** The route or statement without its values, the same in every run: `GET /orders/:id`, `SET lock:*`. */
  readonly kind: string;
  /**
   * True for calls that a client library makes by itself, such as logging in, preparing a statement or
   * sending a ping.
   */
  readonly isHousekeeping: boolean;
  readonly request: CallMessage;
  /** The response that the receiver sent, even if the caller never read it. */
  readonly answer: CallAnswer | null;
  readonly access: CallAccess;
  /** Set only for calls to PostgreSQL, MySQL, Redis and MongoDB. */
  readonly action?: DatabaseAction;
  readonly fate: CallFate;
  /** The error code that goes with `reset` and `refused`, if there is one. */
  readonly problem: string | null;
  /** When the code in `stack` ran. The request may then wait for a connection. */
  readonly calledUs: number;
  /** When the caller wrote the request. */
  readonly sentAt: CallMoment;
  /** When the receiving program had read the whole request. */
  readonly receivedAt: CallMoment | null;
  /** When the receiver had written the response. */
  readonly answeredAt: CallMoment | null;
  /** When the caller read the response, gave up, crashed or saw a connection reset. */
  readonly endedAt: CallMoment | null;
  /** The client operation that caused the call, such as `c5#1`. Null for background work. */
  readonly operation: string | null;
  /** The operation, or the round of background work, as in `TraceEvent.activity`. */
  readonly activity: string;
  /** The call that `from` was serving when it made this one. */
  readonly parent: number | null;
  /** The id of the call that began this call's database transaction. That first call has its own id here. */
  readonly transaction: number | null;
  /**
   * The stack frames of the user's code that made the call, innermost first, across `await`. Empty if there
   * are none.
   */
  readonly stack: readonly SourceLine[];
  /**
   * The stack frame to show in reports: the innermost one, skipping helper functions that make calls of
   * several kinds.
   */
  readonly source: SourceLine | null;
}

/** A change of a file that was not synced, and that a crash has undone in whole or in part. */
export interface LostWrite {
  readonly machine: string;
  readonly what: "write" | "rename" | "removal";
  /**
   * The path, relative to the folder in which the command was started, or absolute if it is outside that
   * folder.
   */
  readonly file: string;
  readonly operation: string | null;
  readonly source: SourceLine | null;
  readonly writtenAt: CallMoment;
  readonly lostAt: CallMoment;
}

/** An error that has ended a program. */
export interface UncaughtError {
  /** The index of the trace event that reports the program's exit. */
  readonly event: number;
  /** The error's text, as the violation quotes it. */
  readonly text: string;
  /** The innermost line of the user's code in the stack of the error or of its cause. */
  readonly source: Pick<SourceLine, "file" | "line"> | null;
}

export interface RecordedCalls {
  /**
   * The calls between programs, in the order in which they were made. The hash of a trace does not cover
   * them.
   */
  readonly calls: readonly Call[];
  /** The unsynced file changes that crashes have undone. Set only for programs. */
  readonly lostWrites?: readonly LostWrite[];
  readonly uncaught?: readonly UncaughtError[];
  /**
   * Returns a copy of logs or operations with all secrets hidden, including those seen only in calls. Set
   * only for programs.
   */
  readonly hideSecrets?: <T>(data: T) => T;
}

/** Receives the decoded calls of a run of programs. */
export interface CallSink {
  /** The number of events in the trace so far. */
  eventCount(): number;
  /** Called when the run is over. */
  recorded(calls: RecordedCalls): void;
}
