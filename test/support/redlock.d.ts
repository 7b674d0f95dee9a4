/** The `redlock` package ships types, but its manifest does not point to them. */
declare module "redlock" {
  import type { Redis } from "ioredis";
  interface Lock {
    extend(durationMs: number): Promise<Lock>;
    release(): Promise<unknown>;
  }
  export default class Redlock {
    constructor(clients: readonly Redis[], settings?: { retryCount?: number; retryDelay?: number });
    acquire(resources: readonly string[], durationMs: number): Promise<Lock>;
  }
}
