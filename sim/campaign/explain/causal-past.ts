import type { TraceEvent } from "../../engine/kernel/trace-sink.ts";
import type { Violation } from "../../engine/contract/invariant.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import { type DataFlow, isAfterTimer } from "./data-flow.ts";
import type { ReplicaChange } from "./replica-changes.ts";
import { ownerOf } from "../../engine/trace/causality.ts";
import type { DecisiveEvent } from "./decisive-events.ts";

/** A step of the explanation. */
export interface StoryStep extends Omit<TraceEvent, "index" | "cause"> {
  /** Index of the event in the trace that the step describes. */
  readonly event: number;
  /** For the end of an operation: the other machines that had received one of its messages by then. */
  readonly reached: readonly string[] | null;
  /** Set if the step belongs to the data flow. `DataFlow` describes the roles. */
  readonly role?: "decisive" | "input" | "cause";
  readonly isAfterTimer?: boolean;
  /** What the step changed on its machine. A change without an event is a step of the kind `state.change`. */
  readonly changes?: readonly ReplicaChange[];
  /** Set for the candidates for the short explanation, which shows the steps with the lowest numbers. */
  readonly priority?: number;
  /** Why the step matters, such as "wrong result" or "data lost". */
  readonly label?: string;
  /** What the node reported at this step, such as its election. */
  readonly claim?: string;
}

/**
 * The causal past of a violation, in time order: the events of the operations in its certificate until the
 * last of them ended, their causes, the messages that were lost, and the faults that had begun.
 *
 * Every event has one cause, so its past is a chain, which begins at the call of an operation. That the
 * client's earlier operation had to end first explains nothing. Lost messages are in the past of no event,
 * and yet they are the reason for most failures. So the past includes those whose sender is in it. If the
 * violation concerns no operation, as when machines are wrong about each other's health, it includes all of
 * them.
 *
 * @param alsoNecessary operations that the failure needs, although the certificate does not contain them
 * @param flow adds the changes of the replicas, and their causes
 * @param decisive adds these events, with priorities in this order
 */
export function causalPast(
  events: readonly TraceEvent[],
  violation: Violation,
  alsoNecessary: readonly string[] = [],
  flow?: DataFlow,
  decisive: readonly DecisiveEvent[] = [],
): StoryStep[] {
  const own = new Set([...ownActivities(events, violation), ...alsoNecessary]);
  const last = events.findLast((event) => event.kind === "client.return" && own.has(ownerOf(event)));
  const end = violation.operations.length === 0 ? events.length - 1 : (last?.index ?? events.length - 1);
  const wanted = new Set<number>();
  for (const event of events.slice(0, end + 1)) {
    const { index, kind } = event;
    if (own.has(ownerOf(event))) wanted.add(index);
    else if (kind === "net.drop" && (own.size === 0 || wanted.has(event.cause))) wanted.add(index);
    else if (isOfWorld(event)) wanted.add(index);
  }
  for (const index of wanted) {
    const event = events[index];
    if (event !== undefined && event.kind !== "client.call" && event.cause >= 0) wanted.add(event.cause);
  }
  for (const { event, isSilent = false } of decisive) if (!isSilent) wanted.add(event);
  const indexes = [...new Set([...wanted, ...(flow?.causes ?? [])])].sort((a, b) => a - b);
  const steps = indexes.flatMap((index) => stepOf(events, index) ?? []);
  return (flow === undefined ? steps : withChanges(steps, events, flow)).map((step) =>
    withPriority(step, decisive),
  );
}

function withPriority(step: StoryStep, decisive: readonly DecisiveEvent[]): StoryStep {
  const isOfStep = ({ event, isSilent = false }: DecisiveEvent): boolean =>
    event === step.event && isSilent === (step.kind === "state.change");
  const priority = decisive.findIndex(isOfStep);
  if (priority < 0) return step;
  const { label, claim } = decisive.find((each) => isOfStep(each) && each.label !== undefined) ?? {};
  return { ...step, priority, ...(label !== undefined && { label }), ...(claim !== undefined && { claim }) };
}

function withChanges(
  steps: readonly StoryStep[],
  events: readonly TraceEvent[],
  flow: DataFlow,
): StoryStep[] {
  const changesAt = groupBy(flow.changes, ({ event, isSilent }) => (isSilent ? null : event));
  const recorded = steps.map((step): StoryStep => {
    const event = events[step.event];
    if (event === undefined || !flow.causes.has(step.event)) return step;
    const changes = changesAt.get(step.event);
    return {
      ...step,
      role: flow.decisive.has(step.event) ? "decisive" : flow.inputs.has(step.event) ? "input" : "cause",
      isAfterTimer: isAfterTimer(events, event),
      ...(changes !== undefined && { changes }),
    };
  });
  const silent = flow.changes
    .filter(({ isSilent, isInitial }) => isSilent && !isInitial)
    .map((change): StoryStep => {
      const { event, timeUs, machine, activity } = change;
      return {
        event,
        timeUs,
        machine,
        kind: "state.change",
        activity,
        data: null,
        reached: null,
        changes: [change],
      };
    });
  return [...recorded, ...silent].sort((a, b) => a.event - b.event);
}

/** Events of the world, such as faults, belong to no operation and may have influenced anything. */
function isOfWorld({ kind, timeUs }: TraceEvent): boolean {
  if (kind === "machine.boot") return timeUs > 0;
  return /^(fault\.|machine\.crash|operator\.|process\.|disk\.(loss|rot|full|failure))/.test(kind);
}

/** If the certificate has no operations but a key, these are the operations that wrote it. */
function ownActivities(events: readonly TraceEvent[], { operations, key }: Violation): ReadonlySet<string> {
  if (operations.length > 0) return new Set(operations.map(({ id }) => id));
  const calls = events.filter(({ kind, data }) => {
    return kind === "client.call" && (data as { readonly key?: unknown }).key === key;
  });
  return new Set(calls.map(({ activity }) => activity));
}

function stepOf(events: readonly TraceEvent[], index: number): StoryStep | null {
  const event = events[index];
  if (event === undefined) return null;
  const { timeUs, machine, kind, data } = event;
  // If other work completed the operation, the messages that carried it are not labelled with its id.
  const reached =
    kind === "client.return" && ownerOf(event) === event.activity ? reachedBy(events, event) : null;
  return { event: index, timeUs, machine, kind, activity: ownerOf(event), data, reached };
}

function reachedBy(events: readonly TraceEvent[], end: TraceEvent): string[] {
  const reached = new Set<string>();
  for (const { index, kind, activity, machine } of events) {
    if (index >= end.index) break;
    if (kind === "net.deliver" && activity === end.activity && machine !== null && machine !== end.machine) {
      reached.add(machine);
    }
  }
  return [...reached].sort();
}
