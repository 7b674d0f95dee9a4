/**
 * Buffers messages to peers that are not linked yet but may be soon, as at startup. A message is kept for at
 * most two ticks, because a sender that needs a response retransmits anyway.
 */

/** The most messages that are buffered for one peer between two ticks. Further messages are dropped. */
const MESSAGES_MAX = 100;
const BYTES_MAX = 65_536;

type Messages = Map<string, Set<Uint8Array>>;

export class EarlyMessages {
  /** The messages for each peer that were added before the last tick. Later ones are in `newer`. */
  private older: Messages = new Map();
  private newer: Messages = new Map();

  add(to: string, message: Uint8Array): void {
    let messages = this.newer.get(to);
    if (messages === undefined) this.newer.set(to, (messages = new Set()));
    if (messages.size < MESSAGES_MAX && message.length <= BYTES_MAX) messages.add(message);
  }

  /** Removes and returns the peer's messages, without duplicates. */
  take(to: string): ReadonlySet<Uint8Array> {
    const messages = new Set([...(this.older.get(to) ?? []), ...(this.newer.get(to) ?? [])]);
    this.older.delete(to);
    this.newer.delete(to);
    return messages;
  }

  tick(): void {
    this.older = this.newer;
    this.newer = new Map();
  }
}
