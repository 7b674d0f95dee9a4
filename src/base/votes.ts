/** What binds a member as a voter on the next configuration: see `src/replication/membership/agreement.ts`. */
import type { Configuration } from "./configuration.ts";
import type { Version } from "./version.ts";

/** Unique in the cluster: no node uses a number twice in one incarnation. */
export type Ballot = Version;

export interface Proposal {
  readonly ballot: Ballot;
  readonly configuration: Configuration;
}

/** What a voter is bound by, of one epoch. */
export interface Votes {
  /** No ballot below this one. */
  readonly promised: Ballot | null;
  readonly accepted: Proposal | null;
}

export const NO_VOTES: Votes = { promised: null, accepted: null };
