import { multiPaxos } from "../../src/policies/multi-paxos.ts";
import { plant } from "./plant.ts";

/** Only the leader sees reads, so its followers evict the keys that are read most. */
export const hitsNotReported = plant(multiPaxos, { parts: { createHotKeys: () => () => {} } });
