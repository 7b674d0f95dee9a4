/**
 * Whether the replicas of a key keep to the order of its primary under the policy `async-primary`. If one does not, the background
 * repairs what it can, and clients notice the rest only if they ask a certain replica at a certain moment.
 */
import type { Policy } from "../../../src/policies/policy.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { watchFollowers } from "./follower-watch.ts";
import { watchIdle } from "./idle-primary.ts";
import { overheard } from "./overheard.ts";
import { watchSingleWrites } from "./single-writes.ts";
import { watchPace } from "./stream-pace.ts";
import { watchStream } from "./stream-watch.ts";
import { watchTakeovers } from "./takeover-watch.ts";

/** The same policy, which reports nodes that break the order. */
export function keepingOrder(
  policy: Policy,
  plan: Pick<Plan, "faults">,
  report: (contradiction: string) => void,
): Policy {
  return {
    ...policy,
    create(kit) {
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
    },
  };
}
