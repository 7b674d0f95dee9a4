import { EXPORT_KINDS, type ExportKind } from "../../campaign/report/export/kinds.ts";
import type { LogKind } from "../../campaign/report/run/replay-report.ts";
import { alternatives, didYouMean } from "../../engine/text/suggest.ts";
import type { SeedFlags } from "../load-replayable.ts";
import { UsageError } from "../usage-error.ts";

export interface ReplayFlags extends SeedFlags {
  readonly log: LogKind;
  /** Print more violations than the first. */
  readonly full: boolean;
  readonly until?: number;
  readonly around?: number;
  readonly state?: StatePlace;
  readonly print?: "journal" | "calls";
  readonly json: boolean;
  readonly step: boolean;
  readonly inspect: boolean;
  readonly inspectPort?: number;
  readonly breakAt?: BreakPlace;
  readonly diff: boolean;
  readonly trace?: string;
  readonly html?: string;
  readonly open: boolean;
  readonly export?: ExportKind;
  readonly twice: boolean;
  readonly strict: boolean;
  readonly runLimit?: number;
  /** Run processes in place of simulated machines. */
  readonly real: boolean;
  readonly times?: number;
  /** A file with other programs to run. */
  readonly programs?: string;
}

/** A machine, and the event after which to show its state. */
export interface StatePlace {
  readonly machine: string;
  readonly event: number;
}

export function parseEvent(text: string): number {
  const digits = /^#?(\d{1,15})$/.exec(text)?.[1];
  if (digits === undefined) throw new RangeError("expected the number of an event, such as 1234");
  return Number(digits);
}

/** An event, or a virtual time. */
export type BreakPlace = number | { readonly timeUs: number };

export function parseBreakPlace(text: string): BreakPlace {
  if (/^\d+(?:\.\d+)? ?ms$/.test(text)) return { timeUs: Math.round(Number.parseFloat(text) * 1000) };
  if (/^#?\d+$/.test(text)) return parseEvent(text);
  throw new RangeError("expected the number of an event, such as 1234, or a time, such as 23.8ms");
}

export function parsePort(text: string): number {
  if (/^\d{1,5}$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new RangeError("expected a port up to 65535, or 0 for any free one");
}

/** Whether the run is for a debugger. Refuses flags that contradict that. */
export function isInspected({ inspect, inspectPort, breakAt, twice, diff, runLimit }: ReplayFlags): boolean {
  if (!inspect && inspectPort === undefined && breakAt === undefined) return false;
  const other = [twice && "--twice", diff && "--diff", runLimit !== undefined && "--run-limit"].find(Boolean);
  if (other === undefined) return true;
  throw new UsageError([`under a debugger the plan runs once, without a time limit: leave out ${other}`]);
}

export function parseStatePlace(text: string): StatePlace {
  const [, machine, event] = /^(.+)@(#?\d{1,15})$/.exec(text) ?? [];
  if (machine === undefined || event === undefined) {
    throw new RangeError("expected a machine and an event, such as n2@1234");
  }
  return { machine, event: parseEvent(event) };
}

export function parseExportKind(text: string): ExportKind {
  const kind = EXPORT_KINDS.find((known) => known === text);
  if (kind === undefined) {
    throw new RangeError(`expected ${alternatives(EXPORT_KINDS)}${didYouMean(text, EXPORT_KINDS)}`);
  }
  return kind;
}

/** The arguments: a file to run, and with some flags a second file. */
export interface ReplayFiles {
  readonly source: string;
  /** File of the export, or the trace to compare with. */
  readonly other: string | null;
}

export function filesOf(words: readonly string[], flags: ReplayFlags): ReplayFiles {
  const [source, other = null] = words;
  if (source === undefined) throw new UsageError(["give the plan, scenario or trace to replay"]);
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
    throw new UsageError([`--json prints the violations and their calls: leave out --${view[0]}`]);
  if (flags.diff && other === null) {
    throw new UsageError(["--diff compares two traces: cache-sim replay --diff A.jsonl.gz B.jsonl.gz"]);
  }
  if (!flags.diff && flags.export !== undefined && other === null) {
    throw new UsageError([
      `--export ${flags.export} writes a file: cache-sim replay ${source} --export ${flags.export} FILE`,
    ]);
  }
  if (other !== null && !flags.diff && flags.export === undefined) {
    throw new UsageError([`replay takes one file, got a second one: ${other}`]);
  }
  return { source, other };
}
