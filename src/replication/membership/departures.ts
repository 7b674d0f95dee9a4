/**
 * How far a peer has got with a graceful stop during which it stays a member:
 *
 * - `leaving`: it acknowledges no more writes, and this node is copying its records.
 * - `left`: this node has all of its records. It may have stopped, and has not connected again.
 * - `returning`: it has restarted, and is not ready yet.
 */
export type DepartureStage = "leaving" | "left" | "returning";

/**
 * What peers have announced about their own stops. Unlike a suspicion, this is certain and takes no time to
 * detect. Only a node of `joinCluster` receives such announcements.
 */
export interface Departures {
  /** Returns null if the peer has announced no stop, or is ready again. */
  stageOf(peer: string): DepartureStage | null;
}
