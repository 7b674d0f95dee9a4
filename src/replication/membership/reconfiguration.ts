/**
 * Carries out membership changes. The steps are: wait until the change can complete, let a majority agree on
 * the joint configuration, wait for the new members to copy their records, move to the final configuration,
 * and notify all nodes.
 *
 * Any node may run any step, concurrently or after another has failed. That is safe because each epoch's
 * joint configuration is decided only once (`agreement.ts`), and determines the final one.
 */
import type { RunContext } from "@phyxius/effect";
import { mergeVotes, mustPropose } from "./agreement.ts";
import { type Ballot, NO_VOTES, type Votes } from "../../base/votes.ts";
import {
  type Configuration,
  finalOf,
  haveSameMembers,
  includes,
  jointOf,
  type Member,
  nodesOf,
  epochsBetween,
  FLUSH_EPOCHS,
  flushOf,
} from "../../base/configuration.ts";
import { Backoff } from "../../base/backoff.ts";
import { ConflictingChangeError } from "../../base/errors.ts";
import { QuorumCall, type QuorumCallEnd, type QuorumCallHost } from "../quorum/quorum-call.ts";
import { majorityOf } from "./placement.ts";
import { RollCall, type Standings } from "./roll-call.ts";
import { pause } from "../../base/timers.ts";
import { rises } from "../../base/version.ts";
import type { MembershipRequest } from "../../base/messages.ts";
import type { PolicyKit } from "../policy-kit.ts";

export interface FlushSteps {
  /** Called before each attempt. Returning false cancels the flush. */
  readonly prepare: () => Promise<boolean>;
  /** Called when the flush is proposed. From then on it may take effect even if this node fails. */
  readonly onProposed: () => void;
}

export interface PlannedChange {
  /** The members that the change expects to start from. */
  readonly from: readonly Member[];
  readonly to: readonly Member[];
  readonly drained: readonly string[];
}

export interface ReconfigurationOptions extends Pick<
  PolicyKit,
  "self" | "incarnation" | "clock" | "random" | "state" | "membership" | "handover"
> {
  readonly retryMs: number;
  readonly retryMsMax: number;
  readonly host: QuorumCallHost;
}

export function createReconfiguration(options: ReconfigurationOptions): Reconfiguration {
  return new Reconfiguration(options);
}

export class Reconfiguration {
  private readonly options: ReconfigurationOptions;
  private readonly host: QuorumCallHost;
  private lastBallot = 0;

  constructor(options: ReconfigurationOptions) {
    this.options = options;
    this.host = options.host;
    const { membership } = options;
    let { epoch } = membership;
    membership.onMove(() => {
      this.host.failStop.holds(
        membership.epoch >= epoch,
        () => `the membership epoch fell from ${epoch} to ${membership.epoch}`,
      );
      ({ epoch } = membership);
    });
  }

  /**
   * Changes the members. Resolves when a majority of the new members and all drained nodes know of the
   * change.
   * @throws ConflictingChangeError
   */
  async change(context: RunContext, { from, to, drained }: PlannedChange): Promise<Configuration> {
    const { membership } = this.options;
    let own: Configuration | null = null;
    const isUnchanged = ({ members }: Configuration): boolean =>
      haveSameMembers(members, from) && !haveSameMembers(members, to);
    for (;;) {
      const current = membership.configuration;
      if (current.previous !== null) await this.complete(context, current);
      else if (own === null) {
        // Check that the members are still the expected ones. A different change may have finished while this
        // node was completing an earlier one, and must not be overwritten.
        this.requireMembers(from);
        await this.untilWhole(context, current.epoch);
        if (membership.epoch !== current.epoch) continue;
        own = jointOf(current, to);
        await this.agree(context, current, own, true);
      } else if (current.epoch === own.epoch + 1 && isUnchanged(current)) {
        // A change that keeps the same members, made to exclude absent nodes, was decided first. Propose
        // again.
        own = null;
      } else break;
    }
    this.requireMembers(to);
    await this.inform(context, () => nodesOf(membership.configuration), majorityOf);
    await this.inform(
      context,
      () => drained,
      (count) => count,
    );
    return membership.configuration;
  }

  /**
   * Flushes the keys. Resolves to true once no operation can find them, or to false if `prepare` gives up.
   */
  async flush(context: RunContext, { prepare, onProposed }: FlushSteps): Promise<boolean> {
    const { membership, handover } = this.options;
    // Remember the configuration in which this node proposed the flush, and wait for a flush that comes after
    // it. A flush that this node merely hears about may have happened before this call.
    const proposed: { in: Configuration | null } = { in: null };
    while (proposed.in === null || epochsBetween(proposed.in, membership.configuration) < FLUSH_EPOCHS) {
      const current = membership.configuration;
      if (current.previous !== null) {
        await this.complete(context, current);
        continue;
      }
      await this.untilWhole(context, current.epoch);
      if (!(await prepare())) return false;
      await this.agree(context, current, flushOf(current), true, () => {
        proposed.in = current;
        onProposed();
      });
    }
    let needed = 0;
    await this.inform(
      context,
      () => nodesOf(membership.configuration),
      (count) => {
        needed = handover.fencesNeeded();
        return needed + count - membership.configuration.members.length;
      },
    );
    if (needed < handover.fencesWanted()) this.host.hooks.sometimes("took-over-part");
    return true;
  }

  /** Completes a change that another node has begun. */
  async finish(context: RunContext): Promise<void> {
    this.host.hooks.sometimes("finished-change");
    while (this.isPending()) {
      const { configuration, votes } = this.options.state.deref().membership;
      if (configuration.previous !== null) await this.complete(context, configuration);
      else if (votes.accepted !== null)
        await this.agree(context, configuration, votes.accepted.configuration);
    }
  }

  isPending(): boolean {
    const { state, self } = this.options;
    const { configuration, votes } = state.deref().membership;
    return configuration.previous !== null
      ? includes(configuration.members, self) || includes(configuration.previous, self)
      : votes.accepted !== null && includes(configuration.members, self);
  }

  /**
   * Sends the request, and retries with backoff until the call ends.
   * @param needed returns the number of responses needed, which may change between retries
   */
  private async ask(
    context: RunContext,
    targets: readonly string[],
    needed: () => number,
    request: MembershipRequest,
  ): Promise<{ readonly end: QuorumCallEnd; readonly quorumCall: QuorumCall }> {
    const { host, clock, retryMs, retryMsMax, random } = this.options;
    const quorumCall = new QuorumCall(host, { targets, needed: needed(), request });
    quorumCall.start();
    const retries = new Backoff({ clock, firstMs: retryMs, maxMs: retryMsMax, random }, () => {
      quorumCall.needed = needed();
      quorumCall.resend();
    });
    context.defer(() => {
      retries.cancel();
      quorumCall.abandon();
    });
    const end = await quorumCall.ended;
    retries.cancel();
    return { end, quorumCall };
  }

  /**
   * Waits for a random time, so that one of two competing proposers gets ahead. Never resolves once the
   * context has ended.
   */
  private backOff(context: RunContext): Promise<void> {
    const { random, retryMs, clock } = this.options;
    this.host.hooks.sometimes("refused-vote");
    const waitMs = 1 + Math.floor(random() * 2 * retryMs);
    return pause(clock, context, waitMs);
  }

  private head(): { readonly incarnation: number; readonly request: number } {
    const { incarnation } = this.options;
    return { incarnation, request: this.host.rpc.nextRequest() };
  }

  private nextBallot(): Ballot {
    const { state, self, incarnation } = this.options;
    const { promised } = state.deref().membership.votes;
    const counter = Math.max(this.lastBallot, promised?.counter ?? 0) + 1;
    this.host.failStop.holds(
      rises(counter, this.lastBallot),
      () => `the membership ballot ${counter} was issued after ${this.lastBallot}`,
    );
    this.lastBallot = counter;
    return { counter, node: self, incarnation };
  }

  /**
   * Runs Paxos until this node is in a newer configuration: its proposal `own`, or another one that was
   * decided instead.
   * @param isNew true if no node has voted for `own` yet, so that the proposal can still be delayed
   * @param onProposed called before the voters are asked to accept `own`
   */
  private async agree(
    context: RunContext,
    { epoch, members }: Configuration,
    own: Configuration,
    isNew = false,
    onProposed?: () => void,
  ): Promise<void> {
    const { host, membership } = this.options;
    const voters = members.map(({ id }) => id);
    const majority = (): number => majorityOf(voters.length);
    const knownIncarnations = host.incarnations.restarted;
    let mayWait = isNew;
    while (membership.epoch === epoch) {
      const ballot = this.nextBallot();
      const request = { type: "vote", epoch, ballot } as const;
      const asked = await this.ask(context, voters, majority, {
        ...this.head(),
        ...request,
        configuration: null,
      });
      if (asked.end === "complete") {
        if (!this.assertMajority(asked.quorumCall, members)) return;
        const configuration = mustPropose(votesOf(asked.quorumCall), own);
        // If the voters reported restarts that this node had missed, check again that the change can complete
        // before proposing it.
        if (mayWait && configuration === own && host.incarnations.restarted !== knownIncarnations) {
          await this.untilWhole(context, epoch);
          if (membership.epoch !== epoch) return;
        }
        mayWait = false;
        if (configuration === own) onProposed?.();
        const put = await this.ask(context, voters, majority, { ...this.head(), ...request, configuration });
        if (put.end === "complete") {
          if (!this.assertMajority(put.quorumCall, members)) return;
          this.host.hooks.crashpoint("after-decision");
          this.adoptWithAll(configuration);
          this.requireDecided(configuration);
          return;
        }
        this.note(put.quorumCall);
      } else this.note(asked.quorumCall);
      if (membership.epoch === epoch) await this.backOff(context);
    }
  }

  /** Asserts that a majority of the epoch's members has responded to a completed phase of Paxos. */
  private assertMajority({ targets, replies }: QuorumCall, members: readonly Member[]): boolean {
    const voters = members.filter(({ id }) => (replies[targets.indexOf(id)] ?? null) !== null);
    return this.host.failStop.holds(
      voters.length >= majorityOf(members.length),
      () => `${voters.length} of ${members.length} members counted as a majority for the next configuration`,
    );
  }

  /**
   * Asserts that this node has the members that a majority has voted for, unless it is already in a later
   * epoch.
   */
  private requireDecided({ epoch, members }: Configuration): void {
    const own = this.options.membership.configuration;
    this.host.failStop.holds(own.epoch > epoch || haveSameMembers(own.members, members), () => {
      const [held, decided] = [own.members, members].map((list) => list.map(({ id }) => id).join(", "));
      return `in epoch ${epoch} a majority has voted for the members ${decided}, and this node has ${held}`;
    });
  }

  private note(quorumCall: QuorumCall): void {
    const { promised } = votesOf(quorumCall).reduce(mergeVotes, NO_VOTES);
    this.lastBallot = Math.max(this.lastBallot, promised?.counter ?? 0);
  }

  /**
   * Waits until the new members have copied their records, then adopts the final configuration. Returns early
   * if this node reaches a later epoch meanwhile.
   */
  private async complete(context: RunContext, joint: Configuration): Promise<void> {
    const { epoch, members } = joint;
    const targets = members.map(({ id }) => id);
    const { end } = await this.ask(context, targets, this.options.handover.takersNeeded, {
      type: "take-over",
      ...this.head(),
      epoch,
    });
    if (end !== "complete") return;
    const configuration = finalOf(joint);
    this.host.hooks.crashpoint("after-decision");
    this.adoptWithAll(configuration, nodesOf(joint));
  }

  /**
   * Announces the configuration before adopting it. Adopting it resends open requests in the new epoch, which
   * peers ignore until they know it.
   */
  private adoptWithAll(configuration: Configuration, nodes?: readonly string[]): void {
    if (configuration.epoch > this.options.membership.epoch) this.announce(configuration, nodes);
    this.options.membership.adopt(configuration);
  }

  /**
   * Sends the configuration once. A node that misses it learns of it from the next message that it exchanges.
   */
  private announce(configuration: Configuration, nodes = nodesOf(configuration)): void {
    const frame = this.host.rpc.encode({ type: "inform", ...this.head(), configuration });
    for (const node of nodes) if (node !== this.options.self) this.host.rpc.send(node, frame);
  }

  /**
   * Sends this node's configuration to the given nodes, and waits until enough of them have it or a newer
   * one. Starts again if this node's configuration changes meanwhile.
   */
  private async inform(
    context: RunContext,
    whom: () => readonly string[],
    neededOf: (count: number) => number,
  ): Promise<void> {
    let end: QuorumCallEnd = "superseded";
    while (end === "superseded") {
      const targets = whom();
      if (targets.length === 0) return;
      const { configuration } = this.options.membership;
      const request = { type: "inform", ...this.head(), configuration } as const;
      ({ end } = await this.ask(context, targets, () => neededOf(targets.length), request));
    }
  }

  private requireMembers(expected: readonly Member[]): void {
    const { members, epoch } = this.options.membership.configuration;
    if (haveSameMembers(members, expected)) return;
    const names = members.map(({ id }) => id).join(", ");
    throw new ConflictingChangeError(
      `another change of members was decided first: they are now ${names} (epoch ${epoch}); ` +
        "look whether this change is still wanted, and ask for it again",
    );
  }

  /** Whether enough members confirm within `waitMs` that they have all their records. */
  private areWhole(context: RunContext, waitMs: number): Promise<boolean> {
    const { membership, self, handover, clock } = this.options;
    const others = membership.configuration.members.flatMap(({ id }) => (id === self ? [] : [id]));
    return new Promise((resolve) => {
      const settle = (standings: Standings): void => {
        if (handover.canBegin(standings)) resolve(true);
      };
      const call = new RollCall(this.host.rpc, others, [], settle, handover.canBegin);
      context.defer(() => call.end());
      call.send();
      void pause(clock, context, waitMs).then(() => {
        call.end();
        resolve(false);
      });
    });
  }

  /**
   * Waits until enough members have all their records for a new membership change to complete, or until
   * another node has begun a change. Returns at once if a change could complete without the nodes that have
   * restarted.
   */
  private async untilWhole(context: RunContext, epoch: number): Promise<void> {
    const { host, self, state, handover, membership, retryMs, retryMsMax } = this.options;
    const restarted = host.incarnations.seenRestarted();
    const catchesUp = ({ id }: Member): boolean =>
      id === self ? !state.deref().catchUp.isDone : restarted.includes(id);
    if (handover.canSpare(membership.configuration.members.filter(catchesUp).map(({ id }) => id))) return;
    for (let waitMs = retryMs; membership.epoch === epoch; waitMs = Math.min(2 * waitMs, retryMsMax)) {
      if (await this.areWhole(context, waitMs)) return;
      this.host.hooks.sometimes("change-waits");
    }
  }
}

function votesOf({ replies }: QuorumCall): readonly Votes[] {
  return replies.flatMap((reply) => (reply?.type === "vote-reply" ? [reply.votes] : []));
}
