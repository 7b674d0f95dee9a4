import { asyncPrimary } from "../../src/policies/async-primary.ts";
import { readAsk } from "../../src/policies/primary/messages.ts";
import { plant, withNode } from "./plant.ts";

/** A primary does not recognize a duplicate of a set, and executes it again. */
export const primaryRepeatsWrites = plant(asyncPrimary, {
  policy: withNode(asyncPrimary, (node) => {
    let count = 0;
    return {
      answer(from, request) {
        if (request.type !== "policy" || request.kind !== "set") return node.answer(from, request);
        const asked = readAsk(request);
        // A number that no other request has makes the duplicate look new.
        return node.answer(from, {
          ...request,
          body: asked && { ...asked, number: Number.MAX_SAFE_INTEGER - count++ },
        });
      },
    };
  }),
});
