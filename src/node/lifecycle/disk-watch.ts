/**
 * Detects a disk that has stopped responding, such as a detached network volume. Such a disk returns no
 * error, and the node's peers hide it from clients until one of them is stopped.
 *
 * An idle node writes nothing, and syncing an unchanged file need not reach the disk. So the watch writes and
 * syncs a file of its own. It must not sync the log: the system reports a failed write only once, and the log
 * has to receive that error.
 */
import { join } from "node:path";
import { type Clock, inBackground, ms, type TimerHandle } from "@phyxius/clock";
import { messageOf } from "../../base/errors.ts";
import { COMPUTER, type Computer, PENDING_WRITES } from "../../storage/wal/file-system.ts";
import { isOutOfSpace } from "../../storage/wal/folders.ts";
import type { Log } from "../../base/observe/reports.ts";

/**
 * The period of the watch's timer. Disk delays are measured by counting its ticks, not by the clock, so that
 * a pause of the process is not blamed on the disk.
 */
const TICK_MS = ms(1000);
const TICKS_PER_PROBE = 2;
const WAIT_TICKS_MAX = 5;

export class DiskWatch {
  /** Why the node cannot rely on its disk, or null if it can. */
  problem: string | null = null;
  private readonly folder: string;
  private readonly log: Log;
  private readonly computer: Pick<Computer, "open">;
  private readonly timer: TimerHandle;
  private ticks = 0;
  private isProbing = false;
  private runningProbe: Promise<void> | null = null;
  private probeError: string | null = null;
  /**
   * The tick at which the first test write after the last successful one started, or null if none has started
   * since.
   */
  private unsyncedSinceTick: number | null = null;
  private oldestWrite: { readonly call: unknown; readonly sinceTick: number } | null = null;

  constructor(folder: string, clock: Clock, log: Log, computer: Pick<Computer, "open"> = COMPUTER) {
    this.folder = folder;
    this.log = log;
    this.computer = computer;
    this.timer = inBackground(clock).interval(TICK_MS, () => this.tick());
  }

  /** Whether a call to the disk has been blocked for several seconds. */
  get isHung(): boolean {
    const isProbeHung = this.runningProbe !== null && this.isOverdue(this.unsyncedSinceTick);
    return isProbeHung || this.isOverdue(this.oldestWrite?.sinceTick ?? null);
  }

  /** Starts writing probe files. Until this is called, the watch only observes the node's own writes. */
  startProbes(): void {
    this.isProbing = true;
  }

  /** Syncs the probe file now, and resolves to the error or null. Stays pending while the disk hangs. */
  async probeNow(): Promise<string | null> {
    this.startProbe();
    await Promise.allSettled([this.runningProbe, ...PENDING_WRITES]);
    return this.probeError;
  }

  /** Ends the watch without waiting for a disk that is known to hang. */
  async cancel(): Promise<void> {
    this.timer.cancel();
    if (!this.isHung) await this.runningProbe;
  }

  /** Ends the watch when all disk calls have returned. Until then, `isHung` stays up to date. */
  async stop(): Promise<void> {
    this.isProbing = false;
    await Promise.allSettled([this.runningProbe, ...PENDING_WRITES]);
    this.timer.cancel();
  }

  private isOverdue(sinceTick: number | null): boolean {
    return sinceTick !== null && this.ticks - sinceTick >= WAIT_TICKS_MAX;
  }

  private tick(): void {
    this.ticks++;
    const [call] = PENDING_WRITES;
    if (call !== this.oldestWrite?.call)
      this.oldestWrite = call === undefined ? null : { call, sinceTick: this.ticks };
    this.review();
    if (this.isProbing && this.ticks % TICKS_PER_PROBE === 0) this.startProbe();
  }

  /**
   * Only one probe runs at a time, because each blocked call takes one of the four threads that Node.js has
   * for files and DNS.
   */
  private startProbe(): void {
    if (this.runningProbe !== null) return;
    this.unsyncedSinceTick ??= this.ticks;
    this.runningProbe = this.probe();
  }

  private async probe(): Promise<void> {
    // Ignore an out-of-space error. A full disk still responds, so the node should still be reported as
    // ready.
    this.probeError = await this.writeProbeFile().then(
      () => null,
      (error: unknown) => (isOutOfSpace(error) ? null : messageOf(error)),
    );
    if (this.probeError === null) this.unsyncedSinceTick = null;
    this.runningProbe = null;
  }

  /** Overwrites the file in place, so that it keeps its block on a disk that fills up. */
  private async writeProbeFile(): Promise<void> {
    const path = join(this.folder, "probe");
    const file = await this.computer.open(path, "r+").catch(() => this.computer.open(path, "w+"));
    try {
      await file.write(Uint8Array.of(this.ticks % 256), 0, 1, 0);
      await file.sync();
    } finally {
      await file.close();
    }
  }

  private review(): void {
    const before = this.problem;
    const isFailing = this.isHung || this.isOverdue(this.unsyncedSinceTick);
    const cause = this.probeError ?? "it does not respond";
    const seconds = (WAIT_TICKS_MAX * TICK_MS) / 1000;
    this.problem = isFailing
      ? `the disk of ${this.folder} has not completed a sync for ${seconds} s or more: ${cause}`
      : null;
    if (this.problem === before) return;
    if (this.problem === null) this.log("info", `the disk of ${this.folder} completes syncs again`);
    else this.log("error", `${this.problem}. This node is not ready: do not stop another node`);
  }
}
