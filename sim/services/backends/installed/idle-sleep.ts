/**
 * Decides when to wake a server next. Its background threads poll many times a second, which is unobservable
 * while no client waits for a response. So an idle server wakes only for the deadlines of threads that serve
 * clients, such as a pending heartbeat. Overdue background work runs then, and before the next request is
 * delivered.
 */
import type { ServerProcess } from "./server-process.ts";

/**
 * How long a server stays awake after a request, so that briefly deferred work, such as writing its log,
 * precedes a crash.
 */
const AFTER_REQUEST_US = 1_000_000;
/**
 * An idle server still wakes for deadlines up to this far ahead, all in one wake-up. MongoDB updates its
 * coarse clock after such short waits, and would show a stale time if it slept through them.
 */
const BRIEF_US = 20_000;

type Deadlines = Pick<ServerProcess, "monoUs" | "deadlineUs" | "servingDeadlineUs">;

export type SleepSchedule = Pick<IdleSleep, keyof IdleSleep>;

export class IdleSleep {
  private readonly process: Deadlines;
  private readonly isHeartbeat: (request: Buffer) => boolean;
  /** The connections that are waiting for a response. */
  private readonly waiting = new Set<number>();
  private awakeUntilUs = 0;

  constructor(process: Deadlines, isHeartbeat: (request: Buffer) => boolean) {
    this.process = process;
    this.isHeartbeat = isHeartbeat;
  }

  /** When to wake the server next, on its monotonic clock. */
  get wakeUs(): number {
    const { monoUs, deadlineUs, servingDeadlineUs } = this.process;
    if (this.waiting.size > 0 || deadlineUs <= this.awakeUntilUs) return deadlineUs;
    const soonUs = monoUs + BRIEF_US;
    return Math.min(servingDeadlineUs, deadlineUs <= soonUs ? soonUs : Infinity);
  }

  requested(connection: number, bytes: Buffer): void {
    if (!this.isHeartbeat(bytes)) this.waiting.add(connection);
  }

  /** Called when the server has responded on this connection, or the connection has closed. */
  settled(connection: number): void {
    if (this.waiting.delete(connection)) this.stayAwake();
  }

  /** @param durationUs how long to stay awake, counted from the server's last step */
  stayAwake(durationUs = AFTER_REQUEST_US): void {
    this.awakeUntilUs = Math.max(this.awakeUntilUs, this.process.monoUs + durationUs);
  }
}
