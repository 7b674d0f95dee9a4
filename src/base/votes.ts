/**
 * A member's Paxos state as a voter on the next configuration: see `src/replication/membership/agreement.ts`.
 */
import type { Configuration } from "./configuration.ts";
import type { Version } from "./version.ts";

/** A ballot is unique in the cluster, because no node uses a counter twice in one incarnation. */
export type Ballot = Version;

export interface Proposal {
  readonly ballot: Ballot;
  readonly configuration: Configuration;
}

/** A voter's promise and accepted proposal in one epoch. */
export interface Votes {
  /** The voter rejects all ballots below this one. */
  readonly promised: Ballot | null;
  readonly accepted: Proposal | null;
}

export const NO_VOTES: Votes = { promised: null, accepted: null };
