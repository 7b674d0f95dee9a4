import { abd } from "../../src/policies/abd.ts";
import { looksHealthy } from "./health-view.ts";
import { plant, withAsking } from "./plant.ts";

/** Whoever looks unhealthy from here is replaced, as a replica, by the next node that does not. */
export const ownersByHealth = plant(abd, {
  policy: withAsking(abd, (_options, { key }, kit) => {
    const { self, peers, placement } = kit;
    const replicas = placement.ownersOf(key);
    const others = [self, ...peers].filter((node) => !replicas.includes(node)).sort();
    const healthy = [...replicas, ...others].filter((node) => looksHealthy(kit, node));
    const targets = healthy.length < replicas.length ? replicas : healthy.slice(0, replicas.length);
    // What was granted, was granted by place.
    return { targets, granted: undefined };
  }),
});
