/**
 * Performs the actions of a sequence. Any action may follow any other, so the runner itself decides what the
 * policy must tolerate: it demands progress only while the active faults affect no more nodes than the policy
 * can do without.
 */
import type { PerformedAction } from "../../trace/sequence-actions.ts";
import { actionSentence, type RoleNames } from "../../world/faults/action-sentence.ts";
import { type Action, type ActionOf, numberedKey } from "../../world/faults/sequence.ts";
import { crashOf, diskFaultOf, UNTIMED } from "./case-faults.ts";
import { BRIEF_MS, type CaseSteps, type Fields, LASTING_MS, type Steps } from "./case-steps.ts";
import { Interceptor, type SentMessage } from "./intercept.ts";
import { type Cast, SequenceFaults } from "./sequence-faults.ts";
import { splitVote } from "./split-vote.ts";
import type { TermStage } from "./stage.ts";
import { keepCalling, untilMessages, untilNewLeader } from "./waits.ts";

/** How long a message takes to arrive, and its receiver to start reacting. */
const ARRIVAL_MS = 4;

export class ActionRunner {
  readonly run: CaseSteps;
  private readonly faults: SequenceFaults;
  /** The number of writes that the bad disk had seen when it went bad. */
  private badDisk: { readonly machine: string; readonly writeCount: number } | undefined;
  private interceptor: Interceptor | undefined;
  private readonly writtenKeys = new Set([0]);
  private openWriteCount = 0;
  private loadStage: TermStage | undefined;

  constructor(run: CaseSteps, cast?: Cast) {
    this.run = run;
    this.faults = new SequenceFaults(run, cast);
  }

  get cast(): Cast {
    return this.faults.cast;
  }

  /** Starts following the protocol's messages, unless that has begun already. */
  followMessages(): Interceptor {
    const { simulation, stage } = this.run;
    return (this.interceptor ??= new Interceptor(simulation, stage, (effect, sent) =>
      this.strike(effect, sent),
    ));
  }

  get hasReachedBadDisk(): boolean {
    const { badDisk } = this;
    return (
      badDisk !== undefined && this.run.simulation.world.disk(badDisk.machine).writeCount > badDisk.writeCount
    );
  }

  /** Learns which messages a healthy cluster sends, if an action needs to know. */
  *observe(actions: readonly Action[]): Steps {
    const { run, cast } = this;
    if (!actions.some((each) => each.do === "intercept" || each.do === "repeat")) return;
    const messages = this.followMessages();
    yield run.atEach(run.members, "read");
    const since = messages.sent.length;
    yield run.atEach([cast.peer], "write");
    yield run.sleep(run.term.lingerMs);
    messages.learn(since, cast.peer, cast.other);
  }

  /** Performs a generated sequence, and leaves the cluster healthy even if shrinking has removed its end. */
  *performAll(actions: readonly Action[]): Steps {
    try {
      yield* this.perform(...actions);
    } finally {
      this.interceptor?.release();
      this.loadStage?.close();
    }
    this.run.requires(this.interceptor?.hasAlwaysHit !== false, "the message to be hit was never sent");
    this.run.requires(
      !this.run.term.steps?.includes("bad-disk") || this.hasReachedBadDisk,
      "no write reached the bad disk",
    );
  }

  *perform(...actions: Action[]): Steps {
    for (const action of actions) {
      if (this.interceptor !== undefined) this.interceptor.turn++;
      yield* this.performOne(action);
    }
  }

  /**
   * Marks an action of a generated sequence in the trace.
   * @param victims the nodes that a restart affects, which may be fewer than it names
   */
  private announce(action: Action, victims?: readonly string[]): void {
    const { term, simulation } = this.run;
    if (!simulation.kernel.isTracing || action.do === "pick") return;
    const index = term.actions?.indexOf(action) ?? -1;
    if (index < 0) return;
    const namesOf: RoleNames = (roles) =>
      action.do === "restart" && roles === action.nodes ? (victims ?? []) : this.faults.machinesOf(roles);
    const isOneCall =
      (action.do === "write" && (action.count ?? 1) === 1) ||
      (action.do === "read" && action.key !== "all" && namesOf(action.nodes).length === 1);
    const fields: Omit<PerformedAction, "text"> = {
      term: term.id,
      action: index,
      client: isOneCall ? this.run.nextClient : null,
    };
    simulation.kernel.remark(null, actionSentence(action, term.key, namesOf), fields);
  }

  /** Decides whether the next operations must succeed, and returns that. */
  demand(machines: readonly string[] = [], variants: readonly Fields[] = [{}]): boolean {
    const { run } = this;
    const { absent, recovering } = this.faults;
    const keys = variants.map(({ key = run.term.key }) => key);
    run.demandWithout(absent.length === 0 ? [] : [...absent, ...recovering], keys);
    run.isDemanding &&= this.interceptor?.isArmed !== true && !machines.some((each) => absent.includes(each));
    return run.isDemanding;
  }

  private *performOne(action: Action): Steps {
    const { run, cast } = this;
    const node = "node" in action ? this.faults.machineOf(action.node) : "";
    // These two may be skipped, if too many nodes would lose their data.
    if (action.do !== "restart" && action.do !== "split-vote") this.announce(action);
    switch (action.do) {
      case "pick":
        return this.faults.pick(action.target);
      case "cut":
        if (action.with !== undefined) return this.faults.split([node, this.faults.machineOf(action.with)]);
        return this.faults.cut(node, action.way, action.from && this.faults.machineOf(action.from));
      case "clog":
        return this.faults.add(
          ...run.allBut(node).map((end) => {
            const [from, to] = action.way === "in" ? [end, node] : [node, end];
            return this.faults.against(node, { kind: "clog", ...UNTIMED, from, to });
          }),
        );
      case "pause":
        return this.faults.add(this.faults.against(node, { kind: "pause", ...UNTIMED, machine: node }));
      case "disk":
        this.badDisk = { machine: node, writeCount: run.simulation.world.disk(node).writeCount };
        return this.faults.add(diskFaultOf(action.fault, node));
      case "restart":
        return yield* this.faults.restart(action, (victims) => this.announce(action, victims));
      case "end":
        return run.inject(this.faults.activeExcept(action.faults));
      case "write":
        return yield* this.write(node, action);
      case "read":
        return yield* this.read(action);
      case "overwrite":
        return yield* this.overwrite(action);
      case "load":
        return this.load(node, action.key);
      case "sleep":
        return yield run.sleep(action.ms);
      case "await":
        return yield* this.await(action);
      case "intercept":
        return this.followMessages().arm(action, cast.target);
      case "release":
        return yield* this.faults.deliver(() => this.interceptor?.release(), "clog");
      case "repeat":
        return yield* this.repeat(action);
      case "take-over":
        return yield* this.takeOver(node);
      case "split-vote":
        if (this.faults.reserveRestarts([cast.leader]).length === 0) return;
        this.announce(action);
        return yield* splitVote(run, cast.leader, cast.peer, cast.other);
      case "heal":
        return yield* this.heal();
    }
  }

  /** Applies the effects of an interception that concern a node and not only the message. */
  private strike(effect: ActionOf<"intercept">["effect"], { from, to, kind }: SentMessage): void {
    const { run } = this;
    const { kernel } = run.simulation;
    kernel.trace("fault.step", null, { kind: "term", what: `${effect}: "${kind}" from ${from} to ${to}` });
    if (effect !== "cut-sender" && effect !== "restart-sender" && effect !== "restart-receiver") return;
    run.stage.after(effect === "restart-sender" ? 0 : ARRIVAL_MS, () => {
      // After a release, an operation may be under way that must succeed.
      if (this.interceptor?.isArmed !== true) return;
      if (effect === "cut-sender") return this.faults.cut(from);
      const crashes = this.faults
        .reserveRestarts([effect === "restart-sender" ? from : to])
        .map((each) => crashOf(each));
      this.faults.add(...crashes);
      run.stage.after(BRIEF_MS, () => run.inject(run.active.filter((fault) => !crashes.includes(fault))));
    });
  }

  private fieldsOf(number: number, { deadlineMs }: { deadlineMs?: number | undefined }): Fields {
    const { term, simulation } = this.run;
    const key = simulation.system.workload.isKeyed ? numberedKey(term.key, number) : term.key;
    return { key, ...(deadlineMs !== undefined && { deadlineMs }) };
  }

  private *write(node: string, action: Omit<ActionOf<"write">, "do" | "node">): Steps {
    const { run } = this;
    const { key = 0, keys = 1, count = 1, mode, ttlMs, deletes = false } = action;
    for (let index = 0; index < count; index++) {
      const number = key + (index % keys);
      const fields = { ...this.fieldsOf(number, action), deletes, ...(ttlMs !== undefined && { ttlMs }) };
      this.writtenKeys.add(number);
      if (mode === "background") {
        this.openWriteCount++;
        run.call("write", node, fields, () => void this.openWriteCount--);
        continue;
      }
      run.isDemanding = this.demand([node], [fields]) && mode !== "tried";
      yield run.atEach([node], "write", fields);
      if (!run.hasFailed) continue;
      if (!run.isDemanding) run.requires(count === 1, "the faults blocked a series of writes");
      return;
    }
  }

  private *read(action: Omit<ActionOf<"read">, "do">): Steps {
    const { run } = this;
    const { key = 0, mode } = action;
    const machines = this.faults.machinesOf(action.nodes);
    const numbers =
      key !== "all" ? [key] : run.simulation.system.workload.isKeyed ? [...this.writtenKeys] : [0];
    const variants = numbers.map((number) => this.fieldsOf(number, action));
    if (mode === "background") {
      for (const machine of machines) for (const fields of variants) run.call("read", machine, fields);
      return;
    }
    run.isDemanding = this.demand(machines, variants) && mode !== "tried";
    yield run.atEach(machines, "read", ...variants);
  }

  private load(node: string, key: number): void {
    this.loadStage?.close();
    this.loadStage = keepCalling(this.run, node, this.fieldsOf(key, {}));
    this.writtenKeys.add(key);
  }

  private *overwrite({ node, stale }: ActionOf<"overwrite">): Steps {
    const { run } = this;
    const outsider = this.faults.machineOf(stale);
    // A program rejects a write that comes before the election, and the retry would come after the old lease
    // has ended.
    if (run.simulation.system.machines) yield* run.waitWhile(() => run.findLeader() === outsider, LASTING_MS);
    yield* this.write(this.faults.machineOf(node), {});
    run.call("read", outsider);
    yield run.sleep(BRIEF_MS);
  }

  private *await({ event, count = 1 }: ActionOf<"await">): Steps {
    const { run } = this;
    if (event === "writes") return yield* run.waitWhile(() => this.openWriteCount > 0);
    if (event === "disk") {
      yield* run.waitWhile(() => !this.hasReachedBadDisk, LASTING_MS);
      return yield run.sleep(BRIEF_MS);
    }
    if (event === "messages") return yield untilMessages(run, count);
    const leader = run.findLeader();
    yield untilNewLeader(run, leader ?? this.cast.target);
    if (!run.requires(run.reportsLeaders, "no node reported that it leads") || leader === undefined) return;
    if (run.findLeader() !== leader) return;
    // A leader may stay in office despite a partial fault.
    this.faults.cut(leader);
    yield untilNewLeader(run, leader);
    run.requires(run.findLeader() !== leader, "no new leader was elected");
  }

  private *repeat({ from, to, newestFirst }: ActionOf<"repeat">): Steps {
    const messages = this.followMessages();
    const sendCopies = (old: readonly SentMessage[]): void =>
      (newestFirst === true ? old.toReversed() : old).forEach(({ message }) => message.deliverCopy?.());
    if (from === undefined || to === undefined)
      return yield* this.faults.deliver(() => sendCopies(messages.samples()));
    const [sender, receiver] = [this.faults.machineOf(from), this.faults.machineOf(to)];
    sendCopies(messages.sent.filter((each) => each.from === sender && each.to === receiver));
  }

  private *takeOver(heir: string): Steps {
    const { run } = this;
    const known = run.findLeader();
    const leader = known === undefined || known === heir ? (run.allBut(heir)[0] as string) : known;
    const [third = heir] = run.allBut(leader, heir);
    run.inject([this.faults.against(third, run.isolation(third))]);
    // The other key may need the machine that is cut off.
    yield* this.write(leader, { key: 1, mode: "tried", deadlineMs: LASTING_MS });
    this.faults.cut(leader);
    this.demand();
    yield run.atEach(run.allBut(leader), "read");
  }

  private *heal(): Steps {
    const { run, faults } = this;
    this.interceptor?.release();
    this.loadStage?.close();
    run.lift();
    yield* run.heal(this.cast.target);
    if (faults.recovering.length === 0) return;
    yield* run.awaitRecovery(true);
    faults.noteRecovery();
  }
}
