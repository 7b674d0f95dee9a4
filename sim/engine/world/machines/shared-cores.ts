/**
 * Cores that several machines share, as the containers of one host do. Work waits for a free one, and is not
 * preempted.
 */
export class SharedCores {
  private readonly freeAtUs: number[];

  constructor(count: number) {
    this.freeAtUs = Array.from({ length: count }, () => 0);
  }

  /** Books a core for `us` of work that can start at `readyUs`. Returns the time at which the work ends. */
  run(readyUs: number, us: number): number {
    if (us === 0) return readyUs;
    const { freeAtUs } = this;
    // Among the free cores, take the one that became free last. Calls may not come in order of `readyUs`, so
    // this leaves the other cores for work that can start sooner.
    const free = freeAtUs.filter((atUs) => atUs <= readyUs);
    const core = freeAtUs.indexOf(free.length > 0 ? Math.max(...free) : Math.min(...freeAtUs));
    return (freeAtUs[core] = Math.max(readyUs, freeAtUs[core] as number) + us);
  }
}
