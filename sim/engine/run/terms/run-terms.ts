/** Carries out the `term` faults of a plan, one after the other: partition, election, a few messages, interruption. */
import type { PlanOperation } from "../../contract/plan.ts";
import { backgroundCause } from "../../kernel/cause.ts";
import { groupBy } from "../../kernel/collections.ts";
import { type During, isTerm, type TermFault } from "../../world/faults/term.ts";
import { mayCrash } from "../aim/crash-permit.ts";
import { switchFault } from "../schedule-faults.ts";
import type { Simulation } from "../simulation.ts";
import { Leaders } from "./leaders.ts";
import { Stage } from "./stage.ts";

/** Between two terms, all links are cut for this long, so that the messages in flight are lost. */
const INTERRUPTION_MS = 20;
const SLOW_DISK_FACTOR = 50;
const PROBE_PAUSE_MS = 100;
/** Some partitions cause no election. A term stops waiting after this multiple of the longest failover so far. */
const PATIENCE = 3;

/** What each term passes on to the next. */
interface Progress {
  readonly leaders: Leaders;
  longestFailoverMs: number | null;
  /** When the last term ended, such as "3 messages after n2 became leader". */
  moment: string;
}

/** @returns a function that says whether all terms have ended */
export function runTerms(simulation: Simulation): () => boolean {
  const terms = simulation.plan.faults.filter(isTerm);
  const progress: Progress = {
    leaders: new Leaders(simulation),
    longestFailoverMs: null,
    moment: "at first",
  };
  let hasEnded = false;
  function next(): void {
    const fault = terms.shift();
    if (fault === undefined) hasEnded = true;
    else new Term(simulation, fault, progress, next).schedule();
  }
  next();
  return () => hasEnded;
}

class Term {
  private readonly simulation: Simulation;
  private readonly fault: TermFault;
  private readonly progress: Progress;
  private readonly onEnd: () => void;
  private readonly stages: Readonly<Record<"whole" | "election" | "interruption", Stage>>;
  /** The fault as the report shows it, with its real times. */
  private readonly actual: TermFault;
  private messageCount = 0;
  private countedFrom = "the term began";

  constructor(simulation: Simulation, fault: TermFault, progress: Progress, onEnd: () => void) {
    this.simulation = simulation;
    this.fault = fault;
    this.progress = progress;
    this.onEnd = onEnd;
    this.actual = { ...fault };
    const cause = backgroundCause(`fault/term/${fault.id}`);
    const stage = (): Stage => new Stage(simulation, cause);
    this.stages = { whole: stage(), election: stage(), interruption: stage() };
  }

  schedule(): void {
    this.stages.whole.after(this.fault.startMs - this.nowMs, () => {
      if (this.nowMs < this.fault.endMs) this.begin();
      else this.onEnd();
    });
  }

  private get nowMs(): number {
    return this.simulation.kernel.nowUs / 1000;
  }

  private begin(): void {
    const { simulation, fault, actual, stages } = this;
    const { world, observed } = simulation;
    const { leaders, moment } = this.progress;
    const isReplaced = leaders.findNew(fault);
    const cut = leaders.cut(fault);
    const { delays = false, slowDisks = [] } = fault;
    actual.startMs = this.nowMs;
    actual.story = [
      moment,
      ...(isReplaced ? [`with ${leaders.roles(fault).leader} now leading`] : []),
      cut === null ? "all links worked" : `${cut.text}${delays ? " (messages delayed)" : ""}`,
      ...slowDisks.map((machine) => `${machine} had a slow disk`),
    ].join(", ");
    observed.triggered.add(fault);
    observed.atLeader.set(fault, actual);
    switchFault(simulation, actual, "start");
    if (cut !== null)
      world.network.impose(fault, { matches: cut.matches, isBlocked: !delays, isClogged: delays });
    for (const machine of slowDisks) world.disk(machine).impose(fault, { delayFactor: SLOW_DISK_FACTOR });
    for (const session of this.sessions("start")) stages.whole.send(session, leaders.roles(fault));
    stages.whole.after(fault.endMs - this.nowMs, () => this.interrupt());
    if (fault.interruptsElection === true) this.countMessages();
    this.awaitElection(cut !== null);
  }

  private awaitElection(isFailover: boolean): void {
    const { fault, progress } = this;
    const { election } = this.stages;
    const check = (): boolean => {
      if (!progress.leaders.findNew(fault)) return false;
      if (isFailover)
        progress.longestFailoverMs = Math.max(
          progress.longestFailoverMs ?? 0,
          this.nowMs - this.actual.startMs,
        );
      this.lead("elected");
      return true;
    };
    election.onMessage("sends", check);
    election.onMessage("receives", check);

    const probe = (first: PlanOperation, attempt: number): void => {
      const operation =
        attempt === 1 ? first : { ...first, id: `${first.id}~${attempt}`, afterMs: PROBE_PAUSE_MS };
      election.send([operation], progress.leaders.roles(fault), (_, hasSucceeded) => {
        if (check()) return;
        if (hasSucceeded) this.lead("available");
        // Only a read can be repeated without harm.
        else if (first.f === this.simulation.system.workload.audit) probe(first, attempt + 1);
      });
    };
    for (const operation of this.sessions("electing").flat()) probe(operation, 1);

    const patienceMs = this.simulation.plan.deadlineMs + PATIENCE * (progress.longestFailoverMs ?? Infinity);
    election.after(Math.min(fault.waitMs, patienceMs), () => this.lead("stalled"));
  }

  /** @param outcome `available` if the peer serves clients without an election, `stalled` if nothing has happened in time */
  private lead(outcome: "elected" | "available" | "stalled"): void {
    const { fault, simulation } = this;
    const { whole, election } = this.stages;
    const { leaders } = this.progress;
    election.close();
    leaders.rotateIfLeaderless(fault);
    const roles = leaders.roles(fault);
    const event =
      outcome === "elected" ? `${roles.leader} became leader` : `operations began at ${roles.leader}`;
    const heals = fault.heals === true || outcome === "stalled";
    if (heals) simulation.world.network.lift(fault);
    this.note(heals ? `${event}, and all links worked` : event);

    const sessions = this.sessions("elected");
    // A deposed leader that is still cut off may be unable to respond, so the term does not wait for it.
    const awaited = new Set(
      sessions.flatMap((session) => {
        const blocked = heals ? -1 : session.findIndex(({ during }) => during?.at === "deposed");
        return blocked < 0 ? session : session.slice(0, blocked);
      }),
    );
    const linger = (): void => whole.after(fault.lingerMs, () => this.interrupt());
    for (const session of sessions)
      whole.send(session, roles, (operation) => {
        if (awaited.delete(operation) && awaited.size === 0) linger();
      });
    if (awaited.size === 0) linger();
    whole.after(fault.waitMs, () => this.interrupt());
    if (fault.interruptsElection === true) return;
    this.countedFrom = event;
    this.countMessages();
  }

  private countMessages(): void {
    const { whole } = this.stages;
    if (this.fault.messages === 0) whole.after(0, () => this.interrupt());
    whole.onMessage("receives", () => {
      if (++this.messageCount === this.fault.messages) this.interrupt();
    });
  }

  private interrupt(): void {
    const { simulation, fault, actual, stages, messageCount } = this;
    const { world } = simulation;
    stages.whole.close();
    stages.election.close();
    const moment = `${messageCount} message${messageCount === 1 ? "" : "s"} after ${this.countedFrom}`;
    this.progress.moment = moment;
    const untilUs = Math.round(Math.min(fault.endMs, this.nowMs + INTERRUPTION_MS) * 1000);
    actual.endMs = untilUs / 1000;
    // At the end of its time the run may end too, and no machine must be left down.
    const victims = actual.endMs < fault.endMs ? this.chooseVictims(untilUs) : [];
    world.network.impose(this, { matches: () => true, isBlocked: true });
    if (victims.length > 0) this.note(`${moment}, ${victims.join(" and ")} lost power`);
    for (const machine of victims) world.crash(machine, { keepsDisk: true });
    for (const machine of fault.slowDisks ?? []) world.disk(machine).lift(fault);
    stages.interruption.after(actual.endMs - this.nowMs, () => {
      world.network.lift(this);
      world.network.lift(fault);
      for (const machine of victims) world.restart(machine);
      switchFault(simulation, actual, "stop");
      this.onEnd();
    });
  }

  private chooseVictims(untilUs: number): string[] {
    const { simulation } = this;
    const { budget, guarantees, plan, system } = simulation;
    const mayLoseData = guarantees?.supports?.diskLoss !== false && plan.changes === undefined;
    if (!budget.isDurable && !mayLoseData) return [];
    return (this.fault.crashes ?? []).filter(
      (machine) =>
        system.machines?.services.includes(machine) !== false && mayCrash(simulation, [machine], untilUs),
    );
  }

  private note(what: string): void {
    this.actual.story += `; ${what}`;
    this.simulation.kernel.trace("fault.step", null, { kind: "term", what: `${this.fault.id}: ${what}` });
  }

  /** The operations of one stage, by client. */
  private sessions(stage: During["stage"]): (readonly PlanOperation[])[] {
    const operations = this.simulation.plan.operations.filter(
      ({ during }) => during?.term === this.fault.id && during.stage === stage,
    );
    return [...groupBy(operations, ({ client }) => client).values()];
  }
}
