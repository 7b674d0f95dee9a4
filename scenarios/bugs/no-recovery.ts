import { Log } from "../../src/policies/multi-paxos/log.ts";
import { plantInMultiPaxos } from "./plant.ts";

/** A new leader serves from its own store, without recovering the records of a quorum. */
export const noRecovery = plantInMultiPaxos({
  Log: class extends Log {
    constructor(...args: ConstructorParameters<typeof Log>) {
      super(...args);
      this.recovery.isComplete = true;
    }
  },
});
