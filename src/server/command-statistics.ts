/**
 * The call counts, durations and errors of each command, for the `commandstats` and `errorstats` sections of
 * INFO.
 */

export interface CommandCounts {
  calls: number;
  /** The total time from the start of each call to its reply. */
  totalMs: number;
  /** The number of calls rejected before execution, for example for wrong arity. */
  refusals: number;
  failures: number;
}

/** The limit on distinct error prefixes that are counted, because scripts can invent any number of them. */
const KINDS_MAX = 128;

export class CommandStatistics {
  readonly commands = new Map<string, CommandCounts>();
  /** Error counts, keyed by the first word of the error message. */
  readonly errors = new Map<string, number>();

  of(name: string): CommandCounts {
    const known = this.commands.get(name);
    if (known !== undefined) return known;
    const use: CommandCounts = { calls: 0, totalMs: 0, refusals: 0, failures: 0 };
    this.commands.set(name, use);
    return use;
  }

  noteError(message: string): void {
    const [kind = ""] = message.split(" ", 1);
    const count = this.errors.get(kind) ?? 0;
    if (count > 0 || this.errors.size < KINDS_MAX) this.errors.set(kind, count + 1);
  }

  reset(): void {
    this.errors.clear();
    for (const use of this.commands.values()) {
      Object.assign(use, { calls: 0, totalMs: 0, refusals: 0, failures: 0 } satisfies CommandCounts);
    }
  }
}
