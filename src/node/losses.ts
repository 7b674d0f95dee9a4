/**
 * Announces values that have expired or were evicted.
 *
 * One replica's loss of a value proves little: it may have missed a renewal, other replicas may still serve
 * the value, and its own log may restore it. So the replica makes a claim: it asks the policy to replace
 * exactly that write by a tombstone (`PolicyNode.bury`), and announces the loss only if that succeeds. The
 * tombstone makes the event true and final, and keeps other replicas from repeating it.
 *
 * Every replica makes the claim, so a node failure loses no event. They start in replica order, so later ones
 * usually find the tombstone.
 */
import { type Clock, inBackground, type TimerHandle } from "@phyxius/clock";
import { hashText } from "../base/hash.ts";
import { type NamedKey, namedKeyOf } from "../base/key-names.ts";
import { isLockKey } from "../base/lock-record.ts";
import { lastChange } from "../base/record-changes.ts";
import type { CacheRecord } from "../base/record.ts";
import { after } from "../base/timers.ts";
import { compareVersions } from "../base/version.ts";
import type { OperationSettings } from "../operations/host.ts";
import type { Operation } from "../replication/operation.ts";
import { isMissOf } from "../replication/quorum/revisions.ts";
import { HEAP_BYTES } from "../storage/store/heap-budget.ts";
import { isValue } from "../storage/store/stored-value.ts";
import type { CacheNode } from "./cache-node.ts";

export type LossCause = "expired" | "evicted";

export interface Loss {
  readonly cause: LossCause;
  readonly named: NamedKey;
  /** The lost record, with a null value. */
  readonly record: CacheRecord;
}

export interface LossListener {
  /**
   * Called synchronously during the store change that removes a value. Returns whether to announce the loss,
   * which costs a write.
   */
  readonly onLoss: (loss: Loss) => boolean;
  /** Called when the value is confirmed to be gone from the whole cluster. */
  readonly announce: (loss: Loss) => void;
}

export interface LossParts extends Pick<OperationSettings, "eviction" | "timing"> {
  /** Returns the key prefix of a namespace's current generation. */
  readonly prefixFor: (namespace: string | undefined) => Promise<string>;
}

interface Claim extends Loss {
  attempts: number;
}

/**
 * Before it confirms that a value is gone, a node waits this long for each replica that ranks before it. This
 * is also the retry delay.
 */
const CLAIM_DELAY_MS = 500;
/**
 * The delay before an eviction is confirmed, so that other replicas have evicted the value too. Otherwise the
 * check would count as a use there, and displace a newer value.
 */
const EVICTION_DELAY_MS = 100;
const ATTEMPTS_MAX = 20;
const RUNNING_MAX = 64;
/**
 * The limit on lost values that wait for confirmation. Each takes about 200 bytes, so together they take up
 * to a tenth of the heap.
 */
const CLAIMS_MAX = HEAP_BYTES / 2048;
/** The tolerance for clock skew: a peer may consider a value expired this much earlier. */
const SKEW_TOLERANCE_MS = 1000;

const isSameWrite = (earlier: CacheRecord, later: CacheRecord): boolean =>
  compareVersions(lastChange(earlier), lastChange(later)) === 0 || isMissOf(later.version, earlier.version);

/**
 * Starts to report losses to the listener, and returns a function that stops. A node has at most one
 * listener.
 */
export function watchLosses(node: CacheNode, parts: LossParts, listener: LossListener): () => void {
  const { membership, operations, policy, store, ttl, clock } = node;
  const queue = new ClaimQueue(node, attempt);

  function causeOf(held: CacheRecord, next: CacheRecord): LossCause | null {
    const leftMs = ttl.remainingMs(held);
    if (!isSameWrite(held, next)) return leftMs <= 0 ? "expired" : null;
    if (next.value !== null) return null;
    // If the version is unchanged, this node dropped the value itself. Otherwise a peer found the value gone
    // and wrote the tombstone.
    const isOwn = compareVersions(held.version, next.version) === 0;
    if (leftMs <= (isOwn ? 0 : SKEW_TOLERANCE_MS)) return "expired";
    return parts.eviction === "lru" ? "evicted" : null;
  }

  /**
   * Whether the write that replaces this expired value began after the expiry, and so is not a renewal. Only
   * a node without peers can know this.
   */
  function beganAfter(held: CacheRecord): boolean {
    const longestMs = Math.max(0, clock.now().monoMs - node.underWay.oldestMs());
    return membership.others.length === 0 && longestMs + 1 < -ttl.remainingMs(held);
  }

  function onReplaced(held: CacheRecord, next: CacheRecord): void {
    const cause = isValue(held.value) && !isLockKey(held.key) ? causeOf(held, next) : null;
    const named = cause && namedKeyOf(held.key);
    if (cause === null || named === null) return;
    const claim: Claim = { cause, named, record: { ...held, value: null }, attempts: 0 };
    if (!listener.onLoss(claim)) return;
    if (!isSameWrite(held, next)) {
      // Ignore errors, because the announcement can only fail if the node is stopping.
      if (beganAfter(held)) announceIf(claim, async () => true).catch(() => {});
    } else if (!queue.isFull) {
      const evictedMs = membership.others.length === 0 ? 0 : EVICTION_DELAY_MS;
      queue.add(claim, cause === "expired" ? Math.max(0, Math.ceil(ttl.remainingMs(held))) : evictedMs);
    }
  }

  async function attempt(claim: Claim): Promise<void> {
    const { record } = claim;
    const held = store.peek(record.key);
    const turn = node.clock.giveWay?.() ?? null;
    if (turn !== null) await turn;
    if (queue.isOver || held?.value !== null || !isSameWrite(record, held)) return;
    await announceIf(claim, () =>
      operations.run(operations.begin("touch", record.key, parts.timing.deadlineMs), (operation) =>
        policy.bury === undefined ? isMissing(operation) : policy.bury(operation, held),
      ),
    );
  }

  /**
   * For a policy without `bury`, which would write a tombstone: the first replica confirms with a read that
   * the value is gone.
   */
  async function isMissing(operation: Operation): Promise<boolean> {
    return replicaRank(node, operation.key) === 0 && (await policy.get(operation)) === null;
  }

  async function announceIf(loss: Loss, confirm: () => Promise<boolean>): Promise<void> {
    // Do not announce values of a cleared namespace, which were already deleted.
    const isPresent = loss.record.key.startsWith(await parts.prefixFor(loss.named.namespace));
    if (isPresent && (await confirm()) && !queue.isOver) listener.announce(loss);
  }

  function end(): void {
    if (!queue.isOver) node.onReplaced(null);
    queue.stop();
  }

  node.onReplaced(onReplaced);
  operations.onEnd(end);
  return end;
}

/**
 * Schedules claims, the checks that a value is gone everywhere. It delays them, limits how many run at a
 * time, and retries failed ones.
 */
class ClaimQueue {
  isOver = false;
  private readonly node: CacheNode;
  private readonly clock: Clock;
  private readonly attempt: (claim: Claim) => Promise<void>;
  /**
   * The checks (that a value is gone everywhere) that were queued in this turn of the event loop, grouped by
   * their delay so that they can share timers.
   */
  private readonly arrived = new Map<number, Claim[]>();
  private readonly timers = new Set<TimerHandle>();
  private readonly due: Claim[] = [];
  private claims = 0;
  private running = 0;

  constructor(node: CacheNode, attempt: (claim: Claim) => Promise<void>) {
    this.node = node;
    this.clock = inBackground(node.clock);
    this.attempt = attempt;
  }

  get isFull(): boolean {
    return this.claims >= CLAIMS_MAX;
  }

  add(claim: Claim, atLeastMs: number): void {
    this.claims++;
    this.wait(claim, atLeastMs);
  }

  stop(): void {
    this.isOver = true;
    this.due.length = 0;
    for (const timer of this.timers) timer.cancel();
  }

  private wait(claim: Claim, atLeastMs: number): void {
    if (this.arrived.size === 0) void Promise.resolve().then(() => this.startTimers());
    const delayMs = atLeastMs + CLAIM_DELAY_MS * Math.max(0, replicaRank(this.node, claim.record.key));
    const together = this.arrived.get(delayMs) ?? [];
    this.arrived.set(delayMs, together);
    together.push(claim);
  }

  private startTimers(): void {
    const groups = this.isOver ? [] : [...this.arrived];
    this.arrived.clear();
    for (const [delayMs, together] of groups) {
      if (delayMs === 0) this.begin(together);
      else {
        const timer: TimerHandle = after(this.clock, delayMs, () => {
          this.timers.delete(timer);
          this.begin(together);
        });
        this.timers.add(timer);
      }
    }
  }

  private begin(together: readonly Claim[]): void {
    for (const claim of together) {
      if (this.running < RUNNING_MAX) void this.run(claim);
      else this.due.push(claim);
    }
  }

  private async run(first: Claim): Promise<void> {
    this.running++;
    for (let claim: Claim | undefined = first; claim !== undefined; claim = this.takeDue()) {
      try {
        await this.attempt(claim);
        this.claims--;
      } catch {
        if (++claim.attempts < ATTEMPTS_MAX) this.wait(claim, CLAIM_DELAY_MS);
        else this.claims--;
      }
    }
    this.running--;
  }

  /**
   * Takes a pseudo-random one of the pending checks that a value is gone, so that replicas share the work
   * instead of competing for the same key.
   */
  private takeDue(): Claim | undefined {
    const last = this.due.pop();
    if (last === undefined || this.due.length === 0) return last;
    const place = hashText(`${this.node.self} ${this.claims}`) % this.due.length;
    const taken = this.due[place];
    this.due[place] = last;
    return taken;
  }
}

/**
 * Returns this node's position among the key's replicas that appear to be up, or -1 if it is not a replica.
 */
function replicaRank({ self, state, membership }: CacheNode, key: string): number {
  const { nodes } = state.deref();
  const present = membership.ownersOf(key).filter((replica) => nodes.get(replica)?.isSuspected !== true);
  return present.indexOf(self);
}
