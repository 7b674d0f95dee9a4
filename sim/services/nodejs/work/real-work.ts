/**
 * Work that only Node's other threads can do. Virtual time stands still until its result is there, and results come in the order in which
 * they were asked for.
 */
let pending = 0;
let last: Promise<unknown> = Promise.resolve();

export function isWorkPending(): boolean {
  return pending > 0;
}

/** Calls back when all that is pending is done. */
export function afterWork(callback: () => void): void {
  void last.then(callback);
}

export function realWork<T>(begin: () => Promise<T>): Promise<T> {
  pending++;
  const before = last;
  const result = begin();
  const inOrder = result
    .catch(() => {})
    .then(() => before)
    .then(() => {
      pending--;
      return result;
    });
  last = inOrder.catch(() => {});
  return inOrder;
}
