/**
 * Leader completeness. A new leader copies what a quorum of its followers holds, which includes every committed entry of earlier terms.
 * It serves meanwhile, and asks a quorum for each key that it needs.
 */
import { type RoundReply, type GroupKit, hasAnswered, isQuorum } from "./round.ts";

export class Recovery {
  isComplete = false;
  private readonly group: GroupKit;
  private readonly copied = new Map<string, RoundReply>();
  /** By peer: what cancels the copy from it. */
  private readonly copying = new Map<string, () => void>();
  private pauseMs = 0;
  private notBeforeMs = -Infinity;

  constructor(group: GroupKit) {
    this.group = group;
  }

  /** @param followers a quorum that has accepted this term, and so acknowledges no earlier one any more */
  advance(followers: ReadonlyMap<string, RoundReply>): void {
    const { kit, replicas } = this.group;
    // While members change, the handover copies records, and the group ends when that is done.
    if (this.isComplete || this.copying.size > 0 || replicas.groups.length > 1) return;
    if (kit.clock.now().monoMs < this.notBeforeMs) return;
    for (const [node, answer] of followers) {
      if (node === kit.self || answer.body["isEmpty"] === true) this.note(node, answer);
      else if (!hasAnswered(kit, this.copied, node)) this.copy(node, answer);
    }
  }

  /** A later term begins copies of its own. */
  close(): void {
    for (const cancel of this.copying.values()) cancel();
  }

  private copy(node: string, answer: RoundReply): void {
    const { clock, copyFrom, timing } = this.group.kit;
    const cancel = copyFrom(node, (isWhole) => {
      this.copying.delete(node);
      if (isWhole) return this.note(node, answer);
      this.pauseMs = 2 * this.pauseMs + timing.repairMs;
      this.notBeforeMs = clock.now().monoMs + this.pauseMs;
    });
    this.copying.set(node, cancel);
  }

  private note(node: string, answer: RoundReply): void {
    const { kit, replicas } = this.group;
    this.copied.set(node, answer);
    this.isComplete ||= isQuorum(replicas, (each) => hasAnswered(kit, this.copied, each));
  }
}
