/** Runs a `term` fault that holds a simple case: set up the role and the moment, inject the fault, probe every node, and heal. */
import { PROGRESS_CLIENT } from "../../contract/history.ts";
import { membersAtFirst } from "../../contract/members.ts";
import type { PlanOperation } from "../../contract/plan.ts";
import { backgroundCause } from "../../kernel/cause.ts";
import { createDraw } from "../../kernel/draw.ts";
import type { Fault } from "../../world/faults/index.ts";
import { CASE_FEATURES, caseName, type SimpleCase } from "../../world/faults/simple-case.ts";
import type { TermFault } from "../../world/faults/term.ts";
import { spareCountOf } from "../kept-fault.ts";
import { switchFault } from "../schedule-faults.ts";
import type { Simulation } from "../simulation.ts";
import { type CaseMachines, faultsOfCase, UnusualMessageLoss } from "./case-faults.ts";
import type { Leaders } from "./leaders.ts";
import { TermStage, TURNAROUND_MS } from "./stage.ts";

/** The pause between two probes, the time for which a restarting machine is down, and the interval of polls. */
const BRIEF_MS = 20;
/** The time from the blocked write to the first probe. It allows for a sync of the leader's disk. */
const FIRST_PROBE_MS = 5;
/** How long a fault lasts at least if messages are lost, so that failure detectors have time to react. */
const LASTING_MS = 2000;

/** Something to wait for. It calls `resume` with its success, and the case continues in the next event. */
type Wait = (resume: (hasSucceeded: boolean) => void) => void;
type Steps<Result = void> = Generator<Wait, Result, boolean>;
type Access = "read" | "write";

export class CaseRun {
  private readonly simulation: Simulation;
  private readonly term: TermFault;
  private readonly listed: SimpleCase;
  private readonly leaders: Leaders;
  private readonly members: readonly string[];
  private readonly stage: TermStage;
  private readonly loss = new UnusualMessageLoss();
  /** A copy of the term for the report, with its actual times and what happened. */
  private readonly actual: TermFault;
  private active: Fault[] = [];
  private callCount = 0;

  constructor(simulation: Simulation, term: TermFault, listed: SimpleCase, leaders: Leaders) {
    const members = simulation.system.workload.machines ?? membersAtFirst(simulation.plan);
    this.simulation = simulation;
    this.term = term;
    this.listed = listed;
    this.leaders = leaders;
    this.members = term.order.filter((machine) => members.includes(machine));
    this.stage = new TermStage(simulation, backgroundCause(`fault/term/${term.id}`));
    this.actual = { ...term, story: `${caseName(listed)}: not set up` };
  }

  schedule(onEnd: () => void): void {
    const { simulation, term, actual, stage } = this;
    const steps = this.steps();
    const end = (): void => {
      stage.close();
      this.lift();
      this.loss.mode = "off";
      const lost = [...this.loss.lostKinds];
      for (const kind of lost) simulation.observed.behaviour.happened(CASE_FEATURES.lost + kind);
      if (lost.length > 0) actual.story += `; lost once on each link: ${lost.join(", ")}`;
      actual.endMs = this.nowMs;
      if (simulation.observed.triggered.has(term)) switchFault(simulation, actual, "stop");
      onEnd();
    };
    const resume = (hasSucceeded: boolean): void => {
      const step = steps.next(hasSucceeded);
      if (step.done === true) end();
      else step.value((result) => stage.after(TURNAROUND_MS, () => resume(result)));
    };
    if (this.listed.loses === true) this.loss.watch(simulation);
    simulation.observed.atLeader.set(term, actual);
    stage.after(term.startMs - this.nowMs, () => resume(true));
    stage.after(term.endMs - this.nowMs, end);
  }

  private get nowMs(): number {
    return this.simulation.kernel.nowUs / 1000;
  }

  private *steps(): Steps {
    const { simulation, listed, members } = this;
    const { observed } = simulation;
    const machines = yield* this.setUp();
    const isOnTime = machines !== null && (yield* this.reachMoment(machines.leader));
    const isInRole =
      machines !== null &&
      (this.findLeader() ?? (listed.role === "leader" ? null : machines.leader)) === machines.leader &&
      simulation.nodes.has(machines.target);
    const feature = isOnTime && isInRole ? CASE_FEATURES.met : CASE_FEATURES.unmet;
    observed.behaviour.happened(feature + caseName(listed));
    if (machines === null) return;

    const { faults, outsider } = faultsOfCase(simulation, listed, machines);
    this.actual.startMs = this.nowMs;
    this.actual.story = `${caseName(listed)} (${machines.target})`;
    if (faults.length > 1) this.actual.story += `, and ${outsider} is cut off`;
    observed.triggered.add(this.term);
    switchFault(simulation, this.actual, "start");
    this.loss.mode = "losing";
    this.inject(faults);
    if (listed.fault === "restart") yield* this.liftSoon();
    if (listed.moment !== "writing") this.call("write", machines.leader);
    yield this.sleep(FIRST_PROBE_MS);
    this.probe(members);
    yield this.sleep(BRIEF_MS);

    // A restarted machine without a disk may still be recovering, so the policy has to do without it too.
    const isRecovering = listed.role === "restarted" && !simulation.budget.isDurable;
    const isDemanded = this.toleratesLossOf(new Set([outsider, ...(isRecovering ? [machines.target] : [])]));
    const quorum = members.filter((machine) => machine !== outsider);
    const hasServed = yield* this.serve(quorum, outsider, isDemanded);
    const kept = { ...(faults[0] as Fault), endMs: this.nowMs };
    // Report the quorum of the first stage that fails.
    if (!hasServed) return this.noteQuorum(quorum, kept);
    this.lift();
    if (!(yield this.atEach(members, "read", true)) || !(yield this.atEach([outsider], "write", true)))
      return this.noteQuorum(members, null);
    observed.caseQuorum ??= isDemanded ? { quorum, kept } : { quorum: members, kept: null };
  }

  private noteQuorum(quorum: readonly string[], kept: Fault | null): void {
    this.simulation.observed.caseQuorum = { quorum, kept };
  }

  /** Brings the cluster into a healthy state in which every node has served the key. @returns null if that fails */
  private *setUp(): Steps<CaseMachines | null> {
    const { simulation, term, listed, members } = this;
    const { plan, kernel, nodes, budget } = simulation;
    const first = members[0];
    const { workload } = simulation.system;
    if (first === undefined || workload.progress === undefined || workload.audit === null) return null;
    if (!(yield this.atEach([first], "write", true))) return null;
    // A machine may lose its data only when all others have joined. A policy may not report that, so also wait for a deadline. That
    // also lets the machines recover from an earlier case of the same run.
    const crashes = listed.role === "restarted" || listed.fault === "crash" || listed.fault === "restart";
    const isFirst = term === plan.faults[0];
    if (!isFirst || listed.fault === "disk-loss" || (crashes && !budget.isDurable))
      yield this.sleep(plan.deadlineMs);
    const isStarting = (machine: string): boolean => nodes.get(machine)?.hasRecovered?.() === false;
    yield* this.waitWhile(() => kernel.inspect(() => members.some(isStarting)));
    this.loss.mode = "learning";
    if (!(yield this.atEach(members, "read", true))) return null;
    const leader = this.findLeader() ?? first;
    const target = listed.role === "leader" ? leader : members.find((machine) => machine !== leader);
    if (target === undefined) return null;
    if (listed.loses === true && !(yield this.atEach([target], "write", true))) return null;
    if (listed.role === "restarted") {
      this.inject([
        { kind: "crash", startMs: this.nowMs, endMs: term.endMs, machine: target, keepsDisk: true },
      ]);
      yield* this.liftSoon();
      yield* this.waitWhile(() => !nodes.has(target));
    }
    return { members, leader, target };
  }

  /** @returns whether the moment came. A write that ends before any message has arrived was never under way */
  private *reachMoment(leader: string): Steps<boolean> {
    const { role, moment } = this.listed;
    if (moment === "idle") return yield this.sleep(role === "restarted" ? BRIEF_MS : this.term.lingerMs);
    if (moment === "acknowledged") return yield this.atEach([leader], "write", true);
    const writing = new TermStage(this.simulation, backgroundCause(`fault/term/${this.term.id}/write`));
    let hasEnded = false;
    yield (resume) => {
      const stop = (): void => {
        writing.close();
        resume(true);
      };
      writing.onMessage("receives", stop);
      this.call("write", leader, () => {
        hasEnded = true;
        writing.after(0, stop);
      });
    };
    return !hasEnded;
  }

  /** Sends operations to the machines that the fault has spared. @returns false if one had to succeed, and did not */
  private *serve(quorum: readonly string[], outsider: string, isDemanded: boolean): Steps<boolean> {
    const { moment, loses } = this.listed;
    // Read first, because the next write would hide a lost one, or one that a node has served too early. After an idle moment, write
    // at once instead, so that the write is acknowledged as early as possible, perhaps while an old lease still runs.
    if (moment !== "idle") {
      this.probe([outsider]);
      if (!(yield this.atEach(quorum, "read", isDemanded)) && isDemanded) return false;
    }
    for (const delayMs of loses === true ? [0, LASTING_MS] : [0]) {
      yield this.sleep(delayMs);
      if (!(yield this.atEach(quorum.slice(0, 1), "write", isDemanded)) && isDemanded) return false;
      this.probe([outsider]);
      if (!(yield this.atEach(quorum, "read", isDemanded)) && isDemanded) return false;
    }
    return true;
  }

  /** Whether the policy declares that operations on the key succeed without these machines. */
  private toleratesLossOf(machines: ReadonlySet<string>): boolean {
    const { plan, system, guarantees } = this.simulation;
    const spareCount = spareCountOf(plan, guarantees, this.members.length, system.parametersOf?.(plan));
    return machines.size <= spareCount && !this.primaries().some((machine) => machines.has(machine));
  }

  private primaries(): readonly string[] {
    const { plan, system, guarantees } = this.simulation;
    if (guarantees?.faultBudget?.needs !== "primary") return [];
    return system.primaries?.(this.term.key, plan) ?? system.owners(this.term.key, plan)?.slice(0, 1) ?? [];
  }

  private findLeader(): string | undefined {
    this.leaders.findNew(this.term);
    return this.leaders.isKnown ? this.leaders.roles(this.term).leader : this.primaries()[0];
  }

  private inject(faults: Fault[]): void {
    this.active = faults;
    for (const fault of faults) switchFault(this.simulation, fault, "start");
  }

  private lift(): void {
    for (const fault of this.active) switchFault(this.simulation, fault, "stop");
    this.active = [];
  }

  private *liftSoon(): Steps {
    yield this.sleep(BRIEF_MS);
    this.lift();
  }

  private sleep(durationMs: number): Wait {
    return (resume) => this.stage.after(durationMs, () => resume(true));
  }

  private *waitWhile(holds: () => boolean): Steps {
    const untilMs = this.nowMs + this.term.waitMs;
    while (holds() && this.nowMs < untilMs) yield this.sleep(BRIEF_MS);
  }

  /** Sends a read to each machine that is up. The reads may fail, but must not return a wrong value. */
  private probe(machines: readonly string[]): void {
    for (const machine of machines) this.call("read", machine);
  }

  /** Waits for an operation on each machine. An operation that is demanded is retried, and its failure violates liveness. */
  private atEach(machines: readonly string[], access: Access, isDemanded: boolean): Wait {
    return (resume) => {
      const results: boolean[] = [];
      const done = (hasSucceeded: boolean): void => {
        if (results.push(hasSucceeded) === machines.length) resume(results.every(Boolean));
      };
      if (machines.length === 0) resume(true);
      for (const machine of machines) this.call(access, machine, done, isDemanded);
    };
  }

  private call(
    access: Access,
    machine: string,
    done?: (hasSucceeded: boolean) => void,
    isDemanded = false,
  ): void {
    const { plan, system, kernel, nodes, clients } = this.simulation;
    const { workload } = system;
    const client = `${isDemanded ? PROGRESS_CLIENT : ""}${this.term.id}c${++this.callCount}`;
    const attempt = (id: string): PlanOperation => {
      const [write] =
        access === "write" ? (workload.progress?.(plan, id, createDraw(plan.seed).at(id)) ?? []) : [];
      return {
        id,
        client,
        key: this.term.key,
        atMs: 0,
        ...(write ?? { f: workload.audit }),
      } as PlanOperation;
    };
    const untilUs = kernel.nowUs + Math.round((plan.progress?.limitMs ?? this.term.waitMs) * 1000);
    if (isDemanded) clients.insist(attempt, `${client}#1`, machine, untilUs, (isOk) => done?.(isOk));
    else if (!nodes.has(machine)) done?.(false);
    else clients.sendAdded(attempt(`${client}#1`), machine, ({ result }) => done?.(result === "ok"));
  }
}
