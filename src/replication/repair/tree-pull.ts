/**
 * The main phase of a pull between large stores. It compares Merkle trees, so its cost is proportional to the
 * differences.
 *
 * It uses the anti-entropy messages of `tree-session.ts`, but must miss nothing. So it retries requests, and
 * repeats the ranges that a truncated response did not reach. Several requests are open at once, which keeps
 * both nodes busy and lets them share disk syncs.
 */
import { sizeOf } from "../../base/hooks.ts";
import type { FetchRequest, PullReply, ReplyMessage, TreeReply, TreeRequest } from "../../base/messages.ts";
import { BRANCHES, type TreePath } from "../../base/tree-path.ts";
import { compareMaybeVersions } from "../../base/version.ts";
import type { PendingCall } from "../../wire/transport/rpc.ts";
import { childPaths, type MerkleTree, ROOT } from "../quorum/merkle.ts";
import type { PullHost } from "./pull-host.ts";

/**
 * The limit on open requests across all peers, since their responses may arrive in one turn of the event
 * loop.
 */
const REQUESTS_MAX = 8;

/**
 * Returns the top-level hash ranges as a stack. The copy from each peer starts at a different range, so that
 * most ranges are already up to date when the copy from a second peer reaches them.
 */
export function firstRangesFor(host: Pick<PullHost, "others">, peer: string): TreePath[] {
  const others = host.others();
  const first = Math.floor((BRANCHES * Math.max(0, others.indexOf(peer))) / Math.max(1, others.length));
  const paths = childPaths(ROOT);
  return [...paths.slice(first), ...paths.slice(0, first)];
}

export class TreePull implements PendingCall {
  answered = 0;
  private readonly host: PullHost;
  private readonly peer: string;
  private readonly onEnd: (isWhole: boolean) => void;
  private readonly epoch: number;
  private readonly incarnation: number;
  /** A stack of the ranges to compare, each with the peer's digest if known. */
  private readonly ranges: (TreePath & { readonly theirs?: number })[];
  private readonly wanted: string[] = [];
  private readonly asked = new Map<
    number,
    { readonly request: TreeRequest | FetchRequest; isLate: boolean }
  >();
  /** The number of received pages that are being stored. */
  private keeping = 0;
  private isWaiting = false;
  private isOver = false;

  /** @param onEnd called when the pull finishes or fails, but not after `end` */
  constructor(host: PullHost, peer: string, onEnd: (isWhole: boolean) => void) {
    this.host = host;
    this.peer = peer;
    this.onEnd = onEnd;
    this.epoch = host.epoch();
    this.incarnation = host.rpc.incarnation;
    this.ranges = firstRangesFor(host, peer);
  }

  /**
   * Starts copying the peer's records. Later calls resend the requests that were already unanswered at the
   * previous call.
   */
  urge(): void {
    const { rpc } = this.host;
    for (const open of this.asked.values()) {
      if (open.isLate) rpc.send(this.peer, rpc.encode(open.request));
      open.isLate = true;
    }
    this.goOn();
  }

  end(): void {
    this.isOver = true;
    for (const request of this.asked.keys()) this.host.rpc.forget(request);
    this.asked.clear();
  }

  onReply(from: string, reply: ReplyMessage): void {
    const request = from === this.peer ? this.asked.get(reply.request)?.request : undefined;
    if (reply.type === "tree-reply" && request?.type === "tree") this.follow(reply, request);
    else if (reply.type === "pull-reply" && request?.type === "fetch") this.take(reply, request);
    else return;
    this.answered++;
    this.asked.delete(reply.request);
    this.host.rpc.forget(reply.request);
    this.goOn();
  }

  onMove(): void {
    this.finish(false);
  }

  onReset(): void {
    // Nothing to do after a connection reset: the next call of `urge` resends the unanswered requests.
  }

  private finish(isWhole: boolean): void {
    if (this.isOver) return;
    this.end();
    this.onEnd(isWhole);
  }

  private goOn(): void {
    const { rpc, trees, hooks, epoch } = this.host;
    const { ranges, wanted, incarnation } = this;
    // Check for a new epoch here too, because `onMove`, which handles membership changes, is called only
    // while a request is unanswered.
    if (epoch() !== this.epoch || rpc.incarnation !== incarnation) this.finish(false);
    const openMax = Math.ceil(REQUESTS_MAX / Math.max(2, this.host.others().length));
    const fetchedMax = sizeOf(hooks, "keysPerFetch");
    while (!this.isOver && this.asked.size + this.keeping < openMax && ranges.length + wanted.length > 0) {
      if (wanted.length >= fetchedMax || ranges.length === 0) {
        this.ask({
          type: "fetch",
          incarnation,
          request: rpc.nextRequest(),
          keys: wanted.splice(0, fetchedMax),
        });
        continue;
      }
      const tree = trees.with(this.peer);
      if (tree === null) return this.wait();
      this.compare(tree);
    }
    if (this.asked.size + this.keeping === 0) this.finish(true);
  }

  private wait(): void {
    if (this.isWaiting) return;
    this.isWaiting = true;
    this.host.steps.later(() => {
      this.isWaiting = false;
      this.goOn();
      return false;
    });
  }

  private compare(tree: MerkleTree): void {
    const { rpc, hooks } = this.host;
    const ranges: TreeRequest["ranges"][number][] = [];
    for (const { depth, bits, theirs } of this.ranges.splice(-sizeOf(hooks, "rangesPerComparison"))) {
      const digest = tree.digestAt({ depth, bits });
      if (digest !== theirs) ranges.push({ depth, bits, digest });
    }
    if (ranges.length > 0)
      this.ask({ type: "tree", incarnation: this.incarnation, request: rpc.nextRequest(), ranges });
  }

  private ask(request: TreeRequest | FetchRequest): void {
    const { rpc } = this.host;
    this.asked.set(request.request, { request, isLate: false });
    rpc.expect(request.request, this);
    rpc.send(this.peer, rpc.encode(request));
  }

  private follow({ branches }: TreeReply, { ranges }: TreeRequest): void {
    const last = branches.at(-1);
    // A response always includes the first range that differs, so an empty one means that all are equal.
    if (last === undefined) return;
    const reached = ranges.findIndex(({ depth, bits }) => depth === last.depth && bits === last.bits);
    this.ranges.push(...ranges.slice(reached + 1));
    const records = this.host.records();
    for (const { depth, bits, digests, held } of branches) {
      for (const { key, version } of held) {
        if (compareMaybeVersions(version, records.get(key)?.version ?? null) > 0) this.wanted.push(key);
      }
      for (const [branch, theirs] of digests.entries()) {
        if (theirs !== 0) this.ranges.push({ depth: depth + 1, bits: bits * BRANCHES + branch, theirs });
      }
    }
  }

  private take({ records, coveredTo }: PullReply, { keys }: FetchRequest): void {
    if (coveredTo !== null) this.wanted.unshift(...keys.slice(keys.indexOf(coveredTo) + 1));
    if (records.length > 0) this.host.hooks.sometimes("replicas-repaired");
    this.keeping++;
    this.host.takeOver(records, (isWhole) => {
      this.keeping--;
      this.host.hooks.crashpoint("between-pages");
      if (isWhole) this.goOn();
      else this.finish(false);
    });
  }
}
