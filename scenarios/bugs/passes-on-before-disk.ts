import { chain } from "../../src/policies/chain.ts";
import { plant, withoutWaitingForDisk } from "./plant.ts";

/** A replica passes a write down the chain before it is on its disk. */
export const passesOnBeforeDisk = plant(chain, { policy: withoutWaitingForDisk(chain) });
