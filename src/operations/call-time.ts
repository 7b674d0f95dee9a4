/**
 * How long a call for many keys waits. With a deadline it ends then, whatever is left. Without one each key has the usual
 * time, but who has kept silent for that long is not waited for again: an outage costs the call one deadline, and not
 * one for every few keys.
 */
import type { Clock } from "@phyxius/clock";
import { IndeterminateError, UnavailableError } from "../base/errors.ts";
import { keyText } from "../base/key-names.ts";

export interface CallTimeParts {
  readonly clock: Clock;
  readonly ownersOf: (key: string) => readonly string[];
}

export class CallTime<Deadline extends number | undefined> {
  private readonly parts: CallTimeParts;
  private readonly deadlineMs: Deadline;
  private readonly startMs: number;
  private readonly silent = new Set<string>();
  /** How many of a key's replicas have to answer, as the last error said. */
  private needed = 0;

  constructor(parts: CallTimeParts, deadlineMs: Deadline) {
    this.parts = parts;
    this.deadlineMs = deadlineMs;
    this.startMs = parts.clock.now().monoMs;
  }

  /**
   * What the next key has of the deadline, in whole milliseconds; undefined for the usual time. It is at least 1, because 0 would
   * be refused as a wrong argument.
   */
  get leftMs(): number | Deadline {
    const { deadlineMs } = this;
    // What is no deadline is refused with each key, as it is for a single one.
    if (deadlineMs === undefined || !(deadlineMs > 0)) return deadlineMs;
    const passedMs = this.passedMs();
    return passedMs === 0 ? deadlineMs : Math.max(1, Math.ceil(deadlineMs - passedMs));
  }

  private passedMs(): number {
    return this.parts.clock.now().monoMs - this.startMs;
  }

  /** Why the key need not be asked for any more; null if it may be answered. */
  refusalOf(key: string): UnavailableError | null {
    // What is no key is refused as such, however late it is.
    if (typeof key !== "string") return null;
    const { deadlineMs, silent, needed } = this;
    if (deadlineMs !== undefined && deadlineMs > 0 && this.passedMs() >= deadlineMs) {
      return new UnavailableError(
        `${keyText(key)} was not asked for: the call was over after ${deadlineMs} ms; ask for fewer keys, or give it longer`,
      );
    }
    if (silent.size === 0) return null;
    const replicas = this.parts.ownersOf(key);
    if (replicas.filter((replica) => !silent.has(replica)).length >= needed) return null;
    const names = replicas.filter((replica) => silent.has(replica)).join(", ");
    return new UnavailableError(
      `${keyText(key)} was not asked for: ${names} kept silent when other keys of the call were; try again later`,
    );
  }

  /** Learns from what became of a key who keeps silent. */
  noteError(error: unknown): void {
    if (!(error instanceof UnavailableError || error instanceof IndeterminateError)) return;
    const { answers } = error;
    if (answers === null) return;
    this.needed = answers.needed;
    for (const node of answers.silent) this.silent.add(node);
    for (const node of answers.answered) this.silent.delete(node);
  }
}
