/**
 * What a system reports to `cache-sim orders`, so that it can see when two orders have led to the same state. Without it, a machine is
 * taken to remember everything that has happened to it, in its order.
 */

/** What decides how a machine goes on. Only a machine that loses all of it in a crash may report it. */
export interface Memory {
  /** What decides its answers to the requests of others. */
  readonly kept: string;
  /** What else decides how its own operations go on, now and later. */
  readonly own: string;
  /** The requests to which it awaits answers, by number. An answer to any other one changes nothing. */
  readonly awaited: readonly number[];
}

/** The part of a message in an exchange between two machines. A `read` changes nothing, and is answered at once. */
export interface Exchange {
  readonly role: "read" | "request" | "answer";
  /** The number that the asking machine has given to its request. */
  readonly request: number;
}

/** What the harness wants of an incarnation besides the usual. */
export interface BootOptions {
  /** The node is to have `recall`, if it can. */
  readonly recalls?: boolean;
}
