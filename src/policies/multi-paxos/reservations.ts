/**
 * Keeps a remote read-modify-write from starving on a hot key. After a node has read a key in order to change
 * it, the leader briefly holds back the writes of other nodes. No guarantee depends on this.
 */
import { oldestOf } from "../../base/in-flight.ts";
import { slowdownOf } from "../transaction.ts";
import type { Command, Job } from "./commands.ts";
import type { GroupKit } from "./round.ts";

interface Reservation {
  readonly holder: Job;
  readonly waiting: Job[];
  readonly sinceMs: number;
  untilMs: number;
}

export class Reservations {
  private readonly group: GroupKit;
  private readonly resume: (job: Job) => void;
  private readonly byKey = new Map<string, Reservation>();
  /**
   * For each node, the last of its jobs that reserved keys. It is used to recognize resent jobs, which get no
   * reservation.
   */
  private readonly lastHolders = new Map<string, Job>();

  constructor(group: GroupKit, resume: (job: Job) => void) {
    this.group = group;
    this.resume = resume;
  }

  /**
   * Reserves the keys that are free. Returns a replacement for `job.done`, which also starts their timeout.
   */
  reserve(job: Job, parts: readonly Command[]): Job["done"] {
    const { clock, timing } = this.group.kit;
    const { node, incarnation } = job.command;
    const last = this.lastHolders.get(node);
    const isDuplicate = last?.command.incarnation === incarnation && job.id <= last.id;
    const free = parts.filter(({ key }) => !this.byKey.has(key));
    if (free.length === 0 || isDuplicate) return job.done;
    const sinceMs = clock.now().monoMs;
    const reservations = free.map(({ key }) => {
      const reservation: Reservation = { holder: job, waiting: [], sinceMs, untilMs: Infinity };
      this.byKey.set(key, reservation);
      return reservation;
    });
    this.lastHolders.set(node, job);
    this.group.wake();
    return (result) => {
      const untilMs = clock.now().monoMs + timing.retryMs * slowdownOf(parts.length);
      for (const reservation of reservations) reservation.untilMs = untilMs;
      job.done(result);
    };
  }

  /**
   * Returns whether another node has reserved one of the keys. The job then resumes when that key is
   * released.
   */
  waitIfReserved(job: Job, parts: readonly Command[]): boolean {
    if (this.byKey.size === 0) return false;
    for (let step = 0; step < parts.length; step++) {
      const index = ((job.blockedAt ?? 0) + step) % parts.length;
      const reservation = this.byKey.get((parts[index] as Command).key);
      if (reservation === undefined || reservation.holder.command.node === job.command.node) continue;
      job.blockedAt = index;
      reservation.waiting.push(job);
      return true;
    }
    return false;
  }

  /** Releases the keys that an earlier job of the same node has reserved. */
  release(job: Job, parts: readonly Command[]): void {
    if (this.byKey.size === 0) return;
    for (const { key } of parts) {
      const reservation = this.byKey.get(key);
      if (reservation?.holder.command.node === job.command.node && job.id > reservation.holder.id)
        this.end(key, reservation);
    }
  }

  expireAtNextTick(): void {
    for (const reservation of this.byKey.values()) reservation.untilMs = -Infinity;
  }

  oldestMs(): number {
    return oldestOf(this.byKey.values(), ({ sinceMs }) => sinceMs);
  }

  tick(nowMs: number): void {
    for (const [key, reservation] of this.byKey) if (nowMs >= reservation.untilMs) this.end(key, reservation);
  }

  private end(key: string, { waiting }: Reservation): void {
    this.byKey.delete(key);
    for (const job of waiting) this.resume(job);
  }
}
