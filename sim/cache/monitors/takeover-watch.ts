import { compareMaybeVersions, formatVersion } from "../../../src/base/version.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import { readEpoch, readFollowing } from "../../../src/policies/primary/messages.ts";
import type { Message, PolicyReply, ReplyMessage } from "../../../src/base/messages.ts";
import type { Report } from "./watching.ts";

/** A silent replica is asked so often, unless it is suspected to be gone. The first wait may be short. */
const WAITS = 4;

interface Takeover {
  readonly request: number;
  readonly sinceMs: number;
  readonly asked: Set<string>;
  readonly answers: Map<string, PolicyReply>;
}

/** Watches how a replica takes keys over. */
export interface TakeoverWatch {
  sent(to: string, message: Message): void;
  answered(from: string, reply: ReplyMessage): void;
  reached(probe: string): void;
  /** Members have changed, which ends every attempt. */
  moved(): void;
  /** It leads the key from now on. */
  completed(key: string, epoch: number): void;
}

/**
 * Whoever takes a key over has asked all other replicas, waits for those that seem to be there, and begins with the newest record that
 * it hears of. It says that the key was handed over if all have answered: then nothing that was acknowledged may be lost.
 */
export function watchTakeovers(
  { self, state, clock, timing }: Pick<PolicyKit, "self" | "state" | "clock" | "timing">,
  report: Report,
): TakeoverWatch {
  /** By key and epoch. */
  const takeovers = new Map<string, Takeover>();
  const byRequest = new Map<number, Takeover>();
  let isHandedOver = false;

  function problemOf(key: string, { asked, answers, sinceMs }: Takeover): string | null {
    const { nodes, records } = state.deref();
    const held = records.get(key)?.version ?? null;
    for (const [replica, reply] of answers) {
      const { record } = reply;
      if (readFollowing(reply)?.outcome === "refuses") return `though ${replica} had refused`;
      if (record !== null && compareMaybeVersions(record.version, held) > 0) {
        return `without ${formatVersion(record.version)}, which ${replica} had told of`;
      }
    }
    const silent = [...asked].filter((replica) => !answers.has(replica));
    if (isHandedOver !== (silent.length === 0)) {
      const who = silent.length === 0 ? "nobody" : silent.join(", ");
      return `${isHandedOver ? "as if all had agreed" : "as if not all had agreed"}, and ${who} had not answered`;
    }
    const isLate = clock.now().monoMs - sinceMs >= WAITS * timing.retryMs;
    const ignored = silent.find((replica) => nodes.get(replica)?.isSuspected !== true);
    return isLate || ignored === undefined ? null : `without waiting for ${ignored}`;
  }

  return {
    sent(to, message) {
      if (message.type !== "policy" || message.kind !== "lead") return;
      const { request, key } = message;
      const sinceMs = clock.now().monoMs;
      const takeover = byRequest.get(request) ?? { request, sinceMs, asked: new Set(), answers: new Map() };
      takeover.asked.add(to);
      byRequest.set(request, takeover);
      takeovers.set(`${readEpoch(message)} ${key}`, takeover);
    },
    answered(from, reply) {
      if (reply.type !== "policy-reply" || readFollowing(reply) === null) return;
      const answers = byRequest.get(reply.request)?.answers;
      // Whoever is asked twice may answer twice, and the first answer counts.
      if (answers?.has(from) === false) answers.set(from, reply);
    },
    reached(probe) {
      if (probe === "handed-over" || probe === "failed-over") isHandedOver = probe === "handed-over";
    },
    moved: () => takeovers.clear(),
    completed(key, epoch) {
      const takeover = takeovers.get(`${epoch} ${key}`);
      // The only replica asks nobody.
      const problem = takeover === undefined ? null : problemOf(key, takeover);
      if (problem !== null) report(`${self} took "${key}" over in epoch ${epoch}, ${problem}`);
    },
  };
}
