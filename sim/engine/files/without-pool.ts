/** For work of the simulator's own during a run. Small buffers share a pool, and a program can see where in it its own lie. */
export function withoutPool<T>(work: () => T): T {
  const { poolSize } = Buffer;
  Buffer.poolSize = 0;
  try {
    return work();
  } finally {
    Buffer.poolSize = poolSize;
  }
}
