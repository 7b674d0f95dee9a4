/**
 * A bounded queue, implemented as an intrusive linked list. Every operation takes O(1), and an empty mailbox
 * needs no storage.
 */
import type { MailboxPolicy } from "./types.ts";

export interface Queued<Item> {
  next: Item | undefined;
}

export class Mailbox<Item extends Queued<Item>> {
  declare size: number;
  declare readonly policy: MailboxPolicy;
  declare private readonly sizeMax: number;
  declare private oldest: Item | undefined;
  declare private newest: Item | undefined;

  constructor(sizeMax: number, policy: MailboxPolicy) {
    this.size = 0;
    this.policy = policy;
    this.sizeMax = sizeMax;
    this.oldest = undefined;
    this.newest = undefined;
  }

  get isFull(): boolean {
    return this.size >= this.sizeMax;
  }

  get first(): Item | undefined {
    return this.oldest;
  }

  /** Adds the item. If the mailbox is full, returns the item that was dropped: the oldest or the new one. */
  put(item: Item): Item | undefined {
    const { isFull } = this;
    if (isFull && this.policy === "reject") return item;
    const dropped = isFull ? this.take() : undefined;
    if (this.newest === undefined) this.oldest = item;
    else this.newest.next = item;
    this.newest = item;
    this.size++;
    return dropped;
  }

  take(): Item | undefined {
    const item = this.oldest;
    if (item === undefined) return undefined;
    this.oldest = item.next;
    if (item.next === undefined) this.newest = undefined;
    item.next = undefined;
    this.size--;
    return item;
  }

  drain(): Item[] {
    const items: Item[] = [];
    for (let item = this.take(); item !== undefined; item = this.take()) items.push(item);
    return items;
  }
}
