/**
 * Tracks the remaining time of a multi-key call. With a deadline, the whole call ends at that deadline.
 * Without one, each key gets the default deadline, but a node that has timed out once is not awaited again.
 * So an outage delays the call by one deadline in total, and not by one for every few keys.
 */
import { type Clock, whileRunning } from "@phyxius/clock";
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
  /** How many of a key's replicas must respond, according to the last error. */
  private needed = 0;

  constructor(parts: CallTimeParts, deadlineMs: Deadline) {
    this.parts = parts;
    this.deadlineMs = deadlineMs;
    this.startMs = whileRunning(parts.clock).now().monoMs;
  }

  /**
   * The time left for the next key in whole milliseconds, or undefined if the call has no deadline. It is at
   * least 1, because 0 would be rejected as an invalid argument.
   */
  get leftMs(): number | Deadline {
    const { deadlineMs } = this;
    // Pass an invalid deadline on unchanged, so that the operation for each key rejects it.
    if (deadlineMs === undefined || !(deadlineMs > 0)) return deadlineMs;
    const passedMs = this.passedMs();
    return passedMs === 0 ? deadlineMs : Math.max(1, Math.ceil(deadlineMs - passedMs));
  }

  private passedMs(): number {
    return whileRunning(this.parts.clock).now().monoMs - this.startMs;
  }

  /**
   * Returns an error if the call has timed out or too few of the key's replicas respond. Returns null if the
   * key is worth trying.
   */
  refusalOf(key: string): UnavailableError | null {
    // An invalid key must be reported as invalid, even after the deadline.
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

  /** Records which nodes did not respond, according to the error of one key. */
  noteError(error: unknown): void {
    if (!(error instanceof UnavailableError || error instanceof IndeterminateError)) return;
    const { answers } = error;
    if (answers === null) return;
    this.needed = answers.needed;
    for (const node of answers.silent) this.silent.add(node);
    for (const node of answers.answered) this.silent.delete(node);
  }
}
