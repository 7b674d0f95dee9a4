import { Mailbox, type Queued } from "./mailbox.ts";

/** What waits also knows its place in the order of all. */
export interface Numbered<Item> extends Queued<Item> {
  readonly seq: number;
}

/**
 * All that waits for a process, in the order in which it came. What the process has scheduled for itself always finds room, and is
 * not dropped for others: if a tick were lost while many send, no other would follow it.
 */
export class Inbox<Item extends Numbered<Item>> extends Mailbox<Item> {
  /** Made for the first of them. */
  declare private scheduled: Mailbox<Item> | undefined;

  constructor(...options: ConstructorParameters<typeof Mailbox>) {
    super(...options);
    this.scheduled = undefined;
  }

  get count(): number {
    return this.size + (this.scheduled?.size ?? 0);
  }

  putScheduled(item: Item): void {
    this.scheduled ??= new Mailbox(Number.POSITIVE_INFINITY, "reject");
    this.scheduled.put(item);
  }

  dropScheduled(): void {
    this.scheduled = undefined;
  }

  takeNext(): Item | undefined {
    const own = this.scheduled?.first;
    const { first } = this;
    return own !== undefined && (first === undefined || own.seq < first.seq)
      ? this.scheduled?.take()
      : this.take();
  }

  /** Empties it, oldest first. */
  override drain(): Item[] {
    const items: Item[] = [];
    for (let item = this.takeNext(); item !== undefined; item = this.takeNext()) items.push(item);
    return items;
  }
}
