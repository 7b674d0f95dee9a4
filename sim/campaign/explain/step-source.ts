/** Connects the steps of an explanation to the policy's source lines. */
import type { Decision, HandlerRun, SourcePlace, SourceTrace } from "../../engine/contract/source-trace.ts";
import {
  changedLinesIn,
  decisionKey,
  decisionText,
  functionOf,
  handlerOf,
  mostProminent,
  placeOfDecision,
  placeOfEffect,
} from "../../engine/instrument/source-lookup.ts";
import { countEach } from "../../engine/kernel/collections.ts";
import { REMARK, type TraceEvent } from "../../engine/kernel/trace-sink.ts";

/** A line of a policy, and what happened there. */
export interface SourceNote {
  readonly file: string;
  readonly line: number;
  /** The name of the function around the line, or null at the top level of the file. */
  readonly function: string | null;
  /** A condition with its result and values, an effect such as "sends to n2", or else the line's code. */
  readonly text: string;
}

/**
 * The policy's code in one step. The line is the one that sent the step's message, wrote its data or gave its
 * reply. For an input, it is the line of the handler's decision that is the rarest in the run.
 */
export interface StepSource extends SourceNote {
  /** The first line that ran in each function of the handler. */
  readonly functions: readonly SourceNote[];
  /** The conditions that the handler evaluated, in order. */
  readonly conditions: readonly SourceNote[];
  /** The handler's messages, writes to the disk, timers, log lines and replies, in order. */
  readonly effects: readonly SourceNote[];
  /** In a checkout: the lines of its change that ran in the handler, the rarest first. Absent if none did. */
  readonly changed?: readonly SourceNote[];
}

type Step = Pick<TraceEvent, "kind" | "machine" | "timeUs"> & { readonly event: number };

export function noteAt(source: SourceTrace, place: SourcePlace, text?: string): SourceNote {
  const [index, line] = place;
  const { file = "", lines = [] } = source.files[index] ?? {};
  const name = functionOf(source, place)?.[2] ?? null;
  return { file, line, function: name, text: text ?? lines[line - 1]?.trim() ?? "" };
}

const decisionNote = (source: SourceTrace, decision: Decision): SourceNote =>
  noteAt(source, placeOfDecision(source, decision), decisionText(source, decision));

function handlerOfStep(source: SourceTrace, step: Step): HandlerRun | undefined {
  if (step.kind === "state.change")
    return source.handlers.find(
      ({ machine, timeUs, firstEvent }) =>
        machine === step.machine && timeUs === step.timeUs && firstEvent > step.event,
    );
  // A fault or a loss may happen while a handler runs, but is not its work.
  if (/^(?:fault\.|hook\.|net\.(?:drop|hold|corrupt)|machine\.crash|disk\.loss)/.test(step.kind))
    return undefined;
  if (step.kind === REMARK && step.machine === null) return undefined;
  return handlerOf(source, step.event);
}

/** Adds `source` to each step in which the policy's code ran. */
export function withSource<Each extends Step>(steps: readonly Each[], source: SourceTrace): Each[] {
  const counts = countEach(source.handlers.flatMap(({ decisions }) => decisions.map(decisionKey)));
  const countOf = (decision: Decision): number => counts.get(decisionKey(decision)) ?? 0;
  const runCounts = countEach(source.handlers.flatMap((run) => changedLinesIn(source, run).map(String)));
  const runCountOf = (place: SourcePlace): number => runCounts.get(String(place)) ?? 0;
  return steps.map((step) => {
    const run = handlerOfStep(source, step);
    if (run === undefined) return step;
    const effects = run.effects.map((effect) => noteAt(source, placeOfEffect(source, effect), effect.text));
    const firstLines = new Map(run.lines.toReversed().map((place) => [functionOf(source, place), place]));
    const functions = run.lines
      .filter((place) => firstLines.get(functionOf(source, place)) === place)
      .map((place) => noteAt(source, place));
    const rarest = mostProminent(source, run.decisions)
      .toSorted((a, b) => countOf(b) - countOf(a))
      .at(-1);
    const main =
      effects[run.effects.findIndex(({ event }) => event === step.event)] ??
      (rarest && decisionNote(source, rarest)) ??
      functions[0];
    if (main === undefined) return step;
    const conditions = run.decisions.map((decision) => decisionNote(source, decision));
    const changed = changedLinesIn(source, run)
      .sort((a, b) => runCountOf(a) - runCountOf(b))
      .map((place) => noteAt(source, place));
    return {
      ...step,
      source: { ...main, functions, conditions, effects, ...(changed.length > 0 && { changed }) },
    };
  });
}
