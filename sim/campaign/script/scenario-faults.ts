/**
 * Places a scenario's faults at the calls of a script. A plan spreads its faults over many seconds, which a short script would never
 * see. So each call may take one of them, and starts it before, during or just after itself. The rest begin at their planned times.
 */
import { backgroundCause } from "../../engine/kernel/cause.ts";
import { createDraw, type Draw } from "../../engine/kernel/draw.ts";
import { WORLD_LANE } from "../../engine/kernel/kernel.ts";
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import { currentLeader, NEXT, scheduleFaults } from "../../engine/run/schedule-faults.ts";
import type { ScriptFaults } from "../../engine/run/script/script-faults.ts";
import type { DueTimer, ScriptLoop } from "../../engine/run/script/script-loop.ts";
import type { Simulation } from "../../engine/run/simulation.ts";
import { type Fault, kindOfFault } from "../../engine/world/faults/index.ts";
import { withLeader } from "../../engine/world/faults/leader-faults.ts";
import { fitsBudget, isMovable, redirected, startingAt, victimsOf } from "./movable-faults.ts";

/** Each seed has one of these chances that a call takes a fault. Low ones save the faults for the later calls of a long script. */
const CHANCES = [0.75, 0.75, 0.5, 0.5, 0.5, 0.5, 0.25, 0.25, 0.05];
/** Each active fault divides the chance, so that the retries during one fault do not use up the others. */
const OVERLAP_DIVISOR = 5;
/** The share of faults that go to the called machine. The others hit the machines that it depends on. */
const DIRECT_SHARE = 0.85;
/** The share of calls that take the longest fault, which is the most likely to outlast a timeout or a lease. */
const LONGEST_SHARE = 0.5;
/** `response` is the moment at which a call has taken effect, but its caller does not know yet. */
const MOMENTS = [
  "before",
  "before",
  "before",
  "during",
  "during",
  "response",
  "response",
  "response",
  "after",
] as const;
/** Guesses for the duration of a call, until one has succeeded. */
const GUESSES_MS = [2, 10, 10, 100, 1000];

export interface CallProgress {
  /** The machine is about to respond. @returns whether a fault begins in the next event, which the response must wait for */
  readonly beforeResponse: () => boolean;
  readonly ended: (isOk: boolean) => void;
}

const UNDISTURBED: CallProgress = { beforeResponse: () => false, ended() {} };

export class ScenarioFaults {
  private readonly simulation: Simulation;
  private readonly loop: ScriptLoop;
  private readonly faults: ScriptFaults;
  private readonly scenario: Scenario;
  private readonly cause = backgroundCause("script/fault");
  private readonly draw: Draw;
  private readonly movable: readonly Fault[];
  private readonly started: Fault[] = [];
  private readonly durationsMs: number[] = [];
  /** By time in microseconds: the machine whose response the script received then. */
  private readonly responders = new Map<number, string>();
  private unused: Set<Fault>;
  private lastDueMs = 0;
  /** A script that outlasts the safety phase gets the same faults again. */
  private refillAtMs = Infinity;
  private callCount = 0;

  /** Schedules the faults that keep their times. */
  constructor(simulation: Simulation, loop: ScriptLoop, faults: ScriptFaults, scenario: Scenario) {
    const { plan } = simulation;
    this.simulation = simulation;
    this.loop = loop;
    this.faults = faults;
    this.scenario = scenario;
    this.draw = createDraw(plan.seed).at("script-faults");
    this.movable = plan.faults.filter((fault) => isMovable(fault, plan, scenario));
    this.unused = new Set(this.movable);
    const fixed = plan.faults.filter((fault) => !this.unused.has(fault));
    faults.all.push(...fixed);
    scheduleFaults(simulation, simulation.gate, fixed);
  }

  /** Called when the script begins. Planned times count from here, so that a slow boot uses up no faults. */
  begin(): void {
    const { unused } = this;
    for (const fault of this.movable)
      this.schedule(fault.startMs, () => {
        if (unused.has(fault) && this.tryStart(fault)) unused.delete(fault);
      });
    this.lastDueMs = this.nowMs + Math.max(0, ...this.movable.map(({ startMs }) => startMs));
    this.refillAtMs = this.nowMs + this.scenario.phases.safetyMs;
  }

  /** Advances time until all faults have ended. Those after the script still test whether its writes survive. */
  async finish(): Promise<void> {
    const { kernel } = this.simulation;
    const runTo = (ms: number): Promise<unknown> => kernel.run(Math.max(kernel.nowUs, Math.round(ms * 1000)));
    await runTo(this.lastDueMs);
    await runTo(this.faults.all.reduce((ms, { endMs }) => Math.max(ms, endMs), 0));
  }

  /** @param machine null for a query of the origin */
  atCall(machine: string | null): CallProgress {
    if (this.movable.length === 0) return UNDISTURBED;
    const callMs = this.nowMs;
    const draw = this.draw.at(this.callCount++);
    const chance = this.started.reduce(
      (share, { endMs }) => (endMs > callMs ? share / OVERLAP_DIVISOR : share),
      this.draw.pick("chance", CHANCES),
    );
    // Unless the origin has faults of its own, its queries leave the faults to the calls that they can disturb.
    const canHit = machine !== null || this.movable.some((fault) => kindOfFault(fault).needsOrigin === true);
    let isPending = canHit && draw.uniform("hit") < chance;
    const strike = (isResponding: boolean) => (): void => {
      if (isPending && !this.loop.isOver) this.startOne(machine, draw, isResponding);
      isPending = false;
    };
    const moment = isPending ? draw.pick("moment", MOMENTS) : null;
    if (moment === "before") this.schedule(0, strike(false));
    // Programs and the origin do not tell when they are about to respond.
    if (moment === "during" || (moment === "response" && (machine === null || this.hasPrograms))) {
      const expectedMs = draw.pick("duration", this.durationsMs.length > 0 ? this.durationsMs : GUESSES_MS);
      this.schedule(draw.between("offset", 0, expectedMs), strike(false));
    }
    return {
      beforeResponse: () => {
        if (!isPending || moment === "after") return false;
        this.schedule(0, strike(true));
        return true;
      },
      ended: (isOk) => {
        if (machine !== null) this.responders.set(this.simulation.kernel.nowUs, machine);
        if (isOk) this.durationsMs.push(this.nowMs - callMs);
        if (isPending) this.schedule(0, strike(false));
      },
    };
  }

  /** When the faults of a timer's machine end, or 0. A timer belongs to the machine whose response led the script to set it. */
  faultEndUs({ startUs }: DueTimer): number {
    const machine = this.responders.get(startUs) ?? "";
    return this.started.reduce(
      (us, fault) => (victimsOf(fault).includes(machine) ? Math.max(us, 1000 * fault.endMs) : us),
      0,
    );
  }

  /** @param isResponding whether the call has taken effect, so that only a crash or a pause can still disturb it */
  private startOne(machine: string | null, draw: Draw, isResponding: boolean): void {
    if (this.nowMs > this.refillAtMs) {
      this.unused = new Set(this.movable);
      this.refillAtMs = this.nowMs + this.scenario.phases.safetyMs;
    }
    const isDirect = draw.uniform("direct") < DIRECT_SHARE;
    // Machines that run different programs cannot trade faults: one may lose its disk, and another must not.
    const canRedirect = isDirect && machine !== null && !this.hasPrograms;
    const candidates = draw.shuffle("fault", [...this.unused]).map((planned) => ({
      planned,
      fault: canRedirect ? redirected(planned, machine, this.scenario) : planned,
    }));
    const prefer = (score: (fault: Fault) => number | boolean): unknown =>
      candidates.sort((a, b) => Number(score(b.fault)) - Number(score(a.fault)));
    // Sorting is stable, so each preference overrides the ones before it.
    if (draw.uniform("longest") < LONGEST_SHARE) prefer(({ startMs, endMs }) => endMs - startMs);
    if (isResponding) prefer((fault) => fault.kind === "pause" || kindOfFault(fault).isOneCrash === true);
    if (isDirect && machine === null) prefer((fault) => kindOfFault(fault).needsOrigin === true);
    if (isDirect && machine !== null && this.hasPrograms)
      prefer((fault) => victimsOf(fault).includes(machine));
    const taken = candidates.find(({ fault }) => this.tryStart(fault));
    if (taken !== undefined) this.unused.delete(taken.planned);
  }

  private tryStart(planned: Fault): boolean {
    const { simulation, faults } = this;
    const { leader } = planned;
    const fault = startingAt(
      leader === undefined ? planned : withLeader(planned, currentLeader(simulation, leader)),
      this.nowMs,
    );
    if (!fitsBudget(fault, faults.all, simulation, this.scenario) || !simulation.gate.take(fault))
      return false;
    this.started.push(fault);
    faults.startInBackground(fault);
    return true;
  }

  private schedule(delayMs: number, work: () => void): void {
    const { kernel } = this.simulation;
    kernel.schedule(kernel.nowUs + Math.round(delayMs * 1000), NEXT, WORLD_LANE, this.cause, work);
  }

  private get hasPrograms(): boolean {
    return this.simulation.system.machines !== undefined;
  }

  private get nowMs(): number {
    return this.simulation.kernel.nowUs / 1000;
  }
}
