/**
 * How a change of members is carried out, by any node: wait until it can be completed, let a majority of the members agree on the
 * joint configuration, wait until the new members have taken over, complete it, and notify everybody.
 *
 * Every step may be done by several nodes at once, or again by another one when the first is gone: the joint
 * configuration of an epoch is decided once (`agreement.ts`), and what completes it follows from it.
 */
import type { Clock } from "@phyxius/clock";
import type { RunContext } from "@phyxius/effect";
import type { Atom } from "@phyxius/atom";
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
import type { HandoverWatch } from "./handover.ts";
import type { Membership } from "./membership.ts";
import { majorityOf } from "./placement.ts";
import { RollCall, type Standings } from "./roll-call.ts";
import type { CacheState } from "../../base/state.ts";
import { pause } from "../../base/timers.ts";
import type { MembershipRequest } from "../../base/messages.ts";

export interface Reconfiguration {
  /**
   * Makes these the members, and resolves when a majority of them knows, and all of the drained.
   * @throws ConflictingChangeError
   */
  change(context: RunContext, change: PlannedChange): Promise<Configuration>;
  /** Resolves to true when no operation can find the flushed keys any more. `finish` does the rest. */
  flush(context: RunContext, steps: FlushSteps): Promise<boolean>;
  /** Completes what somebody else has begun. */
  finish(context: RunContext): Promise<void>;
  /** Whether something was begun that is not complete. */
  isPending(): boolean;
}

export interface FlushSteps {
  /** Asked before each attempt. False gives up. */
  readonly prepare: () => Promise<boolean>;
  /** From now on the flush may happen, whatever becomes of this node. */
  readonly onProposed: () => void;
}

export interface PlannedChange {
  /** The members that are to be changed. */
  readonly from: readonly Member[];
  readonly to: readonly Member[];
  readonly drained: readonly string[];
}

export interface ReconfigurationOptions {
  readonly self: string;
  readonly incarnation: number;
  readonly clock: Clock;
  readonly retryMs: number;
  readonly retryMsMax: number;
  readonly random: () => number;
  readonly state: Atom<CacheState>;
  readonly membership: Membership;
  readonly handover: HandoverWatch;
  readonly host: QuorumCallHost;
}

export function createReconfiguration(options: ReconfigurationOptions): Reconfiguration {
  const { self, incarnation, clock, retryMs, retryMsMax, random, state, membership, handover, host } =
    options;
  const { rpc, hooks } = host;
  /** The highest number of a ballot that was issued here or heard of. */
  let lastBallot = 0;

  /**
   * Asks again and again until it is decided.
   * @param needed may change while it is asked
   */
  async function ask(
    context: RunContext,
    targets: readonly string[],
    needed: () => number,
    request: MembershipRequest,
  ): Promise<{ readonly end: QuorumCallEnd; readonly quorumCall: QuorumCall }> {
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

  /** Of two that propose at once, one should get ahead. Never resolves once the context has ended. */
  function backOff(context: RunContext): Promise<void> {
    hooks.sometimes("refused-vote");
    const waitMs = 1 + Math.floor(random() * 2 * retryMs);
    return pause(clock, context, waitMs);
  }

  function head() {
    return { incarnation, request: rpc.nextRequest() };
  }

  function votesOf({ replies }: QuorumCall): readonly Votes[] {
    return replies.flatMap((reply) => (reply?.type === "vote-reply" ? [reply.votes] : []));
  }

  function nextBallot(): Ballot {
    const { promised } = state.deref().membership.votes;
    lastBallot = Math.max(lastBallot, promised?.counter ?? 0) + 1;
    return { counter: lastBallot, node: self, incarnation };
  }

  /**
   * Returns when this node is in a newer configuration: this one, or another that was decided instead.
   * @param isNew nobody has voted for it yet, so it can still wait
   * @param onProposed called before votes for `own` are asked for
   */
  async function agree(
    context: RunContext,
    { epoch, members }: Configuration,
    own: Configuration,
    isNew = false,
    onProposed?: () => void,
  ) {
    const voters = members.map(({ id }) => id);
    const majority = (): number => majorityOf(voters.length);
    const knownIncarnations = host.incarnations.restarted;
    let mayWait = isNew;
    while (membership.epoch === epoch) {
      const ballot = nextBallot();
      const request = { type: "vote", epoch, ballot } as const;
      const asked = await ask(context, voters, majority, { ...head(), ...request, configuration: null });
      if (asked.end === "complete") {
        const configuration = mustPropose(votesOf(asked.quorumCall), own);
        // The voters may have reported restarts that this node had missed.
        if (mayWait && configuration === own && host.incarnations.restarted !== knownIncarnations) {
          await untilWhole(context, epoch);
          if (membership.epoch !== epoch) return;
        }
        mayWait = false;
        if (configuration === own) onProposed?.();
        const put = await ask(context, voters, majority, { ...head(), ...request, configuration });
        if (put.end === "complete") {
          hooks.crashpoint("after-decision");
          adoptWithAll(configuration);
          requireDecided(configuration);
          return;
        }
        note(put.quorumCall);
      } else note(asked.quorumCall);
      if (membership.epoch === epoch) await backOff(context);
    }
  }

  /** What a majority has voted for must be what this node is in, unless it has moved on. */
  function requireDecided({ epoch, members }: Configuration): void {
    const own = membership.configuration;
    host.failStop.holds(own.epoch > epoch || haveSameMembers(own.members, members), () => {
      const [held, decided] = [own.members, members].map((list) => list.map(({ id }) => id).join(", "));
      return `in epoch ${epoch} a majority has voted for the members ${decided}, and this node has ${held}`;
    });
  }

  function note(quorumCall: QuorumCall): void {
    const { promised } = votesOf(quorumCall).reduce(mergeVotes, NO_VOTES);
    lastBallot = Math.max(lastBallot, promised?.counter ?? 0);
  }

  /** Returns when this node is in a newer configuration. */
  async function complete(context: RunContext, joint: Configuration): Promise<void> {
    const { epoch, members } = joint;
    const targets = members.map(({ id }) => id);
    const { end } = await ask(context, targets, handover.takersNeeded, {
      type: "take-over",
      ...head(),
      epoch,
    });
    if (end !== "complete") return;
    const configuration = finalOf(joint);
    hooks.crashpoint("after-decision");
    adoptWithAll(configuration, nodesOf(joint));
  }

  /**
   * Notifies the others first: once this node has moved, it asks them in the new configuration, and a node that does not know it
   * keeps silent.
   */
  function adoptWithAll(configuration: Configuration, nodes?: readonly string[]): void {
    if (configuration.epoch > membership.epoch) announce(configuration, nodes);
    membership.adopt(configuration);
  }

  /** Once, to whom it concerns. Whoever misses it learns of it from the next message of anybody. */
  function announce(configuration: Configuration, nodes = nodesOf(configuration)): void {
    const frame = rpc.encode({ type: "inform", ...head(), configuration });
    for (const node of nodes) if (node !== self) rpc.send(node, frame);
  }

  /** Waits until so many of them are in this configuration, or in a newer one. Asks anew when this node moves on to that. */
  async function inform(
    context: RunContext,
    whom: () => readonly string[],
    neededOf: (count: number) => number,
  ): Promise<void> {
    let end: QuorumCallEnd = "superseded";
    while (end === "superseded") {
      const targets = whom();
      if (targets.length === 0) return;
      const { configuration } = membership;
      const request = { type: "inform", ...head(), configuration } as const;
      ({ end } = await ask(context, targets, () => neededOf(targets.length), request));
    }
  }

  function requireMembers(expected: readonly Member[]): void {
    const { members, epoch } = membership.configuration;
    if (haveSameMembers(members, expected)) return;
    const names = members.map(({ id }) => id).join(", ");
    throw new ConflictingChangeError(
      `another change of members was decided first: they are now ${names} (epoch ${epoch}); ` +
        "look whether this change is still wanted, and ask for it again",
    );
  }

  /** Whether enough members say within that time that they have all that they own. */
  function areWhole(context: RunContext, waitMs: number): Promise<boolean> {
    const others = membership.configuration.members.flatMap(({ id }) => (id === self ? [] : [id]));
    return new Promise((resolve) => {
      const settle = (standings: Standings): void => {
        if (handover.canBegin(standings)) resolve(true);
      };
      const call = new RollCall(rpc, others, [], settle, handover.canBegin);
      context.defer(() => call.end());
      call.send();
      void pause(clock, context, waitMs).then(() => {
        call.end();
        resolve(false);
      });
    });
  }

  /**
   * Returns when a change that begins now can be completed, or when somebody else has begun one. Nobody need be asked while no more
   * have restarted than can be spared.
   */
  async function untilWhole(context: RunContext, epoch: number): Promise<void> {
    const restarted = host.incarnations.seenRestarted();
    const catchesUp = ({ id }: Member): boolean =>
      id === self ? !state.deref().catchUp.isDone : restarted.includes(id);
    if (handover.canSpare(membership.configuration.members.filter(catchesUp).map(({ id }) => id))) return;
    for (let waitMs = retryMs; membership.epoch === epoch; waitMs = Math.min(2 * waitMs, retryMsMax)) {
      if (await areWhole(context, waitMs)) return;
      hooks.sometimes("change-waits");
    }
  }

  async function change(context: RunContext, { from, to, drained }: PlannedChange): Promise<Configuration> {
    let own: Configuration | null = null;
    const isUnchanged = ({ members }: Configuration): boolean =>
      haveSameMembers(members, from) && !haveSameMembers(members, to);
    for (;;) {
      const current = membership.configuration;
      if (current.previous !== null) await complete(context, current);
      else if (own === null) {
        // While this node completed what others had begun, they may have gone on: their members must stay.
        requireMembers(from);
        await untilWhole(context, current.epoch);
        if (membership.epoch !== current.epoch) continue;
        own = jointOf(current, to);
        await agree(context, current, own, true);
      } else if (current.epoch === own.epoch + 1 && isUnchanged(current)) {
        // A change that seals a fence was decided first.
        own = null;
      } else break;
    }
    requireMembers(to);
    await inform(context, () => nodesOf(membership.configuration), majorityOf);
    await inform(
      context,
      () => drained,
      (count) => count,
    );
    return membership.configuration;
  }

  async function flush(context: RunContext, { prepare, onProposed }: FlushSteps): Promise<boolean> {
    // A flush that this node only hears of may be older than the call. One that follows its own proposal is not.
    const proposed: { in: Configuration | null } = { in: null };
    while (proposed.in === null || epochsBetween(proposed.in, membership.configuration) < FLUSH_EPOCHS) {
      const current = membership.configuration;
      if (current.previous !== null) {
        await complete(context, current);
        continue;
      }
      await untilWhole(context, current.epoch);
      if (!(await prepare())) return false;
      await agree(context, current, flushOf(current), true, () => {
        proposed.in = current;
        onProposed();
      });
    }
    let needed = 0;
    await inform(
      context,
      () => nodesOf(membership.configuration),
      (count) => {
        needed = handover.fencesNeeded();
        return needed + count - membership.configuration.members.length;
      },
    );
    if (needed < handover.fencesWanted()) hooks.sometimes("took-over-part");
    return true;
  }

  function isPending(): boolean {
    const { configuration, votes } = state.deref().membership;
    return configuration.previous !== null
      ? includes(configuration.members, self) || includes(configuration.previous, self)
      : votes.accepted !== null && includes(configuration.members, self);
  }

  return {
    change,
    flush,
    isPending,
    async finish(context) {
      hooks.sometimes("finished-change");
      while (isPending()) {
        const { configuration, votes } = state.deref().membership;
        if (configuration.previous !== null) await complete(context, configuration);
        else if (votes.accepted !== null) await agree(context, configuration, votes.accepted.configuration);
      }
    },
  };
}
