/**
 * An intrusive linked list, whose items can be removed at any time. An item is in at most one list. All but
 * `items` take O(1).
 *
 * A `Set` with heavy churn would leave old tables behind that keep removed items alive.
 */
export interface Linked<T> {
  older: T | undefined;
  newer: T | undefined;
  isListed: boolean;
}

export class LinkedList<T extends Linked<T>> {
  declare private newest: T | undefined;

  constructor() {
    this.newest = undefined;
  }

  get isEmpty(): boolean {
    return this.newest === undefined;
  }

  add(item: T): void {
    const older = this.newest;
    if (older !== undefined) older.newer = item;
    item.older = older;
    item.isListed = true;
    this.newest = item;
  }

  /** Removes the item. Returns false if it was not in the list. */
  remove(item: T): boolean {
    if (!item.isListed) return false;
    const { older, newer } = item;
    if (newer === undefined) this.newest = older;
    else newer.older = older;
    if (older !== undefined) older.newer = newer;
    item.older = undefined;
    item.newer = undefined;
    item.isListed = false;
    return true;
  }

  items(): T[] {
    const items: T[] = [];
    for (let item = this.newest; item !== undefined; item = item.older) items.push(item);
    return items.reverse();
  }
}
