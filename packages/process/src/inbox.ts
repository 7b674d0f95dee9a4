import { Mailbox, type Queued } from "./mailbox.ts";

export interface Numbered<Item> extends Queued<Item> {
  readonly seq: number;
}

/**
 * A process's queue of messages, in arrival order. Messages that the process scheduled for itself are never
 * rejected or dropped, because losing one tick would end a periodic task.
 */
export class Inbox<Item extends Numbered<Item>> extends Mailbox<Item> {
  /** The queue of self-scheduled messages, created on first use. */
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

  override drain(): Item[] {
    const items: Item[] = [];
    for (let item = this.takeNext(); item !== undefined; item = this.takeNext()) items.push(item);
    return items;
  }
}
