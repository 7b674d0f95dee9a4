/**
 * Traces the data flow behind a violation. In the trace, a read is not caused by the write whose value it
 * returns: only the replica's state links them. So the failing operations' events alone would miss an
 * overwrite by a retry, a repair or a new leader.
 */
import type { Violation } from "../../engine/contract/invariant.ts";
import type { TraceEvent } from "../../engine/kernel/trace-sink.ts";
import { valueAt } from "../../engine/plan/load/load-issues.ts";
import type { States } from "../../engine/trace/state-recording.ts";
import { type ReplicaChange, replicaChanges } from "./replica-changes.ts";
import { ownerOf } from "../../engine/trace/causality.ts";
import { valueStores } from "./value-stores.ts";

export interface DataFlow {
  /** The replica changes made while the operations ran, and each replica's last changes before they began. */
  readonly changes: readonly ReplicaChange[];
  /** The changes that stored the values of the counterexample. `changes` includes them. */
  readonly stores: readonly ReplicaChange[];
  /**
   * The indexes of the events that produced `changes` or the operations' responses, and of the events that
   * caused those.
   */
  readonly causes: ReadonlySet<number>;
  /**
   * The messages that the responses depended on, such as a quorum's acknowledgements or the votes for a
   * leader.
   */
  readonly inputs: ReadonlySet<number>;
  /** The events that last changed the key on the nodes that responded, with their nearest causes. */
  readonly decisive: ReadonlySet<number>;
}

/**
 * How many messages back a chain of causes is followed. Without a limit, two nodes that reply to each other
 * could fill the whole run.
 */
const HOPS_MAX = 4;
/**
 * How many of the last responses are traced to their writes. Tracing all of a long counterexample would mark
 * every write as important.
 */
const RESPONSES_MAX = 3;

/**
 * @param alsoNecessary operations that the failure needs, although the counterexample does not contain them
 */
export function dataFlow(
  events: readonly TraceEvent[],
  states: States,
  { key, operations }: Violation,
  alsoNecessary: readonly string[] = [],
): DataFlow {
  const ids = new Set(operations.map(({ id }) => id));
  const responses = events.filter((event) => event.kind === "client.return" && ids.has(ownerOf(event)));
  const start =
    events.find(({ activity }) => ids.has(activity) || alsoNecessary.includes(activity))?.index ?? 0;
  const end = responses.at(-1)?.index ?? events.length;
  const ofRun = replicaChanges(events, states, key);
  const stores = valueStores(ofRun, operations);
  const all = ofRun.filter((change) => change.event < end || stores.includes(change));
  const relevant = new Set(
    all
      .filter(({ isDown, copy, variables }) => !isDown && (typeof copy === "string" || variables.length > 0))
      .map(({ machine }) => machine),
  );
  const lastEarlier = stillInEffect(all.filter(({ event }) => event < start));
  const changes = all.filter(
    (change) =>
      relevant.has(change.machine) &&
      (change.event >= start || lastEarlier.has(change) || stores.includes(change)),
  );
  const causesOfChange = (change: ReplicaChange | undefined): TraceEvent[] =>
    change === undefined || change.isInitial ? [] : originOf(events, change);

  const reads = responses.filter((response) =>
    operations.some(({ id, kind }) => id === ownerOf(response) && kind === "get"),
  );
  const readers = (reads.length > 0 ? reads : responses).slice(-RESPONSES_MAX).flatMap((response) => {
    // Also follow the replica whose reply the coordinator has just received, because the response may contain
    // that replica's value.
    const reply = nearestCauses(events, response.index).find(
      ({ kind, machine }) => kind === "net.send" && machine !== response.machine,
    );
    return reply === undefined ? [response] : [response, reply];
  });
  const inputs = [
    ...readers.flatMap(({ machine, index }) => lastInputs(events.slice(start, index), machine)),
    ...responses.slice(-RESPONSES_MAX).flatMap((response) =>
      lastInputs(
        events
          .slice(start, response.index)
          .filter(({ activity }) => activity === response.activity || activity === ownerOf(response)),
        response.machine,
      ),
    ),
  ];
  const decisive = changes.some(({ copy }) => typeof copy === "string")
    ? readers.flatMap(({ machine, index }) =>
        causesOfChange(
          changes.findLast(
            (change) => change.machine === machine && change.event < index && change.copy !== undefined,
          ),
        ),
      )
    : [];
  const causes = [
    ...changes.flatMap(causesOfChange),
    ...inputs.flatMap(({ index }) => nearestCauses(events, index)),
  ];
  if (causes.length > 0) causes.push(...responses.flatMap(({ index }) => nearestCauses(events, index)));
  return {
    changes,
    stores,
    causes: new Set(causes.map(({ index }) => index)),
    inputs: new Set(inputs.map(({ index }) => index)),
    decisive: new Set(decisive.map(({ index }) => index)),
  };
}

/** The last change of each replica's copy, and of each of its variables. */
function stillInEffect(changes: readonly ReplicaChange[]): Set<ReplicaChange> {
  const last = new Map<string, ReplicaChange>();
  for (const change of changes) {
    const { machine, copy, isDown, variables } = change;
    if (copy !== undefined || isDown) last.set(machine, change);
    for (const variable of variables) last.set(`${machine} ${variable.split("=")[0]}`, change);
  }
  return new Set(last.values());
}

/**
 * The last protocol message of each kind that a node received from each peer. This is the best evidence when
 * a policy does not expose its data.
 */
export function lastInputs(events: readonly TraceEvent[], machine: string | null): TraceEvent[] {
  const lastOfKind = new Map<string, TraceEvent>();
  for (const event of events) {
    if (event.kind !== "net.deliver" || event.machine !== machine) continue;
    const kind = valueAt(event.data, ["message", "kind"]) ?? replyType(event);
    if (typeof kind === "string") lastOfKind.set(`${String(valueAt(event.data, ["from"]))} ${kind}`, event);
  }
  return [...lastOfKind.values()];
}

/** Supplies a kind for replies to a policy's requests, which have no `kind` field. */
function replyType({ data }: TraceEvent): string | undefined {
  return valueAt(data, ["message", "type"]) === "policy-reply" ? "policy-reply" : undefined;
}

/** The event that made a change and its chain of causes, latest first. */
export function originOf(
  events: readonly TraceEvent[],
  { event, isSilent, machine, activity, timeUs }: ReplicaChange,
): TraceEvent[] {
  if (isSilent) {
    // A change without a trace event comes from deferred work, such as a node's message to itself. Attribute
    // it to the latest event of the same machine and activity at the same instant.
    for (let index = event; events[index]?.timeUs === timeUs; index--) {
      if (events[index]?.machine === machine && events[index]?.activity === activity)
        return nearestCauses(events, index);
    }
    return [];
  }
  return nearestCauses(events, event);
}

/**
 * An event and its chain of causes, latest first. The chain ends at a client's call, a boot or a timer, or
 * after `HOPS_MAX` messages.
 */
export function nearestCauses(events: readonly TraceEvent[], index: number): TraceEvent[] {
  const chain: TraceEvent[] = [];
  let hops = 0;
  for (let event = events[index]; event !== undefined; event = events[event.cause]) {
    if (event.kind === "net.deliver" && ++hops > HOPS_MAX) break;
    chain.push(event);
    if (event.kind === "client.call" || event.kind === "machine.boot" || isAfterTimer(events, event)) break;
  }
  return chain;
}

/**
 * Whether a timer triggered the event. Timers are not traced, so this is inferred from the event being later
 * than its cause.
 */
export function isAfterTimer(events: readonly TraceEvent[], { kind, cause, timeUs }: TraceEvent): boolean {
  return (kind === "net.send" || kind === "disk.append") && (events[cause]?.timeUs ?? timeUs) < timeUs;
}
