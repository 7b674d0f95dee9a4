/** Promises that show only at an edge: at a limit, or at one exact moment. Each check opens what it needs, and draws its inputs. */
import { createControlledClock } from "@phyxius/clock";
import { DEFAULT_EDGES, type EdgeName } from "../../workload/edge-names.ts";
import type { Pick } from "../drawn-messages.ts";
import type { EdgeChecks } from "./edge-check.ts";
import { START_MS } from "./own-time.ts";
import { oneOf } from "./timed-cluster.ts";
import { BACKGROUND_CHECKS } from "./background/index.ts";
import { CALL_CHECKS } from "./calls/index.ts";
import { DURABLE_CHECKS } from "./durable/index.ts";
import { LOAD_CHECKS } from "./loads/index.ts";
import { MEMBER_CHECKS } from "./members/index.ts";
import { NEAR_CHECKS } from "./near/index.ts";
import { PAXOS_CHECKS } from "./paxos/index.ts";
import { PRIMARY_CHECKS } from "./primary/index.ts";
import { REPLICATION_CHECKS } from "./replication/index.ts";
import { TTL_CHECKS } from "./ttl/index.ts";

export const EDGE_CHECKS: EdgeChecks = {
  ...BACKGROUND_CHECKS,
  ...CALL_CHECKS,
  ...DURABLE_CHECKS,
  ...LOAD_CHECKS,
  ...MEMBER_CHECKS,
  ...NEAR_CHECKS,
  ...PAXOS_CHECKS,
  ...PRIMARY_CHECKS,
  ...REPLICATION_CHECKS,
  ...TTL_CHECKS,
};

/** Tries one of them. Returns what is wrong, or null. */
export async function checkEdge(
  pick: Pick,
  name: EdgeName = oneOf(pick, DEFAULT_EDGES),
): Promise<string | null> {
  const problem = await EDGE_CHECKS[name](pick, createControlledClock({ initialTime: START_MS }));
  return problem === null ? null : `${problem} (edge check ${name})`;
}
