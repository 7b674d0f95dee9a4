import { Log } from "../../src/policies/multi-paxos/log.ts";
import { plantInMultiPaxos } from "./plant.ts";

/** A leader serves reads without confirming that it still leads. */
export const noReadindex = plantInMultiPaxos({
  Log: class extends Log {
    override confirmLeadership(done: () => void): void {
      done();
    }
  },
});
