import { abd } from "../../src/policies/abd.ts";
import { plant, withAsking } from "./plant.ts";

/** Once a replica has missed a ping, a write waits for every replica, so that none falls behind. */
export const allAfterALoss = plant(abd, {
  policy: withAsking(abd, ({ request }, { key }, { placement, state }) => {
    const { nodes } = state.deref();
    const isLossy = placement.ownersOf(key).some((owner) => (nodes.get(owner)?.consecutiveErrors ?? 0) > 0);
    return isLossy && request.type === "store" ? { needed: placement.replication } : {};
  }),
});
