/**
 * Ends the log before the cluster grows beyond its replicas. Its keys then fall into several groups, which could not agree on an entry.
 *
 * A replica does not accept such a configuration while it holds an entry, and takes no new entry once it has accepted one. The majority
 * that has committed an entry meets the one that decides on the members, so the entry is finished first. Meanwhile no transaction begins.
 */
import type { Configuration } from "../../base/configuration.ts";
import { ENTRY, LOG_KEY } from "../../base/key-names.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { hasLog, tailOf } from "./entries.ts";

/** The longest wait for an entry to finish, in units of `deadlineMs`. Full disks or a lost replica could block it forever. */
const PATIENCE = 3;

export class Growth {
  private readonly kit: PolicyKit;
  /** The first and last time that this node, while holding an entry, was asked to accept a configuration that splits the keys. */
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
    // A node that still wants the membership change repeats its proposal within this time.
    return this.lastMs > -Infinity && clock.now().monoMs < this.lastMs + 2 * timing.retryMsMax;
  }

  /**
   * Whether this node must reject the append, because it has a new transaction entry and the cluster is about to grow. A repeated
   * entry is accepted, since it may have been committed before.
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
