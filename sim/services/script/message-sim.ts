/** The members of `sim` that act on single messages, connections and processes of programs. */
import type { LinkOptions } from "../../campaign/script/sim.ts";
import type { ActiveFault } from "../../engine/run/script/script-faults.ts";

export interface MessageOptions extends LinkOptions {
  /**
   * Affects only the messages that match this pattern or contain this text. A message is a UDP datagram, a
   * decoded WebSocket message, or one write to another TCP connection. The test fails if no message matches
   * in any run.
   */
  readonly matching?: RegExp | string | undefined;
}

export interface WaitOptions {
  /** A pattern to match, or a substring to look for. Default: anything matches. */
  readonly matching?: RegExp | string | undefined;
  /** How long to wait before rejecting. Default: 60,000 ms. */
  readonly timeoutMs?: number | undefined;
}

export interface MessageSim {
  /** Holds messages until they are released. On a connection, later messages wait behind a held one. */
  hold(from: string, to: string, options?: MessageOptions): ActiveFault;
  /** Delivers the held messages between two machines in order, and stops holding them. */
  release(from: string, to: string, options?: LinkOptions): void;
  /** Adds latency to messages. On a connection, later messages wait behind a delayed one. */
  delay(from: string, to: string, ms: number, options?: MessageOptions): ActiveFault;
  /**
   * Drops messages with a probability from 0 to 1 (default: 1). TCP cannot skip bytes, so a `matching` drop
   * breaks the connection.
   */
  drop(from: string, to: string, share?: number | MessageOptions, options?: MessageOptions): ActiveFault;
  /**
   * Resolves with the text of the next matching message from one machine to another, as soon as it is sent.
   */
  waitForMessage(from: string, to: string, options?: WaitOptions): Promise<string>;
  /** Resolves with the next matching line that a machine writes to stdout or stderr. */
  waitForLog(name: string, options?: WaitOptions): Promise<string>;
  /**
   * Resets all open TCP connections between two machines, including idle ones. The programs may connect again
   * at once.
   */
  disconnect(a: string, b: string): void;
  /**
   * Sends a signal, such as `"SIGTERM"`, to a program. If the program exits, its `restart` setting applies.
   */
  signal(name: string, signal: string): void;
  /**
   * Starts a machine, after crashing it if it is up, and waits for its ports. `env` sets variables for this
   * and all later starts.
   */
  restart(
    name: string,
    options?: { readonly env?: Readonly<Record<string, string | number | boolean>> | undefined },
  ): Promise<void>;
}
