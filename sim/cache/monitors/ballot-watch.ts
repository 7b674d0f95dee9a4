import type { RequestMessage } from "../../../src/base/messages.ts";

/** A question to promise a ballot, in the incarnation of a node that proposes a change of members. */
interface Proposal {
  readonly incarnation: number;
  readonly epoch: number;
  readonly request: number;
  readonly counter: number;
}

/**
 * Whoever is refused tries again with a higher ballot. With the same one it would be refused for as long as somebody remembers
 * another, also after that one is gone.
 *
 * @returns a function that is called with what a voter hears, and returns what is wrong, if anything
 */
export function createBallotWatch(): (peer: string, request: RequestMessage) => string | null {
  /** By peer, what it has asked for. */
  const proposals = new Map<string, Proposal[]>();
  return (peer, message) => {
    if (message.type !== "vote" || message.configuration !== null) return null;
    const { incarnation, epoch, request, ballot } = message;
    const known = proposals.get(peer) ?? [];
    const others = known.filter((other) => other.incarnation === incarnation && other.epoch === epoch);
    // A question is repeated under its number, and an earlier one may arrive later.
    const isRepeated = others.some(
      (other) => other.request !== request && other.request < request !== other.counter < ballot.counter,
    );
    proposals.set(peer, [...others, { incarnation, epoch, request, counter: ballot.counter }]);
    return isRepeated ? `${peer} proposed members again with a ballot that is no higher than before` : null;
  };
}
