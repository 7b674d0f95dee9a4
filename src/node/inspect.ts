/** The parts of a node that the simulator may inspect at any time, without side effects. */
import type { Insight } from "../base/witness.ts";
import type { NearCopies } from "../replication/near/near-copies.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";

export function inspect(kit: PolicyKit, near: NearCopies | null, isRetired: () => boolean): Insight {
  const { membership, store, catchUp, rpc } = kit;
  return {
    voteOn(key) {
      if (isRetired() || !catchUp.mayVote(key)) return null;
      const { epoch } = membership;
      const record = store.observed().get(key) ?? null;
      const [forgotten, forgottenEver] = [store.forgotten(), store.forgottenEver()];
      return { epoch, owners: membership.quorumsOf(key), record, forgotten, forgottenEver };
    },
    heldOf: (key) => store.observed().get(key),
    held: () => store.observed(),
    standing: () => ({
      incarnation: rpc.incarnation,
      epoch: membership.epoch,
      isChanging: membership.configuration.previous !== null,
    }),
    members: () => membership,
    nearCopyOf: (key) => near?.peek(key),
  };
}
