/** The groups of one node, and their common timer. A new epoch of the membership replaces them all. */
import type { TimerHandle } from "@phyxius/clock";
import type { Configuration } from "../../base/configuration.ts";
import { LOG_KEY } from "../../base/key-names.ts";
import { oldestOf } from "../../base/in-flight.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { hasLog } from "./entries.ts";
import { ELECTION_TIMEOUT, Group, type GroupOwner } from "./group.ts";
import { Growth } from "./growth.ts";
import { Pace } from "./pace.ts";
import type { MultiPaxosParts } from "./parts.ts";
import { TICKS_PER_RETRY } from "./round.ts";
import { Commits, startOf } from "./terms.ts";

export class Groups implements GroupOwner {
  isRetired = false;
  readonly parts: MultiPaxosParts;
  private readonly kit: PolicyKit;
  private readonly leaseMs: number;
  private readonly byName = new Map<string, Group>();
  /** The single group, if all keys have the same replicas. */
  private only: Group | null = null;
  private readonly withoutLog = new Set<string>();
  private readonly fullDisks = new Set<string>();
  private readonly growth: Growth;
  private readonly busy = new Set<Group>();
  private timer: TimerHandle | null = null;
  private sinceMs: number;
  private tickedMs = 0;
  private hasSkipped = false;
  private hasMoved = false;

  constructor(kit: PolicyKit, leaseMs: number, parts: MultiPaxosParts) {
    this.parts = parts;
    this.kit = kit;
    this.leaseMs = leaseMs;
    this.growth = new Growth(kit);
    this.sinceMs = kit.clock.now().monoMs;
    kit.membership.onMove(() => this.move());
    kit.catchUp.onProgress(() => {
      for (const group of this.busy) kit.timers.soon(() => group.seekLeaderIfNeeded());
    });
    kit.underWay.include(() => oldestOf(this.byName.values(), (group) => group.oldestMs()));
    kit.hooks.holds?.("commands that wait for a leader", () =>
      [...this.byName.values()].reduce((sum, { requests }) => sum + requests.size, 0),
    );
    kit.onStop(() => {
      for (const group of this.byName.values()) group.close();
    });
  }

  of(key: string): Group {
    if (this.only !== null) return this.only;
    const { kit, leaseMs, byName, withoutLog, growth } = this;
    const replicas = kit.membership.quorumsOf(key);
    const name = JSON.stringify(
      replicas.groups.map((places) => places.map((place) => replicas.nodes[place] as string).sort()),
    );
    const group: Group =
      byName.get(name) ??
      new Group(
        {
          kit,
          name,
          key,
          replicas,
          leaseMs,
          withoutLog,
          fullDisks: this.fullDisks,
          growth,
          pace: new Pace(kit.clock, ELECTION_TIMEOUT * kit.timing.retryMs),
          commits: new Commits(),
          wake: () => this.wake(group),
        },
        this,
      );
    byName.set(name, group);
    if (kit.membership.commonOwners !== null) this.only = group;
    return group;
  }

  /**
   * Whether this node may vote for the next membership configuration. An unfinished transaction log entry can
   * delay the vote: see `growth.ts`.
   */
  mayAccept(next: Configuration): boolean {
    if (this.growth.mayAccept(next)) return true;
    this.of(LOG_KEY).demandLeader();
    return false;
  }

  supportTransactions(): boolean {
    return hasLog(this.kit) && (this.only?.supportsTransactions() ?? true);
  }

  /**
   * Returns the latest time at which a leader lease granted before this node's last restart or membership
   * change can expire.
   */
  earlierLeaseEndMs(): number {
    const { catchUp, membership } = this.kit;
    return catchUp.isFirst() && !this.hasMoved && membership.epoch === 1
      ? -Infinity
      : this.sinceMs + this.leaseMs;
  }

  /**
   * Implements `PolicyNode.promised`. Returns the first log position of the highest election term that any
   * replica group on this node has entered or campaigned for.
   */
  promised(): number {
    let term = 0;
    for (const { replica } of this.byName.values())
      term = Math.max(term, replica?.term ?? 0, replica?.campaignTermMax ?? 0);
    return startOf(term);
  }

  countLed(): number {
    return [...this.byName.values()].filter(({ replica }) => replica?.leader).length;
  }

  retire(): void {
    this.isRetired = true;
    for (const { replica } of this.byName.values()) {
      replica?.transferLeadership();
      replica?.close();
    }
  }

  private move(): void {
    const { store, clock } = this.kit;
    const ended = [...this.byName.values()];
    store.notePromised(this.promised());
    this.sinceMs = clock.now().monoMs;
    this.hasMoved = true;
    this.only = null;
    this.byName.clear();
    this.busy.clear();
    for (const group of ended) group.close();
    for (const request of ended.flatMap(({ requests }) => requests.values())) {
      this.kit.hooks.sometimes("moved-on");
      this.of(request.command.key).submit(request);
    }
  }

  private wake(group: Group): void {
    const { timers, timing } = this.kit;
    this.busy.add(group);
    if (this.timer !== null) return;
    this.tickedMs = this.kit.clock.now().monoMs;
    this.timer = timers.every(timing.retryMs / TICKS_PER_RETRY, () => this.tick());
  }

  private tick(): void {
    const { monoMs } = this.kit.clock.now();
    // After a process pause, responses may be waiting in the sockets. Skip one tick, so that peers are not
    // taken for silent.
    this.hasSkipped = !this.hasSkipped && monoMs - this.tickedMs > this.kit.timing.retryMs;
    this.tickedMs = monoMs;
    if (this.hasSkipped) return;
    for (const group of this.busy) if (!group.tick(monoMs)) this.busy.delete(group);
    if (this.busy.size > 0) return;
    this.timer?.cancel();
    this.timer = null;
  }
}
