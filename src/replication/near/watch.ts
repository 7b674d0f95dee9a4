import type { WatchReply } from "../../base/messages.ts";
import type { Hit } from "../../base/results.ts";
import type { Values } from "../../storage/store/serializer.ts";
import type { Version } from "../../base/version.ts";
import type { ReplicaChannel } from "./channel.ts";

/** A replica's commitment to send an invalidation when the copy is replaced. */
interface Backing {
  readonly channel: ReplicaChannel;
  readonly epoch: number;
}

export interface NearCopy {
  readonly json: string;
  readonly version: Version;
  /**
   * The version that callers see. It can differ from `version`, since a policy may store the same value
   * again.
   */
  readonly versionName: string | null;
  readonly staleMsMax: number;
  /** The result that all reads share, if the value is immutable. If null, each read decodes its own value. */
  readonly shared: Hit<unknown> | null;
  deadlineMs: number;
  readonly backing: Backing[];
  /** True if this node is one of the key's replicas, and so sees changes of the value itself. */
  readonly isReplicaHere: boolean;
}

export interface WatchOptions {
  readonly request: number;
  readonly sentMs: number;
  readonly json: string;
  readonly values: Values;
  readonly version: Version;
  readonly versionName: string | null;
  /** How long before its expiry the value becomes stale. */
  readonly staleMs: number;
  readonly needed: number;
  readonly isReplicaHere: boolean;
  readonly staleMsMax: number;
  readonly channelTo: (replica: string) => ReplicaChannel;
  readonly onBacked: (copy: NearCopy) => void;
  /** Called when the copy's deadline may have moved earlier. */
  readonly onShorter: () => void;
}

/** A near copy that cannot be served yet, because it waits for confirmations from the key's replicas. */
export class Watch {
  readonly request: number;
  readonly sentMs: number;
  readonly version: Version;
  replies = 0;
  private readonly options: WatchOptions;
  readonly copy: NearCopy;
  private readonly answered = new Set<string>();
  private isInstalled = false;

  constructor(options: WatchOptions) {
    const { request, sentMs, json, values, version, versionName, isReplicaHere, staleMsMax } = options;
    this.options = options;
    this.request = request;
    this.sentMs = sentMs;
    this.version = version;
    const head = { json, version, versionName, staleMsMax, isReplicaHere };
    const shared = isPrimitive(json) ? Object.freeze(hitOf<unknown>(head, values)) : null;
    this.copy = { ...head, shared, deadlineMs: Number.POSITIVE_INFINITY, backing: [] };
  }

  /** Records the remaining TTL that a replica has reported. The shortest one counts. */
  noteRemaining(remainingMs: number): void {
    const deadlineMs = this.sentMs + remainingMs - this.options.staleMs;
    this.copy.deadlineMs = Math.min(this.copy.deadlineMs, deadlineMs);
    this.options.onShorter();
  }

  take(replica: string, reply: WatchReply): void {
    if (this.answered.has(replica)) return;
    this.answered.add(replica);
    this.replies++;
    const channel = this.options.channelTo(replica);
    const { incarnation, sequence } = reply;
    const state = { incarnation, channel: reply.channel, sequence };
    if (!channel.answered(state, this.sentMs + this.options.staleMsMax) || !reply.isWatched) return;
    if (reply.remainingMs !== null) this.noteRemaining(reply.remainingMs);
    this.copy.backing.push({ channel, epoch: channel.epoch });
    this.settle();
  }

  /**
   * Installs the copy once enough replicas have confirmed it and its expiry is known. Later confirmations
   * still count.
   */
  settle(): void {
    const { copy, options } = this;
    const backed = copy.backing.length + (copy.isReplicaHere ? 1 : 0);
    if (this.isInstalled || backed < options.needed || copy.deadlineMs === Number.POSITIVE_INFINITY) return;
    this.isInstalled = true;
    options.onBacked(copy);
  }
}

export function hitOf<T>(
  { json, versionName, staleMsMax }: Pick<NearCopy, "json" | "versionName" | "staleMsMax">,
  values: Values,
): Hit<T> {
  const value = values.decode<T>(json);
  return { status: "hit", value, source: "local", version: versionName, staleMsMax };
}

/**
 * Whether the JSON is a string, number, boolean or null. Other values are mutable, so readers cannot share
 * them.
 */
function isPrimitive(json: string): boolean {
  return /^["\-\dtfn]/.test(json);
}
