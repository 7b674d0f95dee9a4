/**
 * The page data for a run of Node.js programs, in addition to its events. Calls are identified by their index
 * in `calls`.
 */
export interface PagePrograms {
  readonly calls: readonly PageCall[];
  /** The source lines around each call site, by file and line number. */
  readonly sources: Readonly<Record<string, Readonly<Record<number, string>>>>;
}

export interface PageMoment {
  readonly timeUs: number;
  /** The index of the last event before this moment, or -1 if there is none. */
  readonly event: number;
}

export interface PageFrame {
  readonly file: string;
  readonly line: number;
  readonly function: string | null;
}

export interface PageCall {
  readonly id: number;
  readonly from: number;
  /** The index of the receiving machine, or -1 if no machine has that address. */
  readonly to: number;
  readonly protocol: string;
  /** One-line summaries of the request (`text`) and its result (`outcome`). */
  readonly text: string;
  readonly outcome: string;
  /** How the call ended. `unanswered` means that the caller waited for a response but never read one. */
  readonly result: "ok" | "error" | "unanswered";
  readonly isHousekeeping: boolean;
  /** Whether this is an idle poll: a worker asked for work and received none. */
  readonly isIdle: boolean;
  /**
   * For a database write, a summary derived from its statement and response, such as
   * `orders: 1 row inserted`.
   */
  readonly change: string | null;
  /** The operation that the call belongs to, or a machine's background work. */
  readonly group: string;
  /** The nesting depth: the number of enclosing calls that were waiting for this one. */
  readonly depth: number;
  /** The full request, with headers and body. */
  readonly request: string;
  readonly answer: string | null;
  readonly calledUs: number;
  readonly sentAt: PageMoment;
  readonly receivedAt: PageMoment | null;
  readonly answeredAt: PageMoment | null;
  readonly endedAt: PageMoment | null;
  readonly stack: readonly PageFrame[];
  readonly source: PageFrame | null;
}

export interface PageStep extends PageMoment {
  readonly machine: string | null;
  readonly operation: string | null;
  /** The index of the step's call, or null if the step is a fault or program output. */
  readonly call: number | null;
  readonly text: string;
  readonly outcome: string | null;
  readonly source: PageFrame | null;
  /**
   * The name of the fault that was injected into this call, `again` if the call is a retry, or otherwise "".
   */
  readonly mark: string;
}

/** A database row that a trial changed, as read from the database. */
export interface PageRow {
  readonly table: string;
  readonly change: "inserted" | "updated" | "deleted";
  /** The row's primary key, such as `id 7`. */
  readonly key: string;
  readonly fields: readonly {
    readonly name: string;
    readonly before: string | null;
    readonly after: string | null;
  }[];
  /** The indices of the calls that wrote to this row's table. */
  readonly writers: readonly number[];
}

/** The sequence of calls that led to one violation. */
export interface PageStory {
  readonly steps: readonly PageStep[];
  readonly observation: string | null;
  readonly alternatives: readonly { readonly text: string; readonly call: number }[];
  /** The call to show first. */
  readonly call: number | null;
  readonly race: PageRace | null;
  /** The rows that changed, or null unless the violation comes from a trial. */
  readonly rows: readonly PageRow[] | null;
}

export interface PageRace {
  readonly actors: readonly [string, string];
  /** The calls of both racing requests, in the order in which they completed. */
  readonly rows: readonly { readonly call: number; readonly side: 0 | 1 }[];
  /** The call at which the two racing requests conflict. */
  readonly crossing: number;
  readonly note: string;
}

export const LINES_AROUND = 6;
