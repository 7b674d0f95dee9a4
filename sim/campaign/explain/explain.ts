import { performance } from "node:perf_hooks";
import type { Call } from "../../engine/contract/call.ts";
import { AbortedError } from "../../engine/kernel/kernel.ts";
import type { TraceEvent } from "../../engine/kernel/trace-sink.ts";
import type { RunRecord, Violation } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { run } from "../../engine/run/run.ts";
import { CallRecording, createRecording, reporterFor, teeSinks } from "../../engine/trace/recording.ts";
import { causalPast, type StoryStep } from "./causal-past.ts";
import { createStateRecording, type States } from "../../engine/trace/state-recording.ts";
import { type ChoiceEffect, choiceEffect } from "./choice-effect.ts";
import { dataFlow } from "./data-flow.ts";
import { incarnationNames } from "./incarnation-names.ts";
import type { ReplicaChange } from "./replica-changes.ts";
import { type Experiment, type ExperimentRunner, runExperiment } from "./experiment.ts";
import { type PlanPart, necessaryParts } from "./necessary-parts.ts";
import { type NoReturn, noReturn } from "./no-return.ts";
import { notingChoices, type TakenChoice } from "./taken-choices.ts";
import { type Fingerprint, fingerprintOf } from "../../engine/shrink/signature.ts";
import { type Registry, optionsFor, systemOf } from "../../engine/registry/registry.ts";
import { isExcusedUnlike } from "../../engine/shrink/attempts.ts";
import { limitMsAfter } from "../../engine/shrink/trial.ts";
import type { CallAnalysis, CallStory } from "./story-of-calls.ts";
import { decisiveEvents } from "./decisive-events.ts";
import { expiryAllowanceUs } from "../../engine/check/operation-times.ts";
import { wrongOperation } from "../../engine/check/wrong-operation.ts";

/**
 * Explains why a plan fails: the events that led to the failure, when it became inevitable, and which parts of the plan it needs.
 * Contains only plain data.
 */
export interface FailureExplanation {
  readonly plan: Plan;
  readonly violation: Violation;
  readonly fingerprint: Fingerprint;
  /** The events that led to the violation, in time order. */
  readonly story: readonly StoryStep[];
  /** How the violation's key and the policy's variables changed on each replica. */
  readonly replicaChanges?: readonly ReplicaChange[];
  /** The key that `replicaChanges` follows. If the violation names none, this is the key that all the necessary operations share. */
  readonly followedKey?: string | null;
  /** Maps incarnation numbers to short display names, such as `n4@2`. */
  readonly incarnations?: Readonly<Record<string, string>>;
  /** For Node.js programs: the calls that explain the violation. Reports show these instead of `story`. */
  readonly callStory?: CallStory;
  readonly noReturn: NoReturn;
  /**
   * The event at which the failure became inevitable, or null if there is none. If one random choice decided the failure, this is
   * the event that it affected. Otherwise it is the first event at the deciding moment.
   */
  readonly jumpEvent: StoryStep | null;
  /** The effect of the decisive random choice, if a single choice determines the failure. */
  readonly jumpEffect?: ChoiceEffect;
  /** Each removable part of the plan, such as a fault, a membership change or an operation, and whether the failure needs it. */
  readonly parts: readonly PlanPart[];
}

export interface ExplainOptions {
  readonly registry: Registry;
  /** Which violations to consider. Default: all. The first of them is explained. */
  readonly isMeant?: (violation: Violation) => boolean;
  /**
   * How often to rerun the plan from each moment that is examined. Default: 50. Node.js programs are slower, and get 8 reruns at
   * the moment that decides the failure, and 3 at a few others.
   */
  readonly runs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Called before each run with the number of runs so far. */
  readonly onProgress?: ((runsDone: number) => void) | undefined;
}

const RUNS = 50;
/**
 * How many reruns test each point in time when the system consists of Node.js programs, whose runs take about 100 times as long.
 * A few suffice, because all points are tested with the same seeds.
 */
const RUNS_OF_PROGRAMS = 8;
const PROBES_OF_PROGRAMS = 3;
const EVENTS_FACTOR = 4;
const EVENTS_MIN = 10_000;

/**
 * Explains why a plan fails. Returns null if it does not fail.
 *
 * @param runner runs the modified plans; by default in this thread, with no wall-clock limit
 * @throws AbortedError if it is stopped
 */
export async function explain(
  given: Plan,
  options: ExplainOptions,
  runner: ExperimentRunner = (experiment, { isAborted }) =>
    runExperiment(options.registry, experiment, isAborted),
): Promise<FailureExplanation | null> {
  const { registry, isMeant = () => true, signal } = options;
  const usual = systemOf(registry, given).host === undefined ? RUNS : RUNS_OF_PROGRAMS;
  const { runs = usual } = options;
  const isAborted = (): boolean => signal?.aborted === true;
  const taken: TakenChoice[] = [];
  const { events, ...recording } = createRecording();
  const callRecording = new CallRecording(events);
  const stateRecording = createStateRecording(given.cluster.machines);
  const startedMs = performance.now();
  const outcome = await run(given, {
    ...optionsFor(registry, given),
    isAborted,
    trace: teeSinks(recording, stateRecording),
    states: stateRecording.watch,
    calls: callRecording,
    chooser: notingChoices(taken, () => events.length),
  });
  stateRecording.finish();
  const { plan } = outcome;
  const limitMs = limitMsAfter(performance.now() - startedMs);
  const violation = outcome.violations.find(isMeant);
  if (violation === undefined) return null;
  const fingerprint = fingerprintOf(plan.policy, violation, outcome.record.history);
  const eventsMax = outcome.statistics.eventCount * EVENTS_FACTOR + EVENTS_MIN;

  let runsDone = 0;
  const fails = async (candidate: Plan, redraw?: Experiment["redraw"]): Promise<boolean> => {
    if (isAborted()) throw new AbortedError("stopped");
    options.onProgress?.(runsDone++);
    const result = await runner({ candidate, fingerprint, eventsMax, redraw }, { isAborted, limitMs });
    return result.kind === "ran" && result.found !== null && !isExcusedUnlike(result.found, violation);
  };

  const isSuspect = ({ identity }: TakenChoice): boolean => plan.choices?.[identity] !== undefined;
  const probing =
    usual === RUNS || options.runs !== undefined ? undefined : { runs: PROBES_OF_PROGRAMS, isSuspect };
  const found = await noReturn(
    taken,
    runs,
    (choiceCount, seed) => fails(plan, { choiceCount, seed }),
    probing,
  );
  const parts = await necessaryParts(plan, (candidate) => fails(candidate));
  const necessary = parts.flatMap(({ part, index, isNecessary }) =>
    part === "operation" && isNecessary ? (plan.operations[index]?.id ?? []) : [],
  );
  const identities = Object.keys(plan.choices ?? {});
  const explanation: FailureExplanation = {
    plan,
    violation,
    fingerprint,
    ...storyOf(events, stateRecording.states, outcome.record, violation, necessary),
    incarnations: incarnationNames(events),
    noReturn: found,
    jumpEvent: jumpEventOf(events, found),
    ...(found.jump?.decisive && { jumpEffect: choiceEffect(events, found.jump.decisive) }),
    parts: parts.map((part) => {
      if (part.part !== "choice" || !part.isNecessary) return part;
      const choice = taken.find(({ identity }) => identity === identities[part.index]);
      return choice === undefined ? part : { ...part, effect: choiceEffect(events, choice) };
    }),
  };
  const { calls, lostWrites = [], uncaught = [], hideSecrets } = callRecording.result;
  if (hideSecrets === undefined) return explanation;
  const shown = hideSecrets({
    events,
    calls,
    lostWrites,
    uncaught,
    violation,
    story: explanation.story,
    jumpEvent: explanation.jumpEvent,
  });
  const reporter = await reporterFor<CallAnalysis>(systemOf(registry, given));
  if (calls.length === 0 || reporter === undefined)
    return {
      ...explanation,
      story: shown.story.map((step) => ({ ...step, reached: null })),
      jumpEvent: shown.jumpEvent,
    };
  return {
    ...explanation,
    violation: shown.violation,
    story: shown.story.map((step) => asServed(step, calls)),
    callStory: reporter.storyOf(shown, shown.violation),
    jumpEvent: shown.jumpEvent && asServed(shown.jumpEvent, calls),
  };
}

function storyOf(
  events: readonly TraceEvent[],
  states: States,
  record: RunRecord,
  violation: Violation,
  necessaryIds: readonly string[],
): Pick<FailureExplanation, "story" | "replicaChanges" | "followedKey"> {
  const necessary = record.history.filter(({ id }) => necessaryIds.includes(id));
  const [firstKey = null, ...otherKeys] = new Set(necessary.map(({ key }) => key));
  const key = violation.key ?? (otherKeys.length === 0 ? firstKey : null);
  const flow = dataFlow(events, states, { ...violation, key }, necessaryIds);
  const decisive = decisiveEvents({
    events,
    changes: flow.changes,
    claims: record.claims,
    operations: violation.operations,
    wrong: wrongOperation(violation, expiryAllowanceUs(record)),
    necessary: necessary.length > 0 ? necessary : record.history.filter((each) => each.key === key),
  });
  return {
    story: causalPast(events, violation, necessaryIds, flow, decisive),
    replicaChanges: flow.changes,
    ...(flow.changes.length > 0 && { followedKey: key }),
  };
}

/**
 * Finds the event at which the failure became inevitable. The trace records it just before or just after the deciding random
 * choice.
 */
function jumpEventOf(events: readonly TraceEvent[], { jump }: NoReturn): StoryStep | null {
  if (jump === null) return null;
  const { atUs, decisive } = jump;
  const isOf = (event: TraceEvent | undefined): boolean =>
    event?.timeUs === atUs && (decisive === null || event.activity === decisive.activity);
  const near = decisive === null ? [] : [events[decisive.eventCount - 1], events[decisive.eventCount]];
  const event = near.find(isOf) ?? events.find(isOf);
  return event === undefined ? null : { ...event, event: event.index, reached: null };
}

/**
 * Corrects the machine of a client's call or response. The trace names the machine that the plan assigned, but a program may call
 * any machine. This substitutes the machine that was called first or responded last, and lists the others that received the
 * operation.
 */
export function asServed(step: StoryStep, calls: readonly Call[]): StoryStep {
  if (!step.kind.startsWith("client.")) return step;
  const { id } = step.data as { readonly id: string };
  const own = calls.filter(({ operation, isHousekeeping }) => operation === id && !isHousekeeping);
  if (step.kind === "client.call") return { ...step, machine: own[0]?.to ?? null };
  const arrived = own.filter(({ receivedAt }) => receivedAt !== null && receivedAt.event < step.event);
  const answered = arrived.findLast(
    ({ from, fate, endedAt }) =>
      from === own[0]?.from && fate === "answered" && (endedAt?.event ?? Infinity) < step.event,
  );
  const machine = answered?.to ?? null;
  return {
    ...step,
    machine,
    reached: [...new Set(arrived.map(({ to }) => to))].filter((name) => name !== machine).sort(),
  };
}
