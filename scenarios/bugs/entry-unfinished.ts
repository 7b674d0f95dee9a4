import { Leader } from "../../src/policies/multi-paxos/leader.ts";
import { plantInMultiPaxos } from "./plant.ts";

/** A new leader does not finish the last transaction of its predecessor. */
export const entryUnfinished = plantInMultiPaxos({
  Leader: class extends Leader {
    override repeatEntry(): void {}
  },
});
