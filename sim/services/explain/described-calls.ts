/**
 * Converts the calls that led to a violation into plain data, which the terminal, the HTML report and
 * `--json` all display.
 */
import { outcomeText } from "../../campaign/report/calls/call-outcome.ts";
import type { Call, CallMoment, LostWrite, SourceLine } from "../../engine/contract/call.ts";
import type { TraceEvent } from "../../engine/kernel/trace-sink.ts";
import { shortened } from "../../engine/text/shortened.ts";
import { eventText } from "../../campaign/report/run/event-text.ts";
import type { Explanation } from "../../campaign/report/run/explanation.ts";
import { span } from "../../campaign/report/text/units.ts";
import { requestText, changeText, lineText, lossText, patternText } from "./call-text.ts";
import type { CallStory, Pattern } from "../../campaign/explain/story-of-calls.ts";
import type { PageStep } from "../../campaign/report/page/calls/payload.ts";

export interface CallStep extends CallMoment, Omit<PageStep, "mark"> {
  readonly source: SourceLine | null;
}

interface Observation {
  readonly kind: Pattern["kind"] | "lost-write";
  readonly text: string;
  /** The ids of the calls involved. */
  readonly calls: readonly number[];
  /** The distinct stack traces of the calls involved. */
  readonly stacks: readonly (readonly SourceLine[])[];
}

export interface DescribedCalls {
  readonly steps: readonly CallStep[];
  /** The suspicious pattern, such as a race or a lost write, that was found in the steps. */
  readonly observation: Observation | null;
  readonly alternatives: readonly Observation[];
  /** The full record of each call that appears in `steps`. */
  readonly calls: readonly Call[];
}

/** Matches the frames of a printed stack trace, so that all but the first can be removed. */
const LATER_FRAMES = /( \| at [^|]*) \| at .*/;
const OUTPUT_LENGTH_MAX = 240;

export function describeCalls({ calls, events, pattern, alternatives, loss }: CallStory): DescribedCalls {
  // For a race, sort calls by when the receiver handled them, because that order decides the outcome.
  const momentOf = ({ sentAt, answeredAt, receivedAt }: Call): CallMoment =>
    pattern?.kind === "race" ? (answeredAt ?? receivedAt ?? sentAt) : sentAt;
  const placed = [
    ...calls.flatMap((call) => stepsOf(call, momentOf(call))),
    ...events.map(eventStep),
    ...(loss === undefined ? [] : lossSteps(loss)),
  ];
  return {
    steps: placed.sort((a, b) => a.event - b.event || a.order - b.order),
    observation: loss === undefined ? pattern && observationOf(pattern) : lossObservation(loss, calls),
    alternatives: alternatives.map(observationOf),
    calls,
  };
}

function stepsOf(call: Call, at: CallMoment): CallStep[] {
  const { id, from, operation, source, fate, sentAt, endedAt } = call;
  const step = {
    ...at,
    machine: from,
    operation,
    call: id,
    text: requestText(call),
    outcome: outcomeText(call),
    source,
  };
  if (endedAt === null || (fate !== "late" && fate !== "abandoned")) return [step];
  return [
    step,
    {
      ...step,
      ...endedAt,
      text: `gave up after ${span((endedAt.timeUs - sentAt.timeUs) / 1000)}`,
      outcome: null,
    },
  ];
}

function lossSteps(loss: LostWrite): CallStep[] {
  const { machine, operation, source, writtenAt, lostAt } = loss;
  const step = { machine, call: null, outcome: null };
  return [
    { ...step, ...writtenAt, operation, source, text: changeText(loss) },
    {
      ...step,
      ...lostAt,
      operation: null,
      source: null,
      text: `LOSES that ${loss.what}, which was not synced`,
    },
  ];
}

function lossObservation(loss: LostWrite, calls: readonly Call[]): Observation {
  const request = calls.findLast(
    ({ to, sentAt }) => to === loss.machine && sentAt.order < loss.writtenAt.order,
  );
  const own = calls.find(({ operation }) => operation === loss.operation) ?? request;
  return {
    kind: "lost-write",
    text: lossText(loss),
    calls: own === undefined ? [] : [own.id],
    stacks: loss.source === null ? [] : [[loss.source]],
  };
}

function eventStep(event: TraceEvent): CallStep {
  const { index, timeUs, machine } = event;
  const {
    startMs = 0,
    endMs = 0,
    lastsMs,
  } = event.kind === "fault.start" ? (event.data as Record<string, number>) : {};
  const text =
    shortened(eventText(event, undefined).replace(LATER_FRAMES, "$1"), OUTPUT_LENGTH_MAX) +
    (endMs > startMs && lastsMs === undefined ? `, for ${span(endMs - startMs)}` : "");
  return {
    timeUs,
    event: index,
    order: 0,
    machine,
    operation: null,
    call: null,
    text,
    outcome: null,
    source: null,
  };
}

function observationOf(pattern: Pattern): Observation {
  const { kind, calls } = pattern;
  const stacks = new Map(
    calls
      .filter(({ stack }) => stack.length > 0)
      .map(({ stack }) => [stack.map(({ file, line }) => `${file}:${line}`).join(), stack]),
  );
  return { kind, text: patternText(pattern), calls: calls.map(({ id }) => id), stacks: [...stacks.values()] };
}

export function explanationSteps(story: CallStory): Explanation["story"] {
  return describeCalls(story).steps.map(({ machine, text, source, outcome, event, call }) => ({
    text: [machine, text, source && `(${lineText(source)})`, outcome && `→ ${outcome}`]
      .filter(Boolean)
      .join(" "),
    event: Math.max(0, event),
    ...(call !== null && { call }),
  }));
}
