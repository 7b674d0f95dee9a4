/**
 * Places a seed's faults at random calls, to search for failures that need several faults. A plan spreads its faults over many
 * seconds, which a short script would never see. So each call may take one of them. The rest begin at their planned times.
 */
import { createDraw, type Draw } from "../../engine/kernel/draw.ts";
import type { Fault } from "../../engine/world/faults/index.ts";
import { wholeMicros } from "../../engine/world/quantities/quantity-text.ts";
import { isMovable, redirected } from "./movable-faults.ts";
import { type FaultPlace, type Moment, placedAt, withoutTimes } from "./placed-fault.ts";
import type { Placement, ScenarioFaults } from "./scenario-faults.ts";
import type { TrackedCall } from "./tracked-call.ts";

/** Each seed has one of these chances that a call takes a fault. Low ones save the faults for the later calls of a long script. */
const CHANCES = [0.75, 0.5, 0.25, 0.05];
/** In each seed, the timers with one name have one of these chances to be late. So a job can be slow while its rivals poll on time. */
const LATE_CHANCES = [0, 0.5];
const MOMENTS = ["before", "during", "response", "after"] as const;

export class RandomPlacement implements Placement {
  readonly moved: readonly Fault[];
  private readonly faults: ScenarioFaults;
  private readonly lateMsMax: number;
  private readonly draw: Draw;
  private unused: Set<Fault>;
  private beginMs = 0;
  /** A script that outlasts the safety phase gets the same faults again. */
  private refillAtMs = Infinity;
  /** How long the latest successful call took, as an estimate for the next one. */
  private durationMs = 10;

  constructor(faults: ScenarioFaults, lateMsMax: number) {
    const { simulation, scenario } = faults.run;
    const { plan } = simulation;
    this.faults = faults;
    this.lateMsMax = lateMsMax;
    this.draw = createDraw(plan.seed).at("script-faults");
    this.moved = plan.faults.filter((fault) => isMovable(fault, plan, scenario));
    this.unused = new Set(this.moved);
  }

  begin(): void {
    const { unused, faults } = this;
    this.beginMs = faults.nowMs;
    this.refillAtMs = faults.nowMs + faults.run.scenario.phases.safetyMs;
    for (const fault of this.moved)
      faults.schedule(fault.startMs, () => {
        if (unused.has(fault) && this.tryStart(fault, this.placeNow())) unused.delete(fault);
      });
  }

  at(call: TrackedCall, moment: Moment): boolean {
    if (this.moved.length === 0) return false;
    if (moment === "after" && call.end?.result === "ok")
      this.durationMs = (call.end.atUs - call.startUs) / 1000;
    const draw = this.drawFor(call);
    const drawn = draw.pick("moment", MOMENTS);
    // Only the sweep decodes the messages of programs, so a random seed does not know when one responds.
    const chosen = drawn === "response" && this.hasPrograms ? "during" : drawn;
    const isNow = moment === (chosen === "during" ? "before" : chosen);
    if (!isNow || draw.uniform("hit") >= this.draw.pick("chance", CHANCES)) return false;
    const afterMs = chosen === "during" ? wholeMicros(draw.between("offset", 0, this.durationMs)) : 0;
    this.faults.schedule(afterMs, () => this.startOne(call, { ...call, moment, afterMs }));
    return true;
  }

  lateMs(call: TrackedCall): number {
    if (this.lateMsMax === 0) return 0;
    const draw = this.drawFor(call);
    const isLate = draw.uniform("late") < this.draw.at(call.call).pick("chance", LATE_CHANCES);
    // Squaring makes short delays, which only reorder events, about as common as those that outlast a lease.
    return isLate ? Math.ceil(this.lateMsMax * draw.uniform("by") ** 2) : 0;
  }

  private get hasPrograms(): boolean {
    return this.faults.run.simulation.system.machines !== undefined;
  }

  private drawFor({ call, nth }: TrackedCall): Draw {
    return this.draw.at(call).at(nth);
  }

  private startOne(call: TrackedCall, place: FaultPlace): void {
    const { loop, scenario } = this.faults.run;
    if (loop.isOver) return;
    if (this.faults.nowMs > this.refillAtMs) {
      this.unused = new Set(this.moved);
      this.refillAtMs = this.faults.nowMs + scenario.phases.safetyMs;
    }
    const draw = this.drawFor(call);
    // Half of the faults go to the called machine. Machines that run different programs cannot trade faults, because one may be
    // allowed to lose its disk and another not.
    const isRedirected = !this.hasPrograms && draw.uniform("direct") < 0.5;
    const victim = isRedirected ? call.machine : undefined;
    const taken = draw
      .shuffle("fault", [...this.unused])
      .find((fault) =>
        this.tryStart(victim === undefined ? fault : redirected(fault, victim, scenario), place),
      );
    if (taken !== undefined) this.unused.delete(taken);
  }

  private tryStart(fault: Fault, place: FaultPlace): boolean {
    return this.faults.tryStart(placedAt(place, withoutTimes(this.faults.atLeader(fault))));
  }

  /** Describes the present time by the script's latest call. */
  private placeNow(): FaultPlace {
    const { calls, nowMs } = this.faults;
    const latest = calls.findLast(({ kind }) => kind !== "timer");
    return { ...latest, afterMs: nowMs - (latest === undefined ? this.beginMs : latest.startUs / 1000) };
  }
}
