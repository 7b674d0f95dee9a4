import { Replica } from "../../src/policies/multi-paxos/replica.ts";
import { plantInMultiPaxos } from "./plant.ts";

/** A replica votes for two candidates in one term. */
export const votesTwice = plantInMultiPaxos({
  Replica: class extends Replica {
    protected override hasVotedForAnother(): boolean {
      return false;
    }
  },
});
