/**
 * Stops using the transaction log before the cluster grows to more members than the replication factor. The
 * keys are then split among several replica groups, which could not agree on one log entry.
 *
 * A replica does not accept such a configuration while it holds an unfinished entry, and takes no new entry
 * once it has accepted the configuration. The majority that committed an entry overlaps the majority that
 * decides the membership, so the entry is finished first. No transaction begins in the meantime.
 */
import type { Configuration } from "../../base/configuration.ts";
import { ENTRY, LOG_KEY } from "../../base/key-names.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { hasLog, tailOf } from "./entries.ts";

/**
 * How long a membership change waits at most for a transaction log entry to finish, in multiples of
 * `deadlineMs`. Full disks or a lost replica could block the entry forever.
 */
const PATIENCE = 3;

export class Growth {
  private readonly kit: PolicyKit;
  /**
   * The first and last time that this node was asked to accept a membership change that splits the keys among
   * replica groups, while it still held an unfinished transaction log entry.
   */
  private firstMs = -Infinity;
  private lastMs = -Infinity;

  constructor(kit: PolicyKit) {
    this.kit = kit;
  }

  mayAccept(next: Configuration): boolean {
    const { kit } = this;
    if (!hasLog(kit) || !this.splitsKeys(next) || this.hasAccepted()) return true;
    if ((tailOf(kit).entry?.value ?? null) === null) return true;
    const { monoMs } = kit.clock.now();
    if (!this.isImminent()) this.firstMs = monoMs;
    this.lastMs = monoMs;
    return monoMs > this.firstMs + PATIENCE * kit.timing.deadlineMs;
  }

  isImminent(): boolean {
    const { clock, timing } = this.kit;
    if (this.hasAccepted()) return true;
    // Treat the membership change as imminent if it was proposed recently. A node that still wants the change
    // repeats its proposal within two retry delays.
    return this.lastMs > -Infinity && clock.now().monoMs < this.lastMs + 2 * timing.retryMsMax;
  }

  /**
   * Whether this node must reject the append, because it has a new transaction entry and the cluster is about
   * to grow. A repeated entry is accepted, since it may have been committed before.
   */
  rejects([first]: readonly CacheRecord[]): boolean {
    return first?.key === LOG_KEY && first.operation === ENTRY.new && this.hasAccepted();
  }

  private hasAccepted(): boolean {
    const { accepted } = this.kit.state.deref().membership.votes;
    return accepted !== null && this.splitsKeys(accepted.configuration);
  }

  private splitsKeys({ members }: Configuration): boolean {
    return members.length > this.kit.membership.replication;
  }
}
