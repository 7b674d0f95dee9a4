import type { Cause } from "../../kernel/cause.ts";
import type { Kernel, Scheduled } from "../../kernel/kernel.ts";
import type { KeepaliveSettings } from "./port.ts";

export interface Probed {
  /** When the peer last sent or acknowledged anything. */
  readonly heardUs: number;
  /** Sends a probe. Returns false if it gets no response. */
  probe(): boolean;
  lose(problem: "ETIMEDOUT"): void;
}

/**
 * TCP keepalive for one socket, as on Linux (tcp(7)). The operating system sends and acknowledges the probes,
 * so a paused process still counts as alive.
 */
export class Keepalive {
  private readonly kernel: Kernel;
  private readonly lane: number;
  private readonly cause: Cause;
  private readonly socket: Probed;
  private readonly settings: KeepaliveSettings;
  private timer: Scheduled;
  private unanswered = 0;
  private probedUs = 0;

  constructor(kernel: Kernel, lane: number, socket: Probed, settings: KeepaliveSettings) {
    this.kernel = kernel;
    this.lane = lane;
    this.cause = kernel.cause;
    this.socket = socket;
    this.settings = settings;
    this.timer = this.checkAt(kernel.nowUs + settings.idleMs * 1000);
  }

  stop(): void {
    this.kernel.cancel(this.timer);
  }

  /**
   * Schedules the next keepalive check. The event is flagged as quiet, because it runs none of the program's
   * code.
   */
  private checkAt(dueUs: number): Scheduled {
    return this.kernel.schedule(dueUs, 0, this.lane, this.cause, () => (this.timer = this.check()), true);
  }

  private check(): Scheduled {
    const { kernel, socket } = this;
    const { nowUs } = kernel;
    const { idleMs, intervalMs, probes } = this.settings;
    if (socket.heardUs > this.probedUs) this.unanswered = 0;
    const idleAtUs = socket.heardUs + idleMs * 1000;
    if (idleAtUs > nowUs) return this.checkAt(idleAtUs);
    if (this.unanswered >= probes) {
      return kernel.schedule(nowUs, 0, this.lane, this.cause, () => socket.lose("ETIMEDOUT"));
    }
    this.probedUs = nowUs;
    this.unanswered = socket.probe() ? 0 : this.unanswered + 1;
    return this.checkAt(nowUs + (this.unanswered === 0 ? idleMs : intervalMs) * 1000);
  }
}
