import { sizeOf } from "../../base/hooks.ts";
import { NO_VOTES } from "../../base/votes.ts";
import { DEPTH_MAX, type TreePath } from "../../base/tree-path.ts";
import { childPaths, ROOT, type MerkleTree } from "../quorum/merkle.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { PendingCall } from "../../wire/transport/rpc.ts";
import { compareVersions } from "../../base/version.ts";
import type {
  FetchRequest,
  PullReply,
  ReplyMessage,
  RequestMessage,
  TreeBranch,
  TreeReply,
  TreeRequest,
} from "../../base/messages.ts";
import { type PullHost, RECORD_CHARACTERS } from "./pull-host.ts";
import { firstRangesFor } from "./tree-pull.ts";

/**
 * A session stops after the peer has listed this many keys without a newer record, because then the peer is
 * the one that is behind. The next session resumes there.
 */
const NAMED_IN_VAIN_MAX = 1024;

/**
 * One round of anti-entropy with a peer: compares the Merkle trees of the shared keys from the root down, and
 * fetches the peer's newer records. If all are equal, that costs one short message each way. The peer fetches
 * this node's newer records in its own round.
 */
export class TreeSession implements PendingCall {
  readonly peer: string;
  isOver = false;
  readonly beganMs: number;
  private readonly host: PullHost;
  private request: RequestMessage | null = null;
  /** A stack of the ranges to compare. It stays small because the deepest are compared first. */
  private readonly open: TreePath[];
  private wanted: string[] = [];
  /** True if a response was so long that the peer may have truncated it. */
  private isCut: boolean;
  /** The number of keys that the peer has listed since the last one for which it had a newer record. */
  private namedInVain = 0;
  /** True if this node has received a missing record since the session last started at the root. */
  private hasGained = false;
  private isWhole = true;
  private readonly compared: ((isNamed: boolean) => void) | null;

  constructor(host: PullHost, peer: string, before?: TreeSession) {
    this.host = host;
    this.beganMs = host.clock.now().monoMs;
    this.peer = peer;
    const goesOn = before !== undefined && before.namedInVain > NAMED_IN_VAIN_MAX && before.open.length > 0;
    this.open = goesOn ? before.open : host.shared.isLarge() ? firstRangesFor(host, peer) : [ROOT];
    this.isCut = goesOn;
    this.compared = host.hooks.witness?.compares(peer) ?? null;
  }

  send(): void {
    const { rpc, hooks } = this.host;
    const tree = this.host.trees.with(this.peer);
    // The tree is still being built, so leave the comparison to a later round.
    if (tree === null) return this.end();
    const request = this.nextRequest(tree) ?? this.beginAgain(tree);
    if (request === null) {
      this.end();
      if (this.isWhole) this.compared?.(!this.isCut);
      return;
    }
    if (request.type === "fetch") hooks.sometimes("differences-found");
    this.request = request;
    rpc.expect(request.request, this);
    rpc.send(this.peer, rpc.encode(request));
  }

  end(): void {
    this.isOver = true;
    if (this.request !== null) this.host.rpc.forget(this.request.request);
  }

  onReply(from: string, reply: ReplyMessage): void {
    const { request } = this;
    if (from !== this.peer || request === null || this.isOver) return;
    this.host.rpc.forget(request.request);
    if (reply.type === "tree-reply" && request.type === "tree") this.follow(reply, request);
    else if (reply.type === "pull-reply" && request.type === "fetch") this.take(reply, request);
  }

  onMove(): void {
    this.end();
  }

  onReset(): void {
    // Nothing to do: the next repair round starts a new session.
  }

  private nextRequest(tree: MerkleTree): TreeRequest | FetchRequest | null {
    const { rpc, hooks } = this.host;
    const { incarnation } = rpc;
    const request = rpc.nextRequest();
    const isShort = hooks.maybe("short-lists");
    const fetchedMax = sizeOf(hooks, "keysPerFetch");
    if (this.open.length > 0 && this.wanted.length < fetchedMax) {
      const ranges = this.open.splice(isShort ? -1 : -sizeOf(hooks, "rangesPerComparison")).map((path) => {
        return { depth: path.depth, bits: path.bits, digest: tree.digestAt(path) };
      });
      return { type: "tree", incarnation, request, ranges };
    }
    if (this.wanted.length === 0) return null;
    return { type: "fetch", incarnation, request, keys: this.wanted.slice(0, isShort ? 1 : fetchedMax) };
  }

  /** Restarts from the root to find what a truncated response left out, now that the rest is equal. */
  private beginAgain(tree: MerkleTree): TreeRequest | FetchRequest | null {
    if (!this.isCut || !this.hasGained) return null;
    this.isCut = false;
    this.hasGained = false;
    this.open.push(ROOT);
    return this.nextRequest(tree);
  }

  private follow({ branches }: TreeReply, { ranges }: TreeRequest): void {
    const { trees, store, hooks } = this.host;
    let characters = 0;
    const tree = trees.with(this.peer);
    if (tree === null) return this.end();
    for (const { depth, bits, digests, held } of branches) {
      for (const { key, version } of held) {
        characters += RECORD_CHARACTERS + key.length;
        const own = store.peek(key);
        const isNewer = own === undefined || compareVersions(version, own.version) > 0;
        if (isNewer) this.wanted.push(key);
        this.namedInVain = isNewer ? 0 : this.namedInVain + 1;
      }
      if (digests.length === 0) continue;
      for (const [branch, child] of childPaths({ depth, bits }).entries()) {
        if (digests[branch] === 0 && this.host.shared.isLarge()) continue;
        if (digests[branch] !== tree.digestAt(child)) this.open.push(child);
      }
    }
    if (characters >= sizeOf(hooks, "charactersPerPage")) {
      this.isCut = true;
      // A local digest that changed since the request also counts as progress: the missing records that
      // filled the response may have arrived from another peer.
      this.hasGained ||= ranges.some((range) => range.digest !== tree.digestAt(range));
    }
    if (this.namedInVain > NAMED_IN_VAIN_MAX && this.wanted.length === 0) this.end();
    else this.send();
  }

  private take({ records, coveredTo }: PullReply, { keys }: FetchRequest): void {
    const done = coveredTo === null ? keys.length : keys.indexOf(coveredTo) + 1;
    // Give up if the reply covers none of the requested keys. Otherwise the same request would repeat
    // forever.
    if (done === 0) {
      this.end();
      return;
    }
    this.wanted = this.wanted.slice(done);
    if (records.length > 0) this.host.hooks.sometimes("replicas-repaired");
    const epoch = this.host.epoch();
    this.host.takeOver(records, (isWhole) => {
      if (!isWhole) this.isWhole = false;
      // End the session if the configuration changed while the records were being stored. `onMove` does not
      // cover that, because it is called only while a request is open.
      if (this.host.epoch() !== epoch) this.end();
      const { store } = this.host;
      // The session has made progress if the store now has any of the fetched records or a newer version,
      // even if that came from another peer.
      this.hasGained ||= records.some(({ key, version }) => {
        const own = store.peek(key);
        return own !== undefined && compareVersions(own.version, version) >= 0;
      });
      if (!this.isOver) this.send();
    });
  }
}

/**
 * Responds to a tree request. For each differing range, sends its subrange digests or, if small, its keys.
 * Null while the tree is being built.
 */
export function answerTree(host: PullHost, from: string, request: TreeRequest): TreeReply | null {
  const tree = host.trees.with(from);
  if (tree === null) return null;
  const branches: TreeBranch[] = [];
  const isShort = host.hooks.maybe("short-lists");
  // A range with at most this many records is listed key by key.
  const namedMax = isShort ? 0 : sizeOf(host.hooks, "keysPerRange");
  const charactersMax = isShort ? 1 : sizeOf(host.hooks, "charactersPerPage");
  let characters = 0;
  for (const { depth, bits, digest } of request.ranges) {
    const path = { depth, bits };
    if (tree.digestAt(path) === digest) continue;
    // The requester asks for the remaining ranges later, once it has handled these.
    if (characters >= charactersMax) break;
    if (depth < DEPTH_MAX && tree.countAt(path) > namedMax) {
      branches.push({
        depth,
        bits,
        digests: childPaths(path).map((child) => tree.digestAt(child)),
        held: [],
      });
      continue;
    }
    const held = tree.recordsAt(path).map(({ key, version }) => ({ key, version }));
    for (const { key } of held) characters += RECORD_CHARACTERS + key.length;
    branches.push({ depth, bits, digests: [], held });
  }
  return {
    type: "tree-reply",
    incarnation: host.rpc.incarnation,
    request: request.request,
    requester: request.incarnation,
    known: host.incarnations.restarted,
    branches,
  };
}

export function answerFetch(host: PullHost, request: FetchRequest): PullReply {
  const records: CacheRecord[] = [];
  let characters = 0;
  let coveredTo: string | null = null;
  const charactersMax = host.hooks.maybe("short-lists") ? 1 : sizeOf(host.hooks, "charactersPerPage");
  for (const key of request.keys) {
    if (characters >= charactersMax) break;
    coveredTo = key;
    const record = host.store.peek(key);
    if (record === undefined) continue;
    records.push(record);
    characters += RECORD_CHARACTERS + key.length + (record.value?.length ?? 0);
  }
  host.onFetched?.(records.length);
  return {
    type: "pull-reply",
    incarnation: host.rpc.incarnation,
    request: request.request,
    requester: request.incarnation,
    known: host.incarnations.restarted,
    records,
    coveredTo,
    missing: [],
    votes: NO_VOTES,
  };
}
