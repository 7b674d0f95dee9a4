/**
 * Decides when a server is woken next. Its background threads poll many times a second, which nobody can see while no client waits
 * for an answer. So an idle server wakes only for the deadlines of threads that serve clients, such as that of an awaited heartbeat.
 * Background work that is overdue runs then, and before the next request is delivered.
 */
import type { ServerProcess } from "./server-process.ts";

/** After a request, for what a server puts off briefly: a crash must not find the journal unwritten. */
const AFTER_REQUEST_US = 1_000_000;
/**
 * Waits up to this long are part of work in progress, and end together. MongoDB's coarse clock also ticks in such waits until it
 * pauses. Asleep in between, it would show the next reader an old time.
 */
const BRIEF_US = 20_000;

type Deadlines = Pick<ServerProcess, "monoUs" | "deadlineUs" | "servingDeadlineUs">;

export type SleepSchedule = Pick<IdleSleep, keyof IdleSleep>;

export class IdleSleep {
  private readonly process: Deadlines;
  private readonly isHeartbeat: (request: Buffer) => boolean;
  /** The connections whose request has no answer yet. */
  private readonly waiting = new Set<number>();
  private awakeUntilUs = 0;

  constructor(process: Deadlines, isHeartbeat: (request: Buffer) => boolean) {
    this.process = process;
    this.isHeartbeat = isHeartbeat;
  }

  /** On the server's monotonic clock. */
  get wakeUs(): number {
    const { monoUs, deadlineUs, servingDeadlineUs } = this.process;
    if (this.waiting.size > 0 || deadlineUs <= this.awakeUntilUs) return deadlineUs;
    const soonUs = monoUs + BRIEF_US;
    return Math.min(servingDeadlineUs, deadlineUs <= soonUs ? soonUs : Infinity);
  }

  requested(connection: number, bytes: Buffer): void {
    if (!this.isHeartbeat(bytes)) this.waiting.add(connection);
  }

  /** The server has answered on this connection, or it is closed. */
  settled(connection: number): void {
    if (this.waiting.delete(connection)) this.stayAwake();
  }

  /** @param durationUs from the server's last step */
  stayAwake(durationUs = AFTER_REQUEST_US): void {
    this.awakeUntilUs = Math.max(this.awakeUntilUs, this.process.monoUs + durationUs);
  }
}
