/** Selects the few calls, faults and output lines that show how a run led to a violation. */
import { hasFailed } from "../../campaign/report/calls/call-outcome.ts";
import type { Call, LostWrite } from "../../engine/contract/call.ts";
import type { Violation } from "../../engine/contract/invariant.ts";
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import type { TraceEvent } from "../../engine/kernel/trace-sink.ts";
import { FINAL_ID } from "../workloads/generated-workload.ts";
import { idlePolls } from "./idle-polls.ts";
import { findPatterns } from "./patterns.ts";
import { Relevance } from "./relevance.ts";
import type { CallStory, Pattern, RecordedRun } from "../../campaign/explain/story-of-calls.ts";

const CALLS_MAX = 10;
const EVENTS_MAX = 4;
const ALTERNATIVES_MAX = 2;
/** An alternative pattern is shown only if it scores at least this fraction of the best score. */
const CLOSE = 0.7;

type Data = Readonly<Record<string, unknown>>;

export function callStory(run: RecordedRun, violation: Violation): CallStory {
  const { calls: all, events, uncaught = [] } = run;
  const error = uncaught.find(({ text }) => violation.summary.endsWith(`: ${text}`));
  const failureEvent = events.find(
    (event) => isReportedIn(event, violation) && event.index >= (error?.event ?? 0),
  );
  const calls = (
    violation.steps === undefined ? withoutProbes(all, violation) : callsOfInterleaving(all, violation)
  ).filter(
    (call) =>
      (!call.isHousekeeping || (hasFailed(call) && call.source !== null)) &&
      call.sentAt.event < (failureEvent?.index ?? Infinity),
  );
  const relevance = new Relevance(violation, calls, [
    ...new Set(calls.flatMap(({ from, to }) => [from, to])),
  ]);
  const idle = idlePolls(all);
  const busy = calls.filter((call) => !idle.has(call));
  const near =
    failureEvent === undefined ? nearestTo(violation, busy, relevance) : before(failureEvent, calls, idle);
  const isLocated = failureEvent !== undefined || violation.operations.length > 0;
  const patterns = findPatterns(calls, idle, ({ request }) => relevance.namesIn(request.summary)).filter(
    (each) => {
      if (failureEvent !== undefined) return each.calls.some((call) => near.includes(call));
      return relevance.of(each.calls) > 0 || (!isLocated && each.weight > 0.5);
    },
  );
  const [best, ...others] = ranked(patterns, relevance);
  // Prefer the calls that the violation names over a pattern that is only weakly suspicious.
  const loss = lossOf(run, violation, failureEvent, best);
  const isShown = loss === undefined && best !== undefined && (!isLocated || best.weight > 0.5);
  const shown = isShown
    ? [...best.calls.slice(0, CALLS_MAX), ...best.context, ...(failureEvent === undefined ? [] : near)]
    : near;
  const chosen = calls.filter((call) => shown.includes(call));
  const around = eventsAround(chosen, failureEvent, events, relevance);
  const alternatives = isShown ? others.filter(({ weight }) => weight > 0.5) : [best ?? [], others].flat();
  let crash = loss && events[loss.lostAt.event];
  if (loss === undefined && !isShown && failureEvent === undefined) crash = crashAfter(chosen, events);
  return {
    pattern: isShown ? best : null,
    alternatives: alternatives.slice(0, ALTERNATIVES_MAX),
    calls: chosen,
    events: withCrash(around, crash, events),
    ...(loss && { loss }),
    ...(error && { error }),
  };
}

/**
 * Drops the extra reads and writes that a generated workload's final check makes only to see whether the
 * service still works.
 */
function withoutProbes(calls: readonly Call[], { operations }: Violation): readonly Call[] {
  if (operations.every(({ id }) => id === FINAL_ID)) return calls;
  const [succeededReads, probes] = [new Set<string>(), new Set<number | null>()];
  for (const { id, operation, parent, access, request, answer } of calls) {
    if (operation !== FINAL_ID) continue;
    const isProbe =
      parent === null ? access.writes.length > 0 || succeededReads.has(request.summary) : probes.has(parent);
    if (isProbe) probes.add(id);
    else if (parent === null && answer?.isError === false) succeededReads.add(request.summary);
  }
  return calls.filter(({ id }) => !probes.has(id));
}

/**
 * Finds the lost disk write to blame, if any. A strong call pattern takes priority, because many lost writes
 * are harmless.
 */
function lossOf(
  { calls, lostWrites = [] }: RecordedRun,
  { operations, steps }: Violation,
  failureEvent: TraceEvent | undefined,
  best: Pattern | undefined,
): LostWrite | undefined {
  const lost = lostWrites.filter(({ source }) => source !== null);
  if (steps !== undefined || (best !== undefined && best.weight > 0.5)) return undefined;
  if (failureEvent !== undefined) {
    // Blame the machine's last lost write if it has not responded since, because a torn file can stop a
    // program from working.
    const last = lost.findLast(
      ({ machine, lostAt }) => machine === failureEvent.machine && lostAt.event < failureEvent.index,
    );
    const hasWorked = calls.some(
      ({ to, answeredAt }) =>
        to === failureEvent.machine &&
        answeredAt !== null &&
        answeredAt.event > (last?.lostAt.event ?? 0) &&
        answeredAt.event < failureEvent.index,
    );
    return hasWorked ? undefined : last;
  }
  const ids = new Set<string | null>(operations.map(({ id }) => id).filter((id) => id !== FINAL_ID));
  const isStoredElsewhere = calls.some(
    ({ operation, from, protocol, access }) =>
      (ids.size === 0 || ids.has(operation)) &&
      from !== CLIENTS &&
      !protocol.startsWith("http") &&
      access.writes.length > 0,
  );
  if (isStoredElsewhere) return undefined;
  const untilUs =
    operations.length === 0 ? Infinity : Math.max(...operations.map(({ returnUs }) => returnUs));
  const own = lost.findLast(({ operation }) => ids.has(operation));
  // Fall back to writes lost before these operations began, because a partly written file end corrupts what
  // is appended later.
  const firstUs = Math.min(...operations.map(({ callUs }) => callUs));
  const earlier = lost.filter(({ lostAt }) => lostAt.timeUs <= untilUs);
  return own ?? earlier.find(({ lostAt }) => lostAt.timeUs >= firstUs) ?? earlier.at(-1);
}

/**
 * Returns only the calls of the interleaving that failed. The race search repeats the same requests many
 * times within one run.
 */
function callsOfInterleaving(calls: readonly Call[], { operations }: Violation): Call[] {
  const fromUs = Math.min(...operations.map(({ callUs }) => callUs));
  const toUs = Math.max(...operations.map(({ returnUs }) => returnUs));
  return calls.filter(
    ({ operation, sentAt }) =>
      operations.some(({ id }) => id === operation) || (sentAt.timeUs >= fromUs && sentAt.timeUs <= toUs),
  );
}

/**
 * Finds the first crash of a machine that had acknowledged one of the writes in `calls`. That crash may have
 * lost the write.
 */
function crashAfter(calls: readonly Call[], events: readonly TraceEvent[]): TraceEvent | undefined {
  const writes = calls.filter(({ access }) => access.writes.length > 0);
  return events.find(
    ({ kind, machine, timeUs }) =>
      kind === "machine.crash" &&
      writes.some(({ to, answeredAt }) => to === machine && timeUs >= (answeredAt?.timeUs ?? Infinity)),
  );
}

/**
 * Adds the crash to the shown events. If an injected fault started at the same instant, adds that fault
 * instead.
 */
function withCrash(
  shown: TraceEvent[],
  crash: TraceEvent | undefined,
  events: readonly TraceEvent[],
): TraceEvent[] {
  if (crash === undefined) return shown;
  const fault = events.find(({ kind, timeUs }) => kind === "fault.start" && timeUs === crash.timeUs);
  return [...new Set([...shown, fault ?? crash])].sort((a, b) => a.index - b.index);
}

/** Whether the event is the program exit or the failed assertion that the violation reports. */
function isReportedIn({ kind, machine, data }: TraceEvent, { invariant, summary }: Violation): boolean {
  if (kind !== "journal") return false;
  const { type, code = 0, status, message } = data as Data;
  if (type === "assertion") return status === "failed" && `${invariant} ${summary}`.includes(String(message));
  return (
    type === "ended" &&
    code !== 0 &&
    invariant === "no-unhandled-rejection" &&
    summary.includes(machine ?? "")
  );
}

/** Returns the best pattern for each source line, highest score first. */
function ranked(patterns: readonly Pattern[], relevance: Relevance): Pattern[] {
  const scored = patterns
    .map((pattern) => ({ pattern, score: pattern.weight * (1 + relevance.of(pattern.calls)) }))
    .sort((a, b) => b.score - a.score);
  const byLine = new Map<string, Pattern>();
  for (const { pattern, score } of scored) {
    const { source, kind } = pattern.calls.at(-1) as Call;
    const line = `${source?.file}:${source?.line} ${kind}`;
    if (score >= CLOSE * (scored[0]?.score ?? 0) && !byLine.has(line)) byLine.set(line, pattern);
  }
  return [...byLine.values()];
}

/** Returns the last few calls that the event's machine sent or received before the event. */
function before(
  { machine, index, timeUs }: TraceEvent,
  calls: readonly Call[],
  idle: ReadonlySet<Call>,
): Call[] {
  const lastOf = ({ from, to, sentAt, receivedAt, endedAt }: Call): number =>
    (from === machine ? [endedAt, sentAt] : to === machine ? [receivedAt] : []).find(
      (at) => at !== null && at.event < index,
    )?.order ?? 0;
  return calls
    .filter((call) => lastOf(call) > 0 && (!idle.has(call) || call.endedAt?.timeUs === timeUs))
    .sort((a, b) => lastOf(b) - lastOf(a))
    .slice(0, EVENTS_MAX);
}

function nearestTo({ operations }: Violation, calls: readonly Call[], relevance: Relevance): Call[] {
  const ids = new Set<string | null>(operations.map(({ id }) => id));
  const own = calls.filter(
    ({ operation, request }) => ids.has(operation) || relevance.namesIn(request.summary).length > 0,
  );
  const scoreOf = (call: Call): number =>
    (1 + relevance.of([call])) *
    (hasFailed(call) ? 2 : 1) *
    (call.access.writes.length > 0 ? 2 : 1) *
    (ids.has(call.operation) && call.parent === null ? 8 : 1);
  // Keep only the first of several identical calls, such as connection attempts.
  const distinct = new Map(
    (own.length > 0 ? own : calls)
      .toReversed()
      .map((call) => [
        JSON.stringify([call.from, call.operation, call.request.summary, call.answer?.summary, call.fate]),
        call,
      ]),
  );
  return [...distinct.values()].sort((a, b) => scoreOf(b) - scoreOf(a)).slice(0, CALLS_MAX);
}

function isReceiverAt(
  { to, receivedAt, answeredAt, endedAt }: Call,
  machine: string | null,
  timeUs: number,
): boolean {
  return (
    to === machine &&
    receivedAt !== null &&
    timeUs >= receivedAt.timeUs &&
    timeUs <= ((answeredAt ?? endedAt)?.timeUs ?? Infinity)
  );
}

function eventsAround(
  calls: readonly Call[],
  failureEvent: TraceEvent | undefined,
  events: readonly TraceEvent[],
  relevance: Relevance,
): TraceEvent[] {
  const moments = [
    failureEvent,
    ...calls.flatMap(({ sentAt, answeredAt, endedAt }) => [sentAt, answeredAt, endedAt]),
  ];
  const timesUs = moments.flatMap((moment) => moment?.timeUs ?? []);
  const [fromUs, toUs] =
    timesUs.length === 0
      ? [0, Infinity]
      : [Math.min(...timesUs), failureEvent?.timeUs ?? Math.max(...timesUs)];
  const machines = new Set<unknown>([failureEvent?.machine, ...calls.flatMap(({ from, to }) => [from, to])]);
  const isThere = (machine: unknown): boolean => calls.length === 0 || machines.has(machine);
  const during = events.filter(
    ({ timeUs, machine }) => timeUs >= fromUs && timeUs <= toUs && isThere(machine),
  );

  const faults = events.filter(({ kind, timeUs, data }) => {
    if (kind !== "fault.start" || timeUs > toUs) return false;
    const { endMs, machine, left = [], right = [], shape } = data as Data;
    const sides = (shape === "majority-ring" ? [] : [left, right]) as readonly (readonly string[])[];
    if (
      calls.length > 0 &&
      sides.some((side) => calls.every(({ from, to }) => side.includes(from) && side.includes(to)))
    )
      return false;
    return Math.max(timeUs, Number(endMs ?? 0) * 1000) >= fromUs && isThere(machine);
  });
  // Whether a listed fault caused the event. A power loss is matched by time, since it crashes every machine
  // at once.
  const isOfFault = ({ cause, timeUs }: TraceEvent): boolean =>
    faults.some(
      (fault) =>
        fault.index === cause || (fault.timeUs === timeUs && (fault.data as Data)["kind"] === "power-loss"),
    );
  const ends = during.filter(
    (event) =>
      (event.kind === "machine.crash" && event.machine !== CLIENTS && !isOfFault(event)) ||
      (event.kind === "journal" && (event.data as Data)["type"] === "ended"),
  );
  // Keep output that mentions an identifier from the violation, or that a program printed while handling one
  // of the calls.
  const output = during.filter(({ kind, data, machine, timeUs, activity }) => {
    const text = kind === "journal" ? (data as Data)["text"] : undefined;
    if (typeof text !== "string") return false;
    const isAbout = ({ from, to, sentAt, receivedAt, answeredAt, endedAt }: Call): boolean =>
      (from === machine ? [sentAt, endedAt] : to === machine ? [receivedAt, answeredAt] : []).some(
        (at) => at?.timeUs === timeUs,
      );
    return (
      machine === failureEvent?.machine ||
      calls.length === 0 ||
      calls.some(isAbout) ||
      calls.some(
        (call) =>
          isReceiverAt(call, machine, timeUs) &&
          (call.operation === null ? text.includes(call.kind) : call.operation === activity),
      ) ||
      relevance.namesIn(text).length > 0
    );
  });
  const few = [faults, ends, output].flatMap((list) =>
    failureEvent === undefined ? list.slice(0, EVENTS_MAX) : list.slice(-EVENTS_MAX),
  );
  return [...new Set([...few, failureEvent ?? []].flat())].sort((a, b) => a.index - b.index);
}
