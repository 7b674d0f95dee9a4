/**
 * Tracks work that must run on Node's real threads. Virtual time stops until the work is done, and results
 * are delivered in the order in which the work was started.
 */
let pending = 0;
let last: Promise<unknown> = Promise.resolve();

export function isWorkPending(): boolean {
  return pending > 0;
}

/** Calls back once all pending work is done. */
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
