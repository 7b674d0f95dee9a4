import type { QuorumCall } from "./quorum-call.ts";
import type { LateListener } from "./late-answers.ts";
import type { CacheRecord } from "../../base/record.ts";
import { compareMaybeVersions, type Version } from "../../base/version.ts";
import type { ReplyMessage } from "../../base/messages.ts";

/**
 * Sends the newest record of a read to each responding replica that lacks it, including replicas that respond
 * late.
 */
export class ReadRepair implements LateListener {
  private newest: CacheRecord | null;
  /** The last known version on each replica that has responded. */
  private readonly held = new Map<string, Version | null>();
  private readonly handOver: (to: string, record: CacheRecord) => void;

  /**
   * @param newest the newest record among the responses that the quorum call counted, or null if there was
   * none
   */
  constructor(
    { targets, replies }: QuorumCall,
    newest: CacheRecord | null,
    handOver: (to: string, record: CacheRecord) => void,
  ) {
    this.newest = newest;
    this.handOver = handOver;
    for (const [place, reply] of replies.entries()) {
      if (reply?.type === "read-reply") {
        this.held.set(targets[place] as string, reply.record?.version ?? null);
      }
    }
    this.repair();
  }

  onLate(from: string, reply: ReplyMessage): void {
    if (reply.type !== "read-reply") return;
    const { record } = reply;
    this.held.set(from, record?.version ?? null);
    if (record !== null && compareMaybeVersions(record.version, this.newest?.version ?? null) > 0) {
      this.newest = record;
    }
    this.repair();
  }

  onSilent(): void {
    // Do nothing: hinted handoff and background repair will update the replicas that did not respond.
  }

  private repair(): void {
    const { newest } = this;
    if (newest === null) return;
    for (const [target, version] of this.held) {
      if (compareMaybeVersions(version, newest.version) >= 0) continue;
      this.held.set(target, newest.version);
      this.handOver(target, newest);
    }
  }
}
