import { formatVersion } from "../../../src/base/version.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import { readAnswer, readFollowing } from "../../../src/policies/primary/messages.ts";
import type { DataRequest, Message, ReplyMessage } from "../../../src/base/messages.ts";
import { watchFence } from "./fence-watch.ts";
import type { Report } from "./watching.ts";

/** A write on its way to the other replicas. */
interface Write {
  readonly key: string;
  readonly version: string;
  readonly sentTo: Set<string>;
  readonly confirmedBy: Set<string>;
}

/** Watches how a primary sends its writes to the other replicas of their keys. */
export interface StreamWatch {
  sent(to: string, message: Message): void;
  answered(from: string, reply: ReplyMessage): void;
  handled(): void;
  forgotten(request: number): void;
  /** What the primary says to whoever asked it for something. */
  said(request: DataRequest, reply: ReplyMessage): void;
}

/** All other replicas are sent what is acknowledged, until they have confirmed it. */
export function watchStream(
  kit: Pick<PolicyKit, "self" | "membership" | "fence">,
  report: Report,
): StreamWatch {
  const { self, membership } = kit;
  const fence = watchFence(kit);
  const writes = new Map<number, Write>();
  /** By key and version. */
  const sent = new Map<string, Write>();
  const acknowledged = new Set<string>();
  /** The write that a replica has just confirmed. */
  let confirmed: number | null = null;

  return {
    sent(to, message) {
      if (message.type !== "policy" || message.kind !== "append" || message.record === null) return;
      const { request, record } = message;
      const { key } = record;
      const version = formatVersion(record.version);
      const before = writes.get(request);
      const write = before ?? { key, version, sentTo: new Set(), confirmedBy: new Set() };
      write.sentTo.add(to);
      writes.set(request, write);
      sent.set(`${version} ${key}`, write);
    },
    answered(from, reply) {
      fence.responded(from);
      const write = writes.get(reply.request);
      const following = reply.type === "policy-reply" ? readFollowing(reply) : null;
      if (write === undefined || following === null || following.outcome === "refuses") return;
      write.confirmedBy.add(from);
      confirmed = reply.request;
    },
    handled: () => void (confirmed = null),
    forgotten(request) {
      const write = writes.get(request);
      writes.delete(request);
      if (write === undefined || request !== confirmed) return;
      const missing = [...write.sentTo].filter((replica) => !write.confirmedBy.has(replica));
      if (missing.length === 0) return;
      report(
        `${self} no longer sends ${write.version} of "${write.key}", which ${missing.join(", ")} did not confirm`,
      );
    },
    said(request, reply) {
      if (request.type !== "policy" || reply.type !== "policy-reply" || request.kind === "get") return;
      const answer = readAnswer(reply);
      if (answer?.outcome !== "done" || answer.version === null) return;
      const { key } = request;
      const write = `${answer.version} ${key}`;
      // A repeated request is answered again, perhaps when there are other replicas.
      if (acknowledged.has(write)) return;
      acknowledged.add(write);
      const replicas = membership
        .ownersOf(key)
        .filter((replica) => replica !== self && !fence.excuses(replica));
      const left = replicas.filter((replica) => sent.get(write)?.sentTo.has(replica) !== true);
      if (left.length === 0) return;
      report(`${self} acknowledged ${answer.version} of "${key}", and did not send it to ${left.join(", ")}`);
    },
  };
}
