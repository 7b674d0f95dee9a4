import { sizeOf } from "../../../src/base/hooks.ts";
import type { Operation } from "../../../src/replication/operation.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import { epochOf } from "../../../src/policies/primary/epochs.ts";
import { readAnswer, readEpoch, readFollowing } from "../../../src/policies/primary/messages.ts";
import { leadersAmong } from "../../../src/policies/primary/rights.ts";
import type { DataRequest, PolicyRequest, ReplyMessage } from "../../../src/base/messages.ts";
import type { Report } from "./watching.ts";

/** Watches whom a replica follows. */
export interface FollowerWatch {
  asked(from: string, request: DataRequest): void;
  said(from: string, request: DataRequest, reply: ReplyMessage): void;
  /** Returns the request that it answers, or null if that is not known. */
  saidLater(to: string, reply: ReplyMessage): DataRequest | null;
  /** It hands an operation of a client to the primary of its key. */
  hands(operation: Operation, to: string | undefined): void;
  /** It leads the key itself from this epoch on. */
  leads(key: string, epoch: number): void;
}

/** A node that follows a primary no longer follows an earlier one, and answers no reads in its place. */
export function watchFollowers(
  { self, hooks, membership, state }: Pick<PolicyKit, "self" | "hooks" | "membership" | "state">,
  report: Report,
): FollowerWatch {
  /** By key: the highest epoch in which it has followed somebody, and in which it has led. */
  const followed = new Map<string, number>();
  const led = new Map<string, number>();
  const keys = new Set<string>();
  const open = new Map<string, DataRequest>();
  const handed = new WeakSet<Operation>();
  const keysMax = sizeOf(hooks, "ledKeys");

  function follows(from: string, { kind, key, record }: PolicyRequest, epoch: number | null): void {
    const asked = kind === "append" ? epochOf(record?.version.counter ?? 0) : epoch;
    if (asked === null) return;
    const last = followed.get(key) ?? 0;
    // With many keys, it forgets whom it followed where nobody holds anything.
    if (asked < last && keys.size < keysMax) {
      report(`${self} follows ${from} in epoch ${asked} of "${key}", and had followed in epoch ${last}`);
    }
    followed.set(key, Math.max(last, asked));
  }

  function read(key: string): void {
    const [last, own] = [followed.get(key) ?? 0, led.get(key) ?? 0];
    if (last <= own) return;
    report(`${self} answered a read of "${key}", and follows another primary in epoch ${last}`);
  }

  /** Whoever sends a client on names a replica that seems to be there. */
  function sendsTo(leader: string, key: string): void {
    const replicas = leadersAmong(membership.quorumsOf(key));
    const isThere = state.deref().nodes.get(leader)?.isSuspected !== true;
    if (replicas.includes(leader) && (isThere || !replicas.includes(self))) return;
    const who = isThere ? "may not lead it" : "it suspects to be gone";
    report(`${self} sent a request for "${key}" on to ${leader}, which ${who}`);
  }

  function said(from: string, request: DataRequest, reply: ReplyMessage): void {
    if (request.type !== "policy" || reply.type !== "policy-reply") return;
    const { kind, key } = request;
    if (kind === "append" || kind === "lead") {
      if (readFollowing(reply)?.outcome === "follows") follows(from, request, readEpoch(request));
      return;
    }
    const answer = readAnswer(reply);
    if (answer?.outcome === "elsewhere") sendsTo(answer.leader, key);
    if (kind === "get" && answer?.outcome === "done") read(key);
  }

  return {
    hands(operation, to) {
      // From then on, those that were asked say to whom it goes.
      if (handed.has(operation)) return;
      handed.add(operation);
      const { key } = operation;
      const isGone = (node: string): boolean => state.deref().nodes.get(node)?.isSuspected === true;
      const leader = leadersAmong(membership.quorumsOf(key)).find((replica) => !isGone(replica));
      if (leader === undefined || leader === to) return;
      report(`${self} took ${to} for the primary of "${key}", and that was ${leader}`);
    },
    asked(from, request) {
      if (request.type !== "policy") return;
      keys.add(request.key);
      open.set(`${from}@${request.incarnation}#${request.request}`, request);
    },
    said,
    saidLater(to, reply) {
      const request = open.get(`${to}@${reply.requester}#${reply.request}`);
      if (request === undefined) return null;
      // What comes from a disk was agreed to before.
      if (request.type === "policy" && request.kind === "get") said(to, request, reply);
      return request;
    },
    leads: (key, epoch) => void led.set(key, epoch),
  };
}
