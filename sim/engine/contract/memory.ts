/**
 * The state that a system reports to `cache-sim orders`, which uses it to detect that two interleavings have
 * reached the same state. Without it, a machine's state is assumed to depend on the whole sequence of its
 * events.
 */

/**
 * A summary of the in-memory state that determines a machine's future behaviour. A machine may report it only
 * if a crash would erase all of that state.
 */
export interface Memory {
  /** The state that determines the machine's responses to other machines' requests. */
  readonly kept: string;
  /**
   * The state, in addition to `kept`, that determines how the operations that this machine has started
   * proceed.
   */
  readonly own: string;
  /**
   * The numbers of the requests for which the machine awaits responses. A response to any other request has
   * no effect.
   */
  readonly awaited: readonly number[];
}

/**
 * A message's role in a request-response exchange between two machines. A `read` changes no state, and gets
 * an immediate response.
 */
export interface MessageRole {
  readonly role: "read" | "request" | "answer";
  /** The number that the requesting machine has given to its request. */
  readonly request: number;
}

/** Optional features that the simulator requests when it boots a node. */
export interface BootOptions {
  /**
   * Asks the node to provide the `recall` method, which reports a summary of its in-memory state, if it can.
   */
  readonly recalls?: boolean;
}
