/** What reading a history shows besides its operations. Readers write it, as they go. */
export interface Remarks {
  /** Events that are no client's doing: those of the nemesis. */
  asideCount: number;
  /** Transactions of which only the answer is there. */
  uncalledCount: number;
  /** Where an event is earlier than one of a line before it, by its time; null while all are in order. */
  disorder: Disorder | null;
  /** The names of fields that were passed over and might matter. */
  readonly strangeNames: Set<string>;
}

export interface Disorder {
  /** How many events are earlier than one before them. */
  readonly count: number;
  /** The line of the first of them, and the line that it should come before. */
  readonly line: number;
  readonly laterLine: number;
}

export function createRemarks(): Remarks {
  return { asideCount: 0, uncalledCount: 0, disorder: null, strangeNames: new Set() };
}

/** What says which came first: the lines, or the times in them. */
export type Order = "lines" | "times";

export interface ReadOptions {
  /** Without it the lines, and times that contradict them are remarked. */
  readonly order?: Order | undefined;
  /** Whether events are put in the order of their times before they are paired, which takes holding all of them. */
  readonly isSorting?: boolean;
  readonly remarks?: Remarks;
  /** Whether events may lack a process, where it does not matter who did what. Transactions always may. */
  readonly allowsUnnamed?: boolean;
}
