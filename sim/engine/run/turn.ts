/**
 * The tail of the queue that makes a thread's simulation runs execute one at a time. Concurrent runs would
 * share the nondeterminism detector and the promise job queue. This is the only state that outlives a run.
 */
let last: Promise<unknown> = Promise.resolve();

export function takeTurn<T>(task: () => Promise<T>): Promise<T> {
  const turn = last.then(task);
  last = turn.catch(() => undefined);
  return turn;
}
