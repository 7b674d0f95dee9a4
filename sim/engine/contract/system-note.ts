import type { JournalNote } from "../world/machines/machine-env.ts";

/** An entry of a machine's journal, with the fields that the harness uses. */
export interface SystemNote extends JournalNote {
  /** How many things the entry reports. Default: 1. */
  readonly amount?: number | undefined;
  /** For an entry about a round of health checks: its results. */
  readonly checked?: readonly CheckedPeer[] | undefined;
  /** For an entry about a new state of something: the `aspect`, what it is the state `of`, and the `state`. */
  readonly becomes?: AspectChange | undefined;
  /** For an entry about an error that the machine has survived, and that only a defect in its code explains. */
  readonly survived?: string | undefined;
  /** For an entry about machines that contradict each other. Only a defect in their code explains it. */
  readonly contradiction?: string | undefined;
}

/** Of machines that contradict each other: the run breaks `no-contradiction`. */
export function contradictionNote(contradiction: string): SystemNote {
  return { type: "contradiction", operation: null, edge: null, data: { contradiction }, contradiction };
}

/** Of an error that the machine has survived: the run breaks `no-unhandled-rejection`. */
export function mistakeNote(survived: string): SystemNote {
  return { type: "mistake", operation: null, edge: null, data: { survived }, survived };
}

/** A health check of a peer, and what the machine concluded. */
export interface CheckedPeer {
  readonly peer: string;
  /** How long the answer took, in milliseconds. Null if there was none. */
  readonly latencyMs: number | null;
  /** The status of the peer from then on. */
  readonly status: string | null;
  /** The mean latency of the peer from then on, in milliseconds. Null before the first measurement. */
  readonly meanMs: number | null;
}

/** For example the leadership (`aspect`) of the key k1 (`of`), and who has it (`state`). */
export interface AspectChange {
  readonly aspect: string;
  readonly of: string;
  /** One of a few words. */
  readonly state: string;
}

/** The name of a state in scenarios and plans, such as `leadership leads`. */
export function stateName({ aspect, state }: Pick<AspectChange, "aspect" | "state">): string {
  return `${aspect} ${state}`;
}
