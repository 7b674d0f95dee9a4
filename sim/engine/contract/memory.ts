/**
 * The state that a system reports to `cache-sim orders`, which uses it to detect that two interleavings have reached the same
 * state. Without it, a machine's state is assumed to depend on the whole sequence of its events.
 */

/** The state that determines a machine's future behaviour. Only a machine that loses all of it in a crash may report it. */
export interface Memory {
  /** The state that determines the machine's responses to other machines' requests. */
  readonly kept: string;
  /** The remaining state that determines how the machine's own operations proceed. */
  readonly own: string;
  /** The numbers of the requests for which the machine awaits responses. A response to any other request has no effect. */
  readonly awaited: readonly number[];
}

/** A message's role in a request-response exchange between two machines. A `read` changes no state, and gets an immediate response. */
export interface MessageRole {
  readonly role: "read" | "request" | "answer";
  /** The number that the requesting machine has given to its request. */
  readonly request: number;
}

/** Optional features that the simulator requests when it boots a node. */
export interface BootOptions {
  /** Asks the node to implement `recall`, if it can. */
  readonly recalls?: boolean;
}
