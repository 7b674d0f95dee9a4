/** Performs the actions of a sequence, in which any action may follow any other. */
import type { PerformedAction } from "./sequence-actions.ts";
import { actionSentence, type RoleNames } from "./action-sentence.ts";
import type { Action, ActionOf } from "../../world/faults/sequence.ts";
import { diskFaultOf, UNTIMED } from "./case-faults.ts";
import { BRIEF_MS, type CaseSteps, LASTING_MS, type Steps } from "./case-steps.ts";
import { type Cast, SequenceFaults } from "./sequence-faults.ts";
import { splitVote } from "./split-vote.ts";
import { untilMessages, untilNewLeader } from "./waits.ts";
import { SequenceMessages } from "./sequence-messages.ts";
import { SequenceOperations } from "./sequence-operations.ts";

export class ActionRunner {
  readonly run: CaseSteps;
  readonly messages: SequenceMessages;
  readonly operations: SequenceOperations;
  private readonly faults: SequenceFaults;
  /** The number of writes that the bad disk had seen when it went bad. */
  private badDisk: { readonly machine: string; readonly writeCount: number } | undefined;

  constructor(run: CaseSteps, cast?: Cast) {
    this.run = run;
    this.faults = new SequenceFaults(run, cast);
    this.messages = new SequenceMessages(run, this.faults);
    this.operations = new SequenceOperations(run, this.faults, this.messages);
  }

  get cast(): Cast {
    return this.faults.cast;
  }

  get hasReachedBadDisk(): boolean {
    const { badDisk } = this;
    return (
      badDisk !== undefined && this.run.simulation.world.disk(badDisk.machine).writeCount > badDisk.writeCount
    );
  }

  /** Performs a generated sequence, and leaves the cluster healthy even if shrinking has removed its end. */
  *performAll(actions: readonly Action[]): Steps {
    try {
      yield* this.perform(...actions);
    } finally {
      this.messages.interceptor?.release();
      this.operations.stopLoad();
    }
    this.run.requires(
      this.messages.interceptor?.hasAlwaysHit !== false,
      "the message to be hit was never sent",
    );
    this.run.requires(
      !this.run.term.steps?.includes("bad-disk") || this.hasReachedBadDisk,
      "no write reached the bad disk",
    );
  }

  *perform(...actions: Action[]): Steps {
    for (const action of actions) {
      if (this.messages.interceptor !== undefined) this.messages.interceptor.turn++;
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
        return yield* this.operations.write(node, action);
      case "read":
        return yield* this.operations.read(action);
      case "overwrite":
        return yield* this.operations.overwrite(action);
      case "load":
        return this.operations.load(node, action.key);
      case "sleep":
        return yield run.sleep(action.ms);
      case "await":
        return yield* this.await(action);
      case "intercept":
        return this.messages.follow().arm(action, cast.target);
      case "release":
        return yield* this.faults.deliver(() => this.messages.interceptor?.release(), "clog");
      case "repeat":
        return yield* this.messages.repeat(action);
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

  private *await({ event, count = 1 }: ActionOf<"await">): Steps {
    const { run } = this;
    if (event === "writes") return yield* run.waitWhile(() => this.operations.openWriteCount > 0);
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

  private *takeOver(heir: string): Steps {
    const { run } = this;
    const known = run.findLeader();
    const leader = known === undefined || known === heir ? (run.allBut(heir)[0] as string) : known;
    const [third = heir] = run.allBut(leader, heir);
    run.inject([this.faults.against(third, run.isolation(third))]);
    // The other key may need the machine that is cut off.
    yield* this.operations.write(leader, { key: 1, mode: "tried", deadlineMs: LASTING_MS });
    this.faults.cut(leader);
    this.operations.demand();
    yield run.atEach(run.allBut(leader), "read");
  }

  private *heal(): Steps {
    const { run, faults } = this;
    this.messages.interceptor?.release();
    this.operations.stopLoad();
    run.lift();
    yield* run.heal(this.cast.target);
    if (faults.recovering.length === 0) return;
    yield* run.awaitRecovery(true);
    faults.noteRecovery();
  }
}
