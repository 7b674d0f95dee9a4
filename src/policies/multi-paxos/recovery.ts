/**
 * Leader completeness. A new leader copies what a quorum of its followers holds, which includes every
 * committed record of earlier terms. It serves meanwhile, and reads each key that it needs from a quorum
 * (`quorum-reads.ts`).
 */
import { type RoundReply, type GroupKit, hasAcknowledged, isQuorum } from "./round.ts";

export class Recovery {
  isComplete = false;
  private readonly group: GroupKit;
  private readonly copied = new Map<string, RoundReply>();
  /** By peer, the function that cancels the running copy. */
  private readonly copying = new Map<string, () => void>();
  private pauseMs = 0;
  private notBeforeMs = -Infinity;

  constructor(group: GroupKit) {
    this.group = group;
  }

  /** @param followers a quorum that has accepted this term, and so acknowledges no earlier one any more */
  advance(followers: ReadonlyMap<string, RoundReply>): void {
    const { kit, replicas } = this.group;
    // Copy nothing during a membership change. The change copies the records itself, and this group ends when
    // it completes.
    if (this.isComplete || this.copying.size > 0 || replicas.groups.length > 1) return;
    if (kit.clock.now().monoMs < this.notBeforeMs) return;
    for (const [node, response] of followers) {
      if (node === kit.self || response.body["isEmpty"] === true) this.markCopied(node, response);
      else if (!hasAcknowledged(kit, this.copied, node)) this.copy(node, response);
    }
  }

  /** Cancels the running copies. A later term starts its own. */
  close(): void {
    for (const cancel of this.copying.values()) cancel();
  }

  private copy(node: string, response: RoundReply): void {
    const { clock, copyFrom, timing } = this.group.kit;
    const cancel = copyFrom(node, (isWhole) => {
      this.copying.delete(node);
      if (isWhole) return this.markCopied(node, response);
      this.pauseMs = 2 * this.pauseMs + timing.repairMs;
      this.notBeforeMs = clock.now().monoMs + this.pauseMs;
    });
    this.copying.set(node, cancel);
  }

  private markCopied(node: string, response: RoundReply): void {
    const { kit, replicas } = this.group;
    this.copied.set(node, response);
    this.isComplete ||= isQuorum(replicas, (each) => hasAcknowledged(kit, this.copied, each));
  }
}
