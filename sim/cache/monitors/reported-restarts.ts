import type { ReplyMessage } from "../../../src/base/messages.ts";
import type { Policy } from "../../../src/policies/policy.ts";
import { type Report, wrapped } from "./watching.ts";

/**
 * Wraps a policy to report responses that omit a restart that the node knows of. The requester could
 * otherwise count the vote of an incarnation that has lost its state.
 */
export function namingIncarnations(policy: Policy, report: Report): Policy {
  return wrapped(policy, (kit) => {
    const { self, incarnations } = kit;
    function judge(to: string, reply: ReplyMessage | null): void {
      if (reply === null || !("known" in reply)) return;
      const missing = incarnations.restarted.find(
        ({ node, incarnation }) =>
          !reply.known.some((known) => known.node === node && known.incarnation >= incarnation),
      );
      if (missing === undefined) return;
      report(
        `${self} did not tell ${to} that ${missing.node} had restarted, as it answered with a "${reply.type}"`,
      );
    }
    const node = policy.create({
      ...kit,
      reply(to, reply) {
        judge(to, reply);
        kit.reply(to, reply);
      },
    });
    return {
      ...node,
      answer(from, request) {
        const reply = node.answer(from, request);
        judge(from, reply);
        return reply;
      },
    };
  });
}
