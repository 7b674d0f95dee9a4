import { Replica } from "../../src/policies/multi-paxos/replica.ts";
import { plantInMultiPaxos } from "./plant.ts";

/** A follower acknowledges an append although it has entered a later term while it waited for its disk. */
export const noRecheckAfterDisk = plantInMultiPaxos({
  Replica: class extends Replica {
    protected override mayStillAcknowledge(): boolean {
      return true;
    }
  },
});
