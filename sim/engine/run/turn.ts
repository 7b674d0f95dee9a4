/**
 * The queue that serializes the runs of one thread. Concurrent runs would share the nondeterminism tripwire and the promise job
 * queue. This is the only state that outlives a run.
 */
let last: Promise<unknown> = Promise.resolve();

export function takeTurn<T>(task: () => Promise<T>): Promise<T> {
  const turn = last.then(task);
  last = turn.catch(() => undefined);
  return turn;
}
