/**
 * With eviction on, keeps frequently read values on all of their replicas.
 *
 * A read may reach only a leader, a tail or a quorum, and a near copy serves it without any replica. The other replicas would
 * evict the hottest keys first, and a failover would lose them. So the client's node reports its hits to the replicas in batches.
 * A replica counts each as a use, and fetches the value again if it has evicted it. A node that starts or gains keys requests its
 * peers' most recently used keys, since neither its log nor catch-up records that order.
 *
 * All of this is best effort: a lost report costs at most a miss. Earlier releases reject these requests, but serve the fetches.
 */
import { inBackground, type TimerHandle } from "@phyxius/clock";
import type { FetchRequest, Json, PullReply } from "../base/messages.ts";
import { recordsOf } from "../base/state.ts";
import type { Steps } from "../base/steps.ts";
import { after } from "../base/timers.ts";
import { isCount } from "../replication/policy-bodies.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";
import { RECORD_CHARACTERS } from "../replication/repair/pull-host.ts";
import type { Operations } from "./operations.ts";
import type { Questions } from "./questions.ts";

/** Records that a client of this node has read a value of the key. */
export type NoteHit = (key: string) => void;

export interface HotKeysParts {
  readonly questions: Pick<Questions, "askAside" | "onAsk">;
  readonly operations: Pick<Operations, "aside">;
  readonly steps: Steps;
}

/** The topic that reports hits to a replica. The request body is a list of keys. */
const HITS = "cache.hits";
/**
 * The topic that pages through a peer's most recently used keys. The request body is the number of keys to skip. The response is
 * the next page's offset (or null), followed by the keys.
 */
const RECENT = "cache.recent";

/** Hits are collected for this long, and then reported in one batch. */
export const REPORT_MS = 25;
/** The maximum number of keys in a batch of hits, and in the LRU order that a starting node copies from its peers. */
const KEYS_MAX = 32_768;
const PAGE_CHARACTERS = 65_536;
/** How often a node tries to copy its peers' LRU order. Connections may still be opening when it starts. */
const START_ATTEMPTS = 10;

export function createHotKeys(kit: PolicyKit, { questions, operations, steps }: HotKeysParts): NoteHit {
  const { self, catchUp, incarnations, membership, rpc, state, store, timing, ttl } = kit;
  const clock = inBackground(kit.clock);
  const patience = { deadlineMs: timing.deadlineMs };
  const hits = new Set<string>();
  const restoring = new Set<string>();
  let reporting: TimerHandle | null = null;
  let adopting: TimerHandle | null = null;
  /** The last epoch in which this node requested its peers' LRU order. */
  let adoptedIn = 0;
  let isStopped = false;

  const peersUp = (): string[] => membership.others.filter((peer) => !incarnations.isDown(peer));

  function report(): void {
    reporting = null;
    const keys = [...hits];
    hits.clear();
    for (const replica of [self, ...peersUp()]) {
      const owned = keys.filter((key) => membership.ownersOf(key).includes(replica));
      for (const page of pagesOf(owned)) {
        if (replica === self) void use(page);
        else questions.askAside(replica, HITS, page, patience).catch(() => {});
      }
    }
  }

  function isEvicted(key: string): boolean {
    const held = store.peek(key);
    return held?.value === null && ttl.remainingMs(held) > 0;
  }

  /** Marks the keys as used, and fetches evicted values from any peer that still has them. @param first the peer to try first */
  async function use(keys: readonly string[], first?: string): Promise<void> {
    const evicted = keys.filter(
      (key) => store.get(key)?.value === null && isEvicted(key) && !restoring.has(key),
    );
    if (evicted.length === 0) return;
    for (const key of evicted) restoring.add(key);
    for (const peer of peersUp().toSorted((a, b) => Number(b === first) - Number(a === first))) {
      let wanted = evicted.filter((key) => membership.ownersOf(key).includes(peer) && isEvicted(key));
      while (wanted.length > 0) {
        const reply = await fetch(peer, wanted);
        if (reply === null) break;
        store.restore(reply.records);
        const covered = wanted.indexOf(reply.coveredTo ?? "") + 1;
        wanted = covered === 0 ? [] : wanted.slice(covered);
      }
    }
    for (const key of evicted) restoring.delete(key);
  }

  async function fetch(peer: string, keys: readonly string[]): Promise<PullReply | null> {
    const request: FetchRequest = {
      type: "fetch",
      incarnation: rpc.incarnation,
      request: rpc.nextRequest(),
      keys,
    };
    const reply = await operations.aside(timing.deadlineMs, () => rpc.ask(peer, request)).catch(() => null);
    rpc.forget(request.request);
    return reply?.type === "pull-reply" && !isStopped ? reply : null;
  }

  function recentPage(skipped: number, peer: string): Json {
    const keys: string[] = [];
    let [next, characters] = [skipped, 0];
    for (const key of store.recentKeys(skipped)) {
      if (characters >= PAGE_CHARACTERS) return [next, ...keys];
      next++;
      characters += RECORD_CHARACTERS + key.length;
      if (membership.ownersOf(key).includes(peer)) keys.push(key);
    }
    return [null, ...keys];
  }

  /** Copies the peers' LRU order, taking one page from each peer in turn. Resolves with whether any peer responded. */
  async function adoptOrder(): Promise<boolean> {
    const skipped = new Map(peersUp().map((peer) => [peer, 0]));
    const recent = new Set<string>();
    // Adopting more keys than the store holds would evict the hottest ones again.
    const countMax = Math.min(KEYS_MAX, Math.max(1, recordsOf(state).valueCount));
    let isAnswered = false;

    async function takePage([peer, from]: readonly [string, number]): Promise<void> {
      const answer = await questions.askAside(peer, RECENT, from, patience).catch(() => null);
      const [next, ...listed] = Array.isArray(answer) ? answer : [];
      isAnswered ||= answer !== null;
      if (isCount(next) && next < KEYS_MAX) skipped.set(peer, next);
      else skipped.delete(peer);
      const keys = keysIn(listed)
        .filter((key) => !recent.has(key))
        .slice(0, countMax - recent.size);
      for (const key of keys) recent.add(key);
      await use(keys.toReversed(), peer);
    }

    while (skipped.size > 0 && recent.size < countMax) await Promise.all([...skipped].map(takePage));
    const left = [...recent];
    steps.run(() => {
      for (const key of left.splice(-steps.recordsMax).toReversed()) store.get(key);
      return left.length > 0;
    });
    return isAnswered;
  }

  function adoptAfter(delayMs: number, attempts: number): void {
    adopting?.cancel();
    if (isStopped || attempts === 0) return;
    adopting = after(clock, delayMs, () => {
      void adoptOrder().then((isAnswered) => isAnswered || adoptAfter(timing.retryMs, attempts - 1));
    });
  }

  function adoptOnce(): void {
    const { epoch, configuration, others } = membership;
    if (adoptedIn === epoch || !catchUp.isDone() || configuration.previous !== null) return;
    adoptedIn = epoch;
    if (recordsOf(state).size > 0 && others.length > 0) adoptAfter(0, START_ATTEMPTS);
  }

  questions.onAsk(HITS, (body, from) => {
    void use(keysIn(body), from);
    return null;
  });
  questions.onAsk(RECENT, (body, from) => recentPage(isCount(body) ? body : 0, from));
  catchUp.onProgress(adoptOnce);
  membership.onMove(adoptOnce);
  kit.onStop(() => {
    isStopped = true;
    reporting?.cancel();
    adopting?.cancel();
  });
  adoptOnce();

  return (key) => {
    if (membership.others.length === 0 || hits.size >= KEYS_MAX || isStopped) return;
    hits.add(key);
    reporting ??= after(clock, REPORT_MS, report);
  };
}

function keysIn(body: Json): string[] {
  return Array.isArray(body) ? body.filter((key) => typeof key === "string") : [];
}

function* pagesOf(keys: readonly string[]): Iterable<string[]> {
  let [start, characters] = [0, 0];
  for (const [place, key] of keys.entries()) {
    characters += RECORD_CHARACTERS + key.length;
    if (characters < PAGE_CHARACTERS && place < keys.length - 1) continue;
    yield keys.slice(start, place + 1);
    [start, characters] = [place + 1, 0];
  }
}
