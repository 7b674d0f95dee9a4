/** How faults of a cluster that is compared with a model begin and end, so that every call between them must succeed. */
import { ms } from "@phyxius/clock";
import { crowded, disagreeing, unhealthy, unready, unsuspected } from "./quiescence.ts";
import { eventually, type Session } from "./session.ts";
import { TIMING } from "./world.ts";

/** Its primary confirms a write alone, and may take it along. */
export const hasPrimary = ({ world }: Session): boolean => world.policy === "async-primary";

/** A node that starts knows nothing of a step back of the clocks, and refuses the timestamps that are ahead since. */
export const mayRestart = ({ happened }: Session): boolean => !happened.has("setBack");

/** Ends a partition, and waits until all members can vote, and know who leads. */
export async function recover(session: Session): Promise<void> {
  const { world, cluster } = session;
  if (hasPrimary(session)) await eventually(session, () => disagreeing(session));
  cluster.network.heal();
  session.cutOff = null;
  await eventually(session, () => unready(session));
  if (hasPrimary(session)) await eventually(session, () => unhealthy(session) ?? disagreeing(session));
  // A journal brings back records that were forgotten since it was written anew.
  if (world.room === "tight") await eventually(session, () => crowded(session));
}

/** The same after a restart. A write that is sent to the former incarnation of a primary fails, so all must have heard of the new one. */
export async function recoverFromCrash(session: Session): Promise<void> {
  if (hasPrimary(session)) await session.clock.sleep(ms(TIMING.healthMs + 1));
  await recover(session);
}

/** Resolves when all keys can be used without the node. */
export async function cutOff(session: Session, node: string): Promise<void> {
  const { world, cluster } = session;
  cluster.network.cut(
    [node],
    world.nodes.filter((other) => other !== node),
  );
  session.cutOff = node;
  const isLeading = hasPrimary(session) && cluster.members().includes(node);
  if (isLeading) await eventually(session, () => unsuspected(session));
}
