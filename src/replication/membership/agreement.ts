/**
 * The members of an epoch agree on the next configuration by single-decree Paxos (L. Lamport, "The Part-Time
 * Parliament", ACM Transactions on Computer Systems, 1998).
 *
 * This file has the voter's side, as pure functions; `reconfiguration.ts` has the proposer's. After promising
 * a ballot, a voter neither promises nor accepts a lower one. Its votes must survive restarts. They are in
 * the write-ahead log if there is one. Otherwise a restarted node copies them from other nodes, together with
 * their records, before it votes again (`CatchUpWatch`). Each vote lists the incarnations that the voter
 * knows of, which exposes a quorum that counts an ended one (`QuorumCall`).
 */
import type { Configuration } from "../../base/configuration.ts";
import { compareVersions } from "../../base/version.ts";
import { type Ballot, NO_VOTES, type Votes } from "../../base/votes.ts";

export interface BallotVerdict {
  readonly isGranted: boolean;
  readonly votes: Votes;
}

/**
 * Applies a ballot to a voter's state. The result has the same `votes` object if nothing changes.
 * @param configuration the proposal to accept, or null to request only a promise
 */
export function voteOn(votes: Votes, ballot: Ballot, configuration: Configuration | null): BallotVerdict {
  const { promised, accepted } = votes;
  if (promised !== null && compareVersions(ballot, promised) < 0) return { isGranted: false, votes };
  const isBound = promised !== null && compareVersions(ballot, promised) === 0;
  if (configuration === null) {
    return { isGranted: true, votes: isBound ? votes : { promised: ballot, accepted } };
  }
  // A duplicate of the accepted proposal changes nothing.
  if (isBound && accepted !== null && compareVersions(accepted.ballot, ballot) === 0) {
    return { isGranted: true, votes };
  }
  return { isGranted: true, votes: { promised: ballot, accepted: { ballot, configuration } } };
}

/** Combines the states of two voters, keeping the highest promise and the highest accepted ballot. */
export function mergeVotes(a: Votes, b: Votes): Votes {
  if (b.promised === null && b.accepted === null) return a;
  const promised = higher(a.promised, b.promised);
  const isOfB =
    b.accepted !== null && (a.accepted === null || compareVersions(b.accepted.ballot, a.accepted.ballot) > 0);
  return { promised, accepted: isOfB ? b.accepted : a.accepted };
}

/**
 * Returns the highest proposal accepted among a majority's promises, or the proposer's own if there is none.
 */
export function mustPropose(promises: readonly Votes[], own: Configuration): Configuration {
  return promises.reduce(mergeVotes, NO_VOTES).accepted?.configuration ?? own;
}

function higher(a: Ballot | null, b: Ballot | null): Ballot | null {
  if (a === null) return b;
  return b !== null && compareVersions(b, a) > 0 ? b : a;
}
