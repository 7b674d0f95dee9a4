import { chain } from "../../src/policies/chain.ts";
import { plant, withNode } from "./plant.ts";

/** The head of a chain acknowledges a write before the tail has it. */
export const headAcknowledges = plant(chain, {
  policy: withNode(chain, (node, { messages }) => ({
    answer(from, request) {
      const reply = node.answer(from, request);
      if (request.type === "policy" && request.kind === "write")
        messages.send(from, {
          kind: "commit",
          key: request.key,
          body: [null, request.incarnation, request.request],
        });
      return reply;
    },
  })),
});
