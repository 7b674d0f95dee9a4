/** Starts and stops faults on a script's request. These are the same kinds of faults as in plans. */
import type { Scheduled } from "../../kernel/kernel.ts";
import { findingsOf } from "../../plan/load/load-issues.ts";
import { checkFault } from "../../plan/load/load-plan-check.ts";
import { shown } from "../../plan/load/load-problem.ts";
import { didYouMean, oneOf } from "../../text/suggest.ts";
import { type Fault, faultKinds, kindOfFault } from "../../world/faults/index.ts";
import { wholeMicros } from "../../world/quantities/quantity-text.ts";
import { switchFault } from "../schedule-faults.ts";
import type { Simulation } from "../simulation.ts";
import type { ScriptLoop } from "./script-loop.ts";

type WithoutTimes<Each> = Each extends Fault ? Omit<Each, "startMs" | "endMs" | "when"> : never;

/** A fault with the fields that it has in a plan. It starts at once, and without `lastsMs` it lasts until it is stopped. */
export type ScriptFault = WithoutTimes<Exclude<Fault, { kind: "aimed" | "term" }>> & {
  readonly lastsMs?: number | undefined;
};

export interface ActiveFault {
  /** Ends the fault. Does nothing if it has ended. */
  stop(): void;
}

export interface ScriptFaults {
  readonly all: Fault[];
  /** The faults that the script itself has started, each with the stack of the code that did. */
  readonly own: ReadonlyMap<Fault, Error>;
  /** @throws RangeError */
  parse(method: string, given: ScriptFault): Fault;
  start(...faults: readonly Fault[]): ActiveFault;
  /** Starts a fault of the scenario, which only `stopAll` can end early. */
  startInBackground(fault: Fault): void;
  stopWhere(matches: (fault: Fault) => boolean): void;
  stopAll(): void;
}

export function createScriptFaults(simulation: Simulation, loop: ScriptLoop): ScriptFaults {
  const { kernel, world } = simulation;
  const all: Fault[] = [];
  const own = new Map<Fault, Error>();
  const active = new Map<Fault, Scheduled[]>();

  function start(fault: Fault): void {
    const steps = (kindOfFault(fault).steps?.(fault) ?? []).map(({ atMs, what, run }) =>
      loop.schedule(atMs - fault.startMs, () => {
        kernel.trace("fault.step", null, { kind: fault.kind, what });
        loop.outside(() => run(world));
      }),
    );
    active.set(fault, [...steps, loop.schedule(fault.endMs - fault.startMs, () => stop(fault))]);
    all.push(fault);
    loop.outside(() => switchFault(simulation, fault, "start"));
  }

  function stop(fault: Fault): void {
    const events = active.get(fault);
    if (events === undefined) return;
    active.delete(fault);
    for (const event of events) kernel.cancel(event);
    fault.endMs = kernel.nowUs / 1000;
    loop.outside(() => switchFault(simulation, fault, "stop"));
  }

  return {
    all,
    own,
    startInBackground: start,
    parse: (method, given) => parseFault(simulation, method, given),
    start(...faults) {
      for (const fault of faults) own.set(fault, new Error("only for its stack"));
      if (!loop.isOver) faults.forEach(start);
      return { stop: () => faults.forEach(stop) };
    },
    stopAll: () => [...active.keys()].forEach(stop),
    stopWhere: (matches) =>
      [...active.keys()].filter((fault) => own.has(fault) && matches(fault)).forEach(stop),
  };
}

function parseFault({ plan, kernel }: Simulation, method: string, given: ScriptFault): Fault {
  const invalid = (message: string): RangeError => new RangeError(`${method}: ${message}`);
  const kinds = faultKinds
    .filter(({ kind, needsPrograms }) => needsPrograms !== true && kind !== "term")
    .map(({ kind }) => kind);
  if (!kinds.includes(given?.kind)) {
    const meant = typeof given?.kind === "string" ? didYouMean(given.kind, kinds) : "";
    throw invalid(`kind: expected ${oneOf("faults", kinds)}, got ${shown(given?.kind)}${meant}`);
  }
  if (kindOfFault(given).needsDiscovery === true)
    throw invalid(
      `${given.kind} must be known before the machines start: list it in the faults of a scenario`,
    );
  const { lastsMs, ...fields } = given;
  const timed = ["startMs", "endMs", "when"].find((field) => field in fields);
  if (timed !== undefined) throw invalid(`a fault of a script starts at once: use lastsMs, not ${timed}`);
  if (lastsMs !== undefined && !(Number.isFinite(lastsMs) && lastsMs >= 0))
    throw invalid(`lastsMs: expected milliseconds, zero or more, got ${shown(lastsMs)}`);
  const kind = kindOfFault(given);
  const hasSteps = given.kind === "partition" ? given.periodMs !== undefined : kind.steps !== undefined;
  if (hasSteps && lastsMs === undefined)
    throw invalid(`${given.kind} has several steps, so it needs lastsMs`);

  const startMs = kernel.nowUs / 1000;
  const endMs = lastsMs === undefined ? plan.phases.healMs : wholeMicros(startMs + lastsMs);
  const input = { ...fields, startMs, endMs };
  const { data, error } = kind.faultSchema.safeParse(input);
  const problems =
    error === undefined
      ? checkFault(plan, data as Fault, 0).map(({ path, message }) => ({ path: path.slice(2), message }))
      : findingsOf(kind.faultSchema, input, error.issues);
  if (problems.length === 0) return data as Fault;
  throw invalid(problems.map(({ path, message }) => `${path.join(".")}: ${message}`).join("; "));
}
