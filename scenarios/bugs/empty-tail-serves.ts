import { chain } from "../../src/policies/chain.ts";
import { plant, withKit } from "./plant.ts";

/** A replica that restarted without its data takes its place in the chain before it has caught up. */
export const emptyTailServes = plant(chain, {
  policy: withKit(chain, ({ catchUp }) => ({ catchUp: { ...catchUp, mayVote: () => true } })),
});
