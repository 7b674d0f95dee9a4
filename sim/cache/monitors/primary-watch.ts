/**
 * Whether the replicas of a key keep to the order of its primary under the policy `async-primary`. If one does not, the background
 * repairs what it can, and clients notice the rest only if they ask a certain replica at a certain moment.
 */
import type { Policy } from "../../../src/policies/policy.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import type { DataRequest, Message, ReplyMessage } from "../../../src/base/messages.ts";
import { isAsk, readAnswer, readAsk } from "../../../src/policies/primary/messages.ts";
import { watchFollowers } from "./follower-watch.ts";
import { overheard } from "./overheard.ts";
import { watchPace } from "./stream-pace.ts";
import { watchStream } from "./stream-watch.ts";
import { watchTakeovers } from "./takeover-watch.ts";
import { type Report, wrapped } from "./watching.ts";

/** The same policy, which reports nodes that break the order. */
export function keepingOrder(policy: Policy, plan: Pick<Plan, "faults">, report: Report): Policy {
  return wrapped(policy, (kit) => {
    const stream = watchStream(kit, report);
    const pace = watchPace(kit, plan, report);
    const takeovers = watchTakeovers(kit, report);
    kit.membership.onMove(() => takeovers.moved());
    const followers = watchFollowers(kit, report);
    const idle = watchIdle(kit, report);
    const writes = watchSingleWrites(kit.self, report);
    const rpc = overheard(kit.rpc, {
      sent(to, message) {
        stream.sent(to, message);
        pace.sent(to, message);
        takeovers.sent(to, message);
        idle.sent(message);
      },
      answered(from, reply) {
        stream.answered(from, reply);
        takeovers.answered(from, reply);
      },
      handled: () => stream.handled(),
      forgotten(request) {
        stream.forgotten(request);
        pace.forgotten(request);
      },
    });
    const node = policy.create({
      ...kit,
      rpc,
      keep: idle.keep,
      gather(operation, options) {
        followers.hands(operation, options.targets?.[0]);
        return kit.gather(operation, options);
      },
      hooks: {
        ...kit.hooks,
        sometimes(probe) {
          takeovers.reached(probe);
          kit.hooks.sometimes(probe);
        },
      },
      emit(event) {
        if (event.type === "cache.failover.completed") {
          takeovers.completed(event.key, event.epoch);
          followers.leads(event.key, event.epoch);
        }
        kit.emit(event);
      },
      reply(to, reply) {
        const request = followers.saidLater(to, reply);
        if (request !== null) {
          stream.said(request, reply);
          writes.said(to, request, reply);
        }
        kit.reply(to, reply);
      },
    });
    return {
      ...node,
      answer(from, request) {
        followers.asked(from, request);
        const reply = node.answer(from, request);
        if (reply === null) idle.unanswered(request);
        else {
          followers.said(from, request, reply);
          stream.said(request, reply);
          writes.said(from, request, reply);
        }
        return reply;
      },
    };
  });
}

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
  report: Report,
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

/** Watches what a primary says of the writes that it is asked for. */
export interface SingleWriteWatch {
  said(from: string, request: DataRequest, reply: ReplyMessage): void;
}

/** However often it is asked for a write, it carries it out once, and always says the same of it. No two writes have one version. */
export function watchSingleWrites(self: string, report: Report): SingleWriteWatch {
  /** By write: what was said of it. */
  const answers = new Map<string, string>();
  /** By key and version. */
  const writes = new Map<string, string>();

  return {
    said(from, request, reply) {
      if (request.type !== "policy" || reply.type !== "policy-reply" || !isAsk(request.kind)) return;
      const { kind, key, incarnation } = request;
      const asked = readAsk(request);
      const answer = readAnswer(reply);
      if (kind === "get" || asked === null || answer === null) return;
      // It has not decided about the write.
      if (answer.outcome === "elsewhere" || answer.outcome === "unknown") return;
      const write = `the ${kind} ${asked.number} of "${key}" by ${from} in life ${incarnation}`;
      const said = "version" in answer ? `${answer.outcome} ${answer.version}` : answer.outcome;
      const before = answers.get(write) ?? said;
      answers.set(write, said);
      if (before !== said) report(`${self} said "${said}" of ${write}, and had said "${before}"`);
      if (answer.outcome !== "done") return;
      const version = `${answer.version} ${key}`;
      const other = writes.get(version) ?? write;
      writes.set(version, write);
      if (other !== write) report(`${self} said "${said}" of ${write}, and that was ${other}`);
    },
  };
}
