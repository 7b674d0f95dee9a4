import { Replica } from "../../src/policies/multi-paxos/replica.ts";
import { plantInMultiPaxos } from "./plant.ts";

/** A replica votes without writing the term to its disk. */
export const voteNotDurable = plantInMultiPaxos({
  Replica: class extends Replica {
    protected override persistVote(_term: number, done: () => void): void {
      done();
    }
  },
});
