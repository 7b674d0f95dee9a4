/** What a page knows of a run of programs, besides its events. Calls are named by their places in `calls`. */
export interface PagePrograms {
  readonly calls: readonly PageCall[];
  /** By file: the lines around those that made calls, by their numbers. */
  readonly sources: Readonly<Record<string, Readonly<Record<number, string>>>>;
}

export interface PageMoment {
  readonly timeUs: number;
  /** The last event before it, or -1. */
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
  /** -1 if no machine has that address. */
  readonly to: number;
  readonly protocol: string;
  /** What was asked, and what came of it, in one line each. */
  readonly text: string;
  readonly outcome: string;
  /** `unanswered`: the caller waited for an answer and read none. */
  readonly result: "ok" | "error" | "unanswered";
  readonly isHousekeeping: boolean;
  /** A worker has asked for work, and got none. */
  readonly isIdle: boolean;
  /** Of a write to a database, from its statement and answer: `orders: 1 row inserted`. */
  readonly change: string | null;
  /** Its operation, or the background work of a machine. */
  readonly group: string;
  /** How many calls were waiting for it. */
  readonly depth: number;
  /** With headers and body. */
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
  /** Null for a fault or for output. */
  readonly call: number | null;
  readonly text: string;
  readonly outcome: string | null;
  readonly source: PageFrame | null;
  /** The fault that a trial has aimed at its call, `again` in a retry, or empty. */
  readonly mark: string;
}

/** A row that a trial has changed, as its store has it. */
export interface PageRow {
  readonly table: string;
  readonly change: "inserted" | "updated" | "deleted";
  /** Such as `id 7`. */
  readonly key: string;
  /** Those that differ. */
  readonly fields: readonly {
    readonly name: string;
    readonly before: string | null;
    readonly after: string | null;
  }[];
  /** The calls that have written to its table. */
  readonly writers: readonly number[];
}

/** How the calls came to one violation. */
export interface PageStory {
  readonly steps: readonly PageStep[];
  readonly observation: string | null;
  readonly alternatives: readonly { readonly text: string; readonly call: number }[];
  /** The call to show first. */
  readonly call: number | null;
  readonly race: PageRace | null;
  /** Null unless it is that of a trial. */
  readonly rows: readonly PageRow[] | null;
}

export interface PageRace {
  readonly actors: readonly [string, string];
  /** In the order in which they were answered. */
  readonly rows: readonly { readonly call: number; readonly side: 0 | 1 }[];
  /** The call at which they cross, and how. */
  readonly crossing: number;
  readonly note: string;
}

/** On each side of a line that made a call. */
export const LINES_AROUND = 6;
