/**
 * Runs the simulator's own work without Node's buffer pool, whose offsets a simulated program could observe,
 * breaking determinism.
 */
export function withoutPool<T>(work: () => T): T {
  const { poolSize } = Buffer;
  Buffer.poolSize = 0;
  try {
    return work();
  } finally {
    Buffer.poolSize = poolSize;
  }
}
