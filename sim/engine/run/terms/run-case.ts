/** Runs a `term` fault that holds a simple case: set up the role and the moment, inject the fault, probe every node, and heal. */
import { PROGRESS_CLIENT } from "../../contract/history.ts";
import { membersAtFirst } from "../../contract/members.ts";
import type { PlanOperation } from "../../contract/plan.ts";
import { backgroundCause } from "../../kernel/cause.ts";
import { createDraw } from "../../kernel/draw.ts";
import type { Fault } from "../../world/faults/index.ts";
import { caseName, PLAIN_MOMENTS, type SimpleCase } from "../../world/faults/simple-case.ts";
import type { TermFault } from "../../world/faults/term.ts";
import { spareCountOf } from "../kept-fault.ts";
import { primariesOf } from "../progress-clients.ts";
import { switchFault } from "../schedule-faults.ts";
import type { Simulation } from "../simulation.ts";
import { delaysOf, faultsOfCase, loseUnusualMessages } from "./case-faults.ts";
import type { Leaders } from "./leaders.ts";
import { TermStage, TURNAROUND_MS } from "./stage.ts";

/** The pause between two probes, the time for which a restarting machine is down, and the interval of polls. */
const BRIEF_MS = 20;
/** The time from the blocked write to the first probe. It allows for a sync of the leader's disk. */
const FIRST_PROBE_MS = 5;
/** How long a fault lasts at least if messages are lost, so that failure detectors have time to react. */
const LASTING_MS = 2000;

/** Something to wait for. The case continues in the event after the call of `resume`. */
type Wait = (resume: () => void) => void;
type Steps<Result = void> = Generator<Wait, Result, void>;
type OnResponse = (hasSucceeded: boolean) => void;
type Access = "read" | "write";

export class CaseRun {
  private readonly simulation: Simulation;
  private readonly term: TermFault;
  private readonly listed: SimpleCase;
  private readonly leaders: Leaders;
  private readonly members: readonly string[];
  private readonly stage: TermStage;
  private active: Fault[] = [];
  private callCount = 0;
  /** Whether the operations that the case waits for must succeed. They are then retried, and a failure violates liveness. */
  private isDemanding = true;
  private hasStalled = false;

  constructor(simulation: Simulation, term: TermFault, listed: SimpleCase, leaders: Leaders) {
    const members = simulation.system.workload.machines ?? membersAtFirst(simulation.plan);
    this.simulation = simulation;
    this.term = term;
    this.listed = listed;
    this.leaders = leaders;
    this.members = term.order.filter((machine) => members.includes(machine));
    this.stage = new TermStage(simulation, backgroundCause(`fault/term/${term.id}`));
  }

  schedule(onEnd: () => void): void {
    const { simulation, term, listed, stage } = this;
    const steps = this.steps(listed);
    const end = (): void => {
      stage.close();
      this.lift();
      steps.return();
      onEnd();
    };
    const resume = (): void => {
      const wait = this.hasStalled ? undefined : steps.next().value;
      if (wait === undefined) end();
      else wait(() => stage.after(TURNAROUND_MS, resume));
    };
    simulation.observed.behaviour.happened(`case-begun/${caseName(listed)}`);
    stage.after(term.startMs - this.nowMs, resume);
    stage.after(term.endMs - this.nowMs, end);
  }

  private get nowMs(): number {
    return this.simulation.kernel.nowUs / 1000;
  }

  private *steps(listed: SimpleCase): Steps {
    const { simulation, term, members } = this;
    const { observed, nodes, system } = simulation;
    if (members.length < 2 || system.workload.audit === null || this.writeOf(term.id) === undefined) return;
    if (!(yield* this.warmUp(listed))) return;
    if (listed.loses === true) loseUnusualMessages(simulation, term);
    yield this.atEach(members, "read");
    const first = this.findLeader() ?? members[0] ?? "";
    const isPlain = PLAIN_MOMENTS.includes(listed.moment);
    const leader = isPlain ? first : yield* this.shiftLoad(listed, first);
    const target = listed.role === "leader" ? leader : (members.find((each) => each !== leader) as string);
    const isOnTime = !isPlain || (yield* this.reachMoment(listed, leader, target));
    const canLose = listed.loses !== true || system.createMessageNamer !== undefined;
    const latest = this.findLeader();
    const hasRole = latest === undefined ? listed.role !== "leader" : !isPlain || latest === leader;
    if (isOnTime && canLose && hasRole && nodes.has(target))
      observed.behaviour.happened(`case/${caseName(listed)}`);

    const { faults, outsider } = faultsOfCase(simulation, listed, members, { leader, target });
    const partition = faults.length > 1 ? `, and ${outsider} is cut off` : "";
    const actual = { ...term, startMs: this.nowMs, story: `${caseName(listed)} (${target})${partition}` };
    observed.triggered.add(term);
    observed.atLeader.set(term, actual);
    switchFault(simulation, actual, "start");
    try {
      this.inject(faults);
      if (listed.fault === "restart") yield* this.liftSoon();
      // A restarted machine without a disk may still be recovering, so the policy has to do without it too.
      const isRecovering = listed.role === "restarted" && !simulation.budget.isDurable;
      this.isDemanding = this.toleratesLossOf(new Set([outsider, isRecovering ? target : outsider]));
      yield* this.probe(listed, leader, outsider);
      this.lift();
      this.isDemanding = true;
      yield this.atEach(members, "read");
      yield this.atEach([outsider], "write");
    } finally {
      actual.endMs = this.nowMs;
      switchFault(simulation, actual, "stop");
    }
  }

  /** Writes the key, and waits until all machines have joined. @returns false if the case would lose data that it may not lose */
  private *warmUp({ role, fault }: SimpleCase): Steps<boolean> {
    const { plan, kernel, nodes, budget, guarantees } = this.simulation;
    const crashes = role === "restarted" || fault === "crash" || fault === "restart";
    const forgets = fault === "disk-loss" || (crashes && !budget.isDurable);
    if (forgets && guarantees?.supports?.diskLoss === false) return false;
    yield this.atEach(this.members.slice(0, 1), "write");
    // A policy may not report its recovery, so also wait for a deadline before data is lost, and after an earlier case.
    if (forgets || this.term !== plan.faults[0]) yield this.sleep(plan.deadlineMs);
    const isStarting = (machine: string): boolean => nodes.get(machine)?.hasRecovered?.() === false;
    yield* this.waitWhile(() => kernel.inspect(() => this.members.some(isStarting)));
    return true;
  }

  /** Gives two followers in turn all the load, because leadership may follow the load. @returns the leader to cut off */
  private *shiftLoad(listed: SimpleCase, first: string): Steps<string> {
    const { simulation, members, stage } = this;
    const followers = members.filter((each) => each !== first);
    yield* this.readUntilNewLeader(followers[0] as string);
    const leader = this.findLeader() ?? first;
    const follower = followers.findLast((each) => each !== leader) ?? first;
    this.inject(delaysOf(simulation, listed, listed.moment === "late-follower" ? follower : leader));
    // The write is sent late, so that its client is still waiting after the failover.
    if (listed.moment === "late-leader")
      stage.after(simulation.plan.deadlineMs / 2, () => this.call("write", leader));
    yield* this.readUntilNewLeader(follower);
    // A lagging follower catches up while its own messages are still held.
    this.lift(1);
    if (listed.moment === "late-follower") yield this.sleep(LASTING_MS);
    this.lift();
    return listed.moment === "handover" ? leader : (this.findLeader() ?? leader);
  }

  /** @returns whether the moment came. A write that ends before any message has arrived was never under way */
  private *reachMoment({ role, moment, loses }: SimpleCase, leader: string, machine: string): Steps<boolean> {
    const { simulation, term } = this;
    // Show the messages of a write to the message loss, so that they count as usual.
    if (loses === true) yield this.atEach([machine], "write");
    if (role === "restarted") {
      this.inject([{ kind: "crash", startMs: this.nowMs, endMs: term.endMs, machine, keepsDisk: true }]);
      yield* this.liftSoon();
      yield* this.waitWhile(() => !simulation.nodes.has(machine));
    }
    let hasEnded = false;
    if (moment === "idle") yield this.sleep(role === "restarted" ? BRIEF_MS : term.lingerMs);
    else if (moment === "acknowledged") yield this.atEach([leader], "write");
    else {
      const writing = new TermStage(simulation, backgroundCause(`fault/term/${term.id}/write`));
      this.call("write", leader, () => void (hasEnded = true));
      yield (resume) => {
        const stop = (): void => {
          writing.close();
          resume();
        };
        writing.onMessage("receives", stop);
        writing.after(simulation.plan.deadlineMs, stop);
      };
    }
    return !hasEnded;
  }

  /** Reads from every node while a write is blocked, and then uses the machines that the fault has spared. */
  private *probe({ moment, loses }: SimpleCase, leader: string, outsider: string): Steps {
    const { simulation, members } = this;
    const quorum = members.filter((machine) => machine !== outsider);
    const kept = this.isDemanding ? this.active[0] : undefined;
    simulation.observed.caseQuorum = { quorum: kept ? quorum : members, kept: kept ?? null };
    const writesFirst = moment !== "acknowledged" && moment !== "writing";
    // Reads may wait for a blocked write at the same node, which would hide an expired lease. So these cases spare the outsider.
    const writer = writesFirst && !loses && leader === outsider ? (quorum[0] as string) : leader;
    if (moment !== "writing") this.call("write", writer);
    yield this.sleep(FIRST_PROBE_MS);
    for (const machine of members) this.call("read", machine);
    yield this.sleep(BRIEF_MS);
    // Drift makes two leases overlap only briefly, so do not wait for the policy's own retries to find a new leader.
    if (writer !== leader && this.active[1]?.kind === "clock-drift") yield* this.readUntilNewLeader(writer);
    if (!PLAIN_MOMENTS.includes(moment)) yield* this.readUntilNewLeader(outsider);
    // Read first, because the next write would hide a lost one, or one that a node has served too early. After an idle moment, write
    // at once instead, so that the write is acknowledged as early as possible, perhaps while an old lease still runs.
    const rounds = writesFirst ? ["write", ...(loses === true ? ["wait"] : [])] : ["read", "write"];
    for (const round of rounds) {
      if (round === "wait") yield this.sleep(LASTING_MS);
      if (round !== "read") yield this.atEach(quorum.slice(0, 1), "write");
      if (this.active[1]?.kind === "pause") this.lift(1);
      this.call("read", outsider);
      yield this.atEach(quorum, "read");
    }
  }

  /** Whether the policy declares that operations on the key succeed without these machines. */
  private toleratesLossOf(machines: ReadonlySet<string>): boolean {
    const { plan, system, guarantees } = this.simulation;
    const spareCount = spareCountOf(plan, guarantees, this.members.length, system.parametersOf?.(plan));
    const primaries = primariesOf(this.simulation, this.term.key, plan);
    return machines.size <= spareCount && !primaries.some((machine) => machines.has(machine));
  }

  private findLeader(): string | undefined {
    const { simulation, term, leaders } = this;
    leaders.findNew(term);
    return leaders.isKnown
      ? leaders.roles(term).leader
      : primariesOf(simulation, term.key, simulation.plan)[0];
  }

  private inject(faults: Fault[]): void {
    this.active = faults;
    for (const fault of faults) switchFault(this.simulation, fault, "start");
  }

  private lift(keptCount = 0): void {
    for (const fault of this.active.splice(keptCount)) {
      fault.endMs = this.nowMs;
      switchFault(this.simulation, fault, "stop");
    }
  }

  private *liftSoon(): Steps {
    yield this.sleep(BRIEF_MS);
    this.lift();
  }

  private sleep(durationMs: number): Wait {
    return (resume) => this.stage.after(durationMs, resume);
  }

  private *waitWhile(holds: () => boolean): Steps {
    const untilMs = this.nowMs + this.term.waitMs;
    while (holds() && this.nowMs < untilMs) yield this.sleep(BRIEF_MS);
  }

  /** Sends a machine frequent reads, without waiting for their responses, for `LASTING_MS` at most. */
  private *readUntilNewLeader(machine: string): Steps {
    const leader = this.findLeader();
    if (leader === undefined) return;
    for (let ms = 0; ms < LASTING_MS && this.findLeader() === leader; ms += BRIEF_MS) {
      this.call("read", machine);
      yield this.sleep(BRIEF_MS);
    }
  }

  private atEach(machines: readonly string[], access: Access): Wait {
    return (resume) => {
      let openCount = machines.length;
      const done = (hasSucceeded: boolean): void => {
        this.hasStalled ||= this.isDemanding && !hasSucceeded;
        if (this.hasStalled && this.active.length === 0)
          this.simulation.observed.caseQuorum = { quorum: machines, kept: null };
        if (--openCount === 0) resume();
      };
      for (const machine of machines) this.call(access, machine, done, this.isDemanding);
    };
  }

  private writeOf(id: string): object | undefined {
    const { plan, system } = this.simulation;
    const operations = system.workload.progress?.(plan, id, createDraw(plan.seed).at(id));
    return operations?.find(({ f }) => f !== system.workload.audit);
  }

  private call(access: Access, machine: string, done: OnResponse = () => {}, insists = false): void {
    const { plan, system, kernel, nodes, clients } = this.simulation;
    const { key, id: term, waitMs } = this.term;
    const client = `${insists ? PROGRESS_CLIENT : ""}${term}c${++this.callCount}`;
    const choiceOf = (id: string) => (access === "write" ? this.writeOf(id) : { f: system.workload.audit });
    const attempt = (id: string) => ({ id, client, key, atMs: 0, ...choiceOf(id) }) as PlanOperation;
    const untilUs = kernel.nowUs + Math.round((plan.progress?.limitMs ?? waitMs) * 1000);
    if (insists) clients.insist(attempt, `${client}#1`, machine, untilUs, done);
    else if (!nodes.has(machine)) done(false);
    else clients.sendAdded(attempt(`${client}#1`), machine, ({ result }) => done(result === "ok"));
  }
}
