/** How often each command was run, how long that took, and what went wrong: what INFO reports commands and errors. */

export interface CommandUse {
  calls: number;
  /** From the command to its reply. */
  totalMs: number;
  /** Commands that were not run, since they were wrong. */
  refusals: number;
  failures: number;
}

/** With more kinds, which scripts may make up, no new ones are counted. */
const KINDS_MAX = 128;

export class CommandStatistics {
  readonly commands = new Map<string, CommandUse>();
  /** By their first words. */
  readonly errors = new Map<string, number>();

  of(name: string): CommandUse {
    const known = this.commands.get(name);
    if (known !== undefined) return known;
    const use: CommandUse = { calls: 0, totalMs: 0, refusals: 0, failures: 0 };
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
      Object.assign(use, { calls: 0, totalMs: 0, refusals: 0, failures: 0 } satisfies CommandUse);
    }
  }
}
