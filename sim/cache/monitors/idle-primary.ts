import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import type { DataRequest, Message } from "../../../src/base/messages.ts";

/** Watches what the reads of a key wait for. */
export interface IdleWatch {
  readonly keep: PolicyKit["keep"];
  sent(message: Message): void;
  /** The request has no answer yet. */
  unanswered(request: DataRequest): void;
}

/** A read waits only for a write on its way to the disk, or while the node takes the key over. Otherwise it would wait in vain. */
export function watchIdle(
  { self, keep, rpc }: Pick<PolicyKit, "self" | "keep" | "rpc">,
  report: (contradiction: string) => void,
): IdleWatch {
  /** By key: how many records are on their way to the disk. */
  const writing = new Map<string, number>();
  /** By key: the last request to follow this node. */
  const leading = new Map<string, number>();

  function count(key: string, by: number): void {
    writing.set(key, (writing.get(key) ?? 0) + by);
  }

  return {
    keep(record, done) {
      const { key } = record;
      count(key, 1);
      keep(record, (end) => {
        count(key, -1);
        done(end);
      });
    },
    sent(message) {
      if (message.type === "policy" && message.kind === "lead") leading.set(message.key, message.request);
    },
    unanswered(request) {
      if (request.type !== "policy" || request.kind !== "get") return;
      const { key } = request;
      const takeover = leading.get(key);
      const isLeading = takeover !== undefined && rpc.awaits(takeover);
      if (isLeading || (writing.get(key) ?? 0) > 0) return;
      report(`${self} lets a read of "${key}" wait, and does nothing for which it could wait`);
    },
  };
}
