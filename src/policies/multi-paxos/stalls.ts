/**
 * Detects a leader that is alive but too slow to serve: a gray failure, which its appends hide from the
 * election timeout. A node flags its commands as overdue when it retries them. A follower that sees the flag
 * twice ignores the leader for one election.
 */
import { LOG_KEY } from "../../base/key-names.ts";
import { isDiskFull } from "./full-disks.ts";
import type { GroupKit } from "./round.ts";

/**
 * Durations in units of `retryMs`. A command is flagged after `overdue`. A second flag counts if it comes
 * between `repeatedMin` and `repeatedMax` after the first. The leader is then ignored for `election`, and a
 * `pause` follows, so that an overloaded group does not keep electing.
 */
const TIMES = { overdue: 1.75, repeatedMin: 0.75, repeatedMax: 2, election: 3, pause: 10 };
/**
 * The time from sending a command until followers ignore a leader that has not responded, in units of
 * `retryMs`.
 */
export const STALLED_AFTER = TIMES.overdue + TIMES.repeatedMin;
const ROUND_TRIPS = 4;

export class Stalls {
  private readonly group: GroupKit;
  private firstMs = -Infinity;
  private untilMs = -Infinity;
  private term = 0;

  constructor(group: GroupKit) {
    this.group = group;
  }

  /**
   * Whether a command has waited too long for the leader. The threshold depends on the latency to the other
   * replicas, since one of them would take over.
   */
  isOverdue(waitedMs: number, leader: string | null): boolean {
    const { kit, replicas, pace } = this.group;
    const { nodes } = kit.state.deref();
    const pingsMs = replicas.nodes.map((node) =>
      node === leader ? 0 : (nodes.get(node)?.avgLatencyMs ?? 0),
    );
    // Allow twice as many round trips once the group has a transaction log entry: an entry takes two rounds,
    // and may also wait for the two rounds of the previous one.
    const roundTrips = kit.store.observed().get(LOG_KEY) === undefined ? ROUND_TRIPS : 2 * ROUND_TRIPS;
    return (
      waitedMs >=
      Math.max(TIMES.overdue * kit.timing.retryMs * pace.slowdown(), roundTrips * Math.max(...pingsMs))
    );
  }

  /** Records a report that commands to the leader of this term are overdue. */
  note(term: number): void {
    const { kit, leaseMs } = this.group;
    const { retryMs } = kit.timing;
    const nowMs = kit.clock.now().monoMs;
    // With a full disk, slow commands are not the leader's fault, and an election may be impossible.
    if (isDiskFull(kit)) return;
    if (nowMs < this.untilMs + TIMES.pause * retryMs) return;
    if (term !== this.term || nowMs > this.firstMs + TIMES.repeatedMax * retryMs) this.firstMs = nowMs;
    else if (nowMs >= this.firstMs + TIMES.repeatedMin * retryMs)
      this.untilMs = nowMs + leaseMs + TIMES.election * retryMs;
    this.term = term;
  }

  has(term: number): boolean {
    return term === this.term && this.group.kit.clock.now().monoMs < this.untilMs;
  }
}
