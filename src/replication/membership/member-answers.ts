/** Handles membership requests from peers. A request may be duplicated, delayed or reordered. */
import { voteOn } from "./agreement.ts";
import { beginsAfter, type Configuration, includes } from "../../base/configuration.ts";
import { withParts } from "../../base/state.ts";
import type { FailStop } from "../../base/fail-stop.ts";
import { compareMaybeVersions } from "../../base/version.ts";
import type { MembershipReply, MembershipRequest, VoteRequest } from "../../base/messages.ts";
import type { PolicyKit } from "../policy-kit.ts";

export interface MemberAnswersOptions extends Pick<
  PolicyKit,
  "self" | "incarnation" | "state" | "membership" | "incarnations" | "catchUp" | "handover"
> {
  readonly failStop?: FailStop;
  readonly onAwaited: () => void;
  /** Lets the policy delay this node's vote. See `PolicyNode.mayAcceptChange`. */
  readonly mayAccept?: (next: Configuration) => boolean;
  /** Lets the policy delay the end of the handover. See `PolicyNode.mayCompleteChange`. */
  readonly mayComplete?: () => boolean;
}

/**
 * Returns the request handler, whose result is null for no response. Persist its state changes before sending
 * a response.
 */
export function createMemberAnswers(
  options: MemberAnswersOptions,
): (request: MembershipRequest) => MembershipReply | null {
  const { self, incarnation, state, membership, incarnations, catchUp, handover, onAwaited } = options;

  function headOf({ request, incarnation: requester }: MembershipRequest) {
    return { incarnation, request, requester, known: incarnations.restarted };
  }

  function replyTo(request: MembershipRequest): MembershipReply {
    return { type: "configuration", ...headOf(request), configuration: membership.configuration };
  }

  function vote(request: VoteRequest): MembershipReply | null {
    const { ballot, configuration } = request;
    const { members, previous } = membership.configuration;
    // Only the members of a stable configuration vote. The successor of a joint configuration needs no vote.
    if (previous !== null || !includes(members, self) || !catchUp.mayVoteOnMembers()) return null;
    if (configuration !== null && !beginsAfter(membership.configuration, configuration)) return null;
    if (configuration !== null && options.mayAccept?.(configuration) === false) return null;
    const before = state.deref().membership.votes;
    const { isGranted, votes } = voteOn(before, ballot, configuration);
    // Assert that the promised ballot never decreases, and that a granted ballot becomes the promised one.
    const isSafe =
      compareMaybeVersions(votes.promised, before.promised) >= 0 &&
      (!isGranted || compareMaybeVersions(votes.promised, ballot) === 0);
    const say = (): string =>
      `voting on the membership ballot ${ballot.counter} changed the promise from ${before.promised?.counter} to ${votes.promised?.counter}`;
    if (options.failStop?.holds(isSafe, say) === false) return null;
    if (votes !== before)
      state.swap((current) => withParts(current, { membership: { ...current.membership, votes } }));
    return { type: "vote-reply", ...headOf(request), isGranted, votes };
  }

  return (request) => {
    if (request.type === "inform") {
      membership.adopt(request.configuration);
      return replyTo(request);
    }
    if (request.epoch < membership.epoch) return replyTo(request);
    // Do not respond if the sender is in a later epoch. This node is about to learn of that epoch.
    if (request.epoch > membership.epoch) return null;
    if (request.type === "vote") return vote(request);
    if (handover.hasTakenOver() && options.mayComplete?.() !== false) return replyTo(request);
    onAwaited();
    return null;
  };
}
