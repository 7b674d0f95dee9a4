import { Replica } from "../../src/policies/multi-paxos/replica.ts";
import { plantInMultiPaxos } from "./plant.ts";

/** A replica forgets its term when it restarts, and follows a deposed leader again. */
export const termForgotten = plantInMultiPaxos({
  Replica: class extends Replica {
    override term = 0;
    protected override readonly initialTerm = 0;
    protected override votedInTerm = 0;
  },
});
