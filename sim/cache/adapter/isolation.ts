/**
 * Detects that a node is isolated by watching its incoming messages. Checks use this instead of the node's
 * own failure detector, which could wrongly suspect nobody.
 */
import { DEFAULT_HEALTH } from "../../../src/base/observe/node-health.ts";
import type { NetworkPort } from "../../engine/world/machines/machine-env.ts";
import type { Incarnation } from "./incarnation.ts";
import { healthMsOf } from "./silence-causes.ts";
import { hasApiOperations, hasFault, mayChangeEpoch } from "./uses.ts";
import { kindOfFault } from "../../engine/world/faults/index.ts";

export interface IsolationWatch {
  /** The network to give to the node. */
  readonly network: NetworkPort;
  /** Whether the node has received nothing for so long that it must suspect all of its peers. */
  readonly mustSuspectAll: () => boolean;
}

export function watchIsolation({ machine, plan, policy }: Incarnation, network: NetworkPort): IsolationWatch {
  const pingsOnTime =
    policy.background.includes("health") &&
    plan.cpu === undefined &&
    !hasFault(plan, "clock-drift") &&
    !plan.faults.some((fault) => ["cpu", "process", "varies"].includes(kindOfFault(fault).scope));
  if (!hasApiOperations(plan) || !pingsOnTime || mayChangeEpoch(plan))
    return { network, mustSuspectAll: () => false };
  const { suspectedAfter = DEFAULT_HEALTH.suspectedAfter } = plan.thresholds ?? {};
  // How long a node may hear nothing before it must suspect its peers. Allow two extra ping intervals: one
  // until the first unanswered ping is sent, and one for the last ping to time out.
  const limitUs = 1000 * (suspectedAfter + 2) * healthMsOf(plan);
  let silentSinceUs = Infinity;
  return {
    network: {
      ...network,
      onFrame(receive) {
        silentSinceUs = machine.trueUs();
        network.onFrame((from, frame) => {
          silentSinceUs = machine.trueUs();
          receive(from, frame);
        });
      },
    },
    mustSuspectAll: () => machine.trueUs() - silentSinceUs > limitUs,
  };
}
