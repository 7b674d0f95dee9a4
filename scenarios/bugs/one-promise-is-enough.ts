import { paxos } from "../../src/policies/paxos.ts";
import { plant, withAsking } from "./plant.ts";

/** A proposer asks for votes when one replica has promised, and not a majority. */
export const onePromiseIsEnough = plant(paxos, {
  policy: withAsking(paxos, ({ request }) =>
    request.type === "policy" && request.kind === "prepare" ? { needed: 1 } : {},
  ),
});
