/** Pauses the work meter of `large-store.ts` while the simulator itself inspects a node's records. */
let pauseCount = 0;

export const isMeterPaused = (): boolean => pauseCount > 0;

export function unmetered<Given, Result>(look: (given: Given) => Result): (given: Given) => Result {
  return (given) => {
    pauseCount++;
    try {
      return look(given);
    } finally {
      pauseCount--;
    }
  };
}
