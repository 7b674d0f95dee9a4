import type { ReplayFlags } from "../../routes/replay.ts";
import { UsageError } from "../../usage-error.ts";

/** Whether the replay runs under a debugger. Throws a UsageError for flags that conflict with debugging. */
export function isInspected({ inspect, inspectPort, breakAt, twice, diff, runLimit }: ReplayFlags): boolean {
  if (!inspect && inspectPort === undefined && breakAt === undefined) return false;
  const other = [twice && "--twice", diff && "--diff", runLimit !== undefined && "--run-limit"].find(Boolean);
  if (other === undefined) return true;
  throw new UsageError(`under a debugger the plan runs once, without a time limit: leave out ${other}`);
}

/** The positional arguments of `replay`: the file to run and, with some flags, a second file. */
export interface ReplayFiles {
  readonly source: string;
  /** The output file of `--export`, or the second trace of `--diff`. */
  readonly other: string | null;
}

export function replayFiles(words: readonly string[], flags: ReplayFlags): ReplayFiles {
  const [source, other = null] = words;
  if (source === undefined) throw new UsageError("give the plan, scenario or trace to replay");
  const { diff, step, open, until, around, state, print } = flags;
  const views = Object.entries({
    diff,
    step,
    open,
    until,
    around,
    state,
    "print journal": print === "journal",
  });
  const view = views.find(([, value]) => value !== undefined && value !== false);
  if (flags.json && view !== undefined)
    throw new UsageError(`--json prints the violations and their calls: leave out --${view[0]}`);
  if (flags.diff && other === null) {
    throw new UsageError("--diff compares two traces: cache-sim replay --diff A.jsonl.gz B.jsonl.gz");
  }
  if (!flags.diff && flags.export !== undefined && other === null) {
    throw new UsageError(
      `--export ${flags.export} writes a file: cache-sim replay ${source} --export ${flags.export} FILE`,
    );
  }
  if (other !== null && !flags.diff && flags.export === undefined) {
    throw new UsageError(`replay takes one file, got a second one: ${other}`);
  }
  return { source, other };
}
