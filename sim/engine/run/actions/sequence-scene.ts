/** The state of one sequence while it runs: its roles, its faults, and whether it counts as tested. */
import { type CaseResult, TESTED } from "../../contract/account.ts";
import { REPLICA_MESSAGE } from "../../contract/program-steps.ts";
import { backgroundCause } from "../../kernel/cause.ts";
import { memoized } from "../../kernel/collections.ts";
import { minorityOf } from "../../plan/scenario/scenario.ts";
import { ActiveFaults } from "../../world/actions/active-faults.ts";
import { receiverOf } from "../../world/actions/define.ts";
import { crashOf } from "../../world/actions/effects/nodes.ts";
import { type Action, type ActionOf, effectOf, nodesOfAction } from "../../world/actions/index.ts";
import { isRole, type Nodes, type Role } from "../../world/actions/roles.ts";
import type { Scene } from "../../world/actions/scene.ts";
import { kindOfStep, StepLog, stepText } from "../../world/actions/step-log.ts";
import { BRIEF_MS, type Routine, Timers, type Wait } from "../../world/actions/timers.ts";
import { type SequenceFault, sendsOperations } from "../../world/faults/sequence.ts";
import type { Step } from "../../world/steps.ts";
import { primariesOf } from "../progress-clients.ts";
import { switchFault } from "../schedule-faults.ts";
import type { Simulation } from "../simulation.ts";
import { Armed } from "./armed.ts";
import { Term, type TermHistory } from "./election.ts";
import { SequenceChanges } from "./sequence-changes.ts";
import { SequenceClients } from "./sequence-clients.ts";

/**
 * The drift of a clock, unless the system declares its own limit. A lease that keeps a tenth of its time as a
 * margin survives it.
 */
const DRIFT_PPM = 50_000;

export class SequenceScene implements Scene {
  readonly simulation: Simulation;
  readonly fault: SequenceFault;
  readonly world: Scene["world"];
  readonly key: string;
  readonly waitMs: number;
  readonly deadlineMs: number;
  readonly runsPrograms: boolean;
  readonly timers: Timers;
  readonly faults: ActiveFaults;
  readonly log: StepLog;
  readonly changes: SequenceChanges;
  readonly clients = new SequenceClients(this);
  readonly armed = new Armed(this);
  /** The action that is being performed. */
  action: Action | undefined;
  failoverMs: number | undefined;
  lacksRole = false;
  /** The first precondition that did not hold decides the result. */
  result: CaseResult = TESTED;
  /** A copy of the fault for reports, with the times at which it really began and ended. */
  private actual: SequenceFault | undefined;
  private cast = { leader: "", target: "", peer: "", other: "" };
  private readonly history: TermHistory;

  constructor(simulation: Simulation, fault: SequenceFault, history: TermHistory) {
    const { plan, system, kernel, world } = simulation;
    [this.simulation, this.fault, this.history, this.world] = [simulation, fault, history, world];
    [this.key, this.waitMs, this.deadlineMs] = [fault.key, fault.waitMs, plan.deadlineMs];
    this.runsPrograms = system.machines !== undefined;
    // Saved plans address random choices by this label.
    this.timers = new Timers(kernel, world.steps, backgroundCause(`fault/term/${fault.id}`));
    this.log = new StepLog(this.timers);
    this.changes = new SequenceChanges(this);
    this.faults = new ActiveFaults((each, to) => {
      if (to === "start") each.startMs = this.nowMs;
      each.endMs = to === "start" ? plan.phases.healMs : this.nowMs;
      switchFault(simulation, each, to);
    });
  }

  get nowMs(): number {
    return this.simulation.kernel.nowUs / 1000;
  }

  get members(): readonly string[] {
    return this.changes.members;
  }

  /** False for one term of a leader, whose operations and membership changes the plan schedules. */
  get isScripted(): boolean {
    return sendsOperations(this.fault);
  }

  get clockLimits(): Scene["clockLimits"] {
    const { plan, system, guarantees } = this.simulation;
    const driftPpm = system.machines?.clockDriftPpm ?? system.clockBoundsOf?.(plan)?.driftPpm ?? DRIFT_PPM;
    return guarantees?.supports?.clockFaults === false
      ? undefined
      : { skewMs: plan.clockSkewMs ?? 0, driftPpm };
  }

  get protocolMessages(): { readonly names: string[] } {
    const { machines, messages = [], backgroundMessages } = this.simulation.system;
    if (machines !== undefined) return { names: [REPLICA_MESSAGE] };
    return { names: messages.filter((name) => backgroundMessages?.has(name) !== true) };
  }

  get reportsLeaders(): boolean {
    return this.history.leaders.isKnown;
  }

  /** Reports the sequence as active, unless it is already. @returns the fault as reports will show it */
  begin(story?: string): SequenceFault {
    const { simulation, fault } = this;
    if (this.actual !== undefined) return this.actual;
    this.actual = { ...fault, startMs: this.nowMs, ...(story !== undefined && { story }) };
    simulation.observed.triggered.add(fault);
    simulation.observed.atLeader.set(fault, this.actual);
    switchFault(simulation, this.actual, "start");
    return this.actual;
  }

  close(): void {
    this.timers.close();
    this.faults.set([]);
    if (this.actual !== undefined && this.isScripted) this.changes.beginRest();
    this.armed.release();
    if (this.isScripted) this.reportEnd();
  }

  private reportEnd(): void {
    if (this.actual === undefined) return;
    this.actual.endMs = this.nowMs;
    switchFault(this.simulation, this.actual, "stop");
  }

  requires(holds: boolean, reason: string, status: "not tested" | "not applicable" = "not tested"): boolean {
    if (!holds && this.result === TESTED) this.result = { status, reason };
    return holds;
  }

  isUp(node: string): boolean {
    return this.simulation.nodes.has(node);
  }

  allBut(...absent: readonly string[]): string[] {
    return this.members.filter((machine) => !absent.includes(machine));
  }

  beyond(...side: readonly string[]): string[] {
    const machines = this.simulation.plan.changes === undefined ? this.members : this.fault.order;
    return machines.filter((machine) => !side.includes(machine));
  }

  findLeader(): string | undefined {
    const { leaders } = this.history;
    leaders.findNew(this.fault);
    return leaders.isKnown
      ? leaders.roles(this.fault).leader
      : primariesOf(this.simulation, this.key, this.changes.planNow)[0];
  }

  private castFor(target: string): SequenceScene["cast"] {
    const leader = this.nodeOf("elected");
    const [follower = leader] = this.allBut(leader);
    const peer = target === leader ? follower : leader;
    return { leader, target, peer, other: this.allBut(target, peer)[0] ?? follower };
  }

  pick(target: string): void {
    this.cast = this.castFor(target);
  }

  nodeOf(node: string): string {
    return this.nodesOf(node)[0] ?? this.cast.target;
  }

  nodesOf(nodes: Nodes, step?: Step): string[] {
    return [...new Set([nodes].flat().flatMap((name) => (isRole(name) ? this.nodesIn(name, step) : name)))];
  }

  private nodesIn(role: Role, step: Step | undefined): string | readonly string[] {
    const { cast, members } = this;
    const { outsiders } = this.faults;
    switch (role) {
      case "elected":
        return this.findLeader() ?? members[0] ?? "";
      case "follower":
        return this.allBut(this.nodeOf("elected"), cast.target)[0] ?? this.castFor(cast.target).other;
      case "healthy": {
        const leader = this.findLeader() ?? cast.leader;
        return [leader, cast.target, ...members].find((each) => !outsiders.includes(each)) ?? leader;
      }
      case "absent":
        return outsiders[0] ?? cast.target;
      case "first":
        return this.allBut(cast.target).slice(0, 1);
      case "rest":
        return this.allBut(cast.target);
      case "all":
        return members;
      case "movers":
        return this.changes.movers;
      case "actor":
        return step?.machine ?? [];
      case "receiver":
        return step ? receiverOf(step) : [];
      case "bystander":
        return step ? this.allBut(step.machine, receiverOf(step)).slice(0, 1) : [];
      case "leader":
      case "target":
      case "peer":
      case "other":
        return cast[role];
    }
  }

  /** The nodes of the action, without those that may not crash. */
  victimsOf(action: Action, step?: Step): readonly string[] {
    const nodes = this.nodesOf(nodesOfAction(action), step);
    return effectOf(action).crashes ? this.mayCrash(nodes, "losesDisk" in action && action.losesDisk) : nodes;
  }

  /**
   * The simulator cannot see when a policy has restored lost data, so only a minority of the nodes may ever
   * lose theirs, and none if the members change or each key has a single copy.
   */
  mayCrash(nodes: readonly string[], losesDisk = false): readonly string[] {
    const { budget, guarantees, plan, system } = this.simulation;
    const { forgetful } = this.faults;
    const running = nodes.filter((node) => this.isUp(node));
    this.requires(running.length > 0, "the node was down before the fault");
    if (budget.isDurable && !losesDisk) return running;
    const hasOneCopy = system.owners(this.fault.key, plan)?.length === 1;
    const mayForget = guarantees?.supports?.diskLoss !== false && plan.changes === undefined && !hasOneCopy;
    const hasCapacity = forgetful.size < Math.max(1, minorityOf(this.members.length));
    const victims = running.filter((node) => mayForget && (hasCapacity || forgetful.has(node))).slice(0, 1);
    for (const node of victims) forgetful.set(node, true);
    this.requires(victims.length > 0, "too many nodes would lose their data", "not applicable");
    return victims;
  }

  *restart(nodes: readonly string[], kept = this.faults.all, losesDisk = false): Routine {
    const crashes = nodes.map((node) => crashOf(node, !losesDisk));
    this.faults.set([...kept, ...crashes]);
    yield this.timers.sleep(BRIEF_MS);
    this.faults.set(this.faults.all.filter((each) => !crashes.includes(each)));
    yield* this.timers.waitWhile(() => nodes.some((node) => !this.isUp(node)), this.waitMs);
  }

  /** Waits until all nodes have joined. A policy may not report that, so `isWary` waits a deadline too. */
  *awaitRecovery(isWary: boolean): Routine {
    const { kernel, nodes } = this.simulation;
    if (isWary) yield this.timers.sleep(this.deadlineMs);
    const isStarting = (node: string): boolean => nodes.get(node)?.hasRecovered?.() === false;
    yield* this.timers.waitWhile(() => kernel.inspect(() => this.members.some(isStarting)), this.waitMs);
  }

  *heal(): Routine {
    const { faults, changes, clients } = this;
    this.armed.release("intolerable");
    faults.set([]);
    yield* changes.complete();
    if (changes.isUnderWay) return;
    // A former member has no role any more.
    if (Object.values(this.cast).some((each) => !this.members.includes(each)))
      this.pick(this.nodeOf(this.members.includes(this.cast.target) ? "target" : "follower"));
    yield* clients.send("read", this.members, true);
    yield* clients.send("write", [this.cast.target], true);
    if (faults.recovering.length === 0 || this.log.turn === this.fault.actions.length) return;
    yield* this.awaitRecovery(true);
    for (const node of faults.forgetful.keys()) faults.forgetful.set(node, false);
  }

  describeSteps(withInputs = false): boolean {
    const { system, kernel, world } = this.simulation;
    const { steps } = world;
    if (!steps.namesMessages) steps.nameMessages(system.createMessageNamer?.());
    if (withInputs) steps.traceInputs(() => kernel.nowUs);
    return (system.createMessageNamer ?? system.machines) !== undefined;
  }

  countStep(taken: Step): void {
    const { machine } = taken;
    const step = kindOfStep(taken);
    if (step === undefined) return;
    memoized(this.simulation.observed.stepCounts, `${machine} ${stepText(step)}`, () => ({
      step,
      machine,
      count: 0,
    })).count++;
  }

  beginChange(node: string): Routine {
    return this.changes.begin(node);
  }

  elect(): Wait {
    return (resume) =>
      new Term(this, this.action as ActionOf<"election">, this.history, (recoveryMs) => {
        if (!this.isScripted) this.reportEnd();
        if (recoveryMs === 0) resume(true);
        else this.timers.after(recoveryMs, () => resume(true));
      }).begin();
  }
}
