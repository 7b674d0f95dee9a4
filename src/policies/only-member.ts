import type { PolicyKit } from "../replication/policy-kit.ts";

/**
 * Returns a test of whether this node can read and write a key synchronously: it is the cluster's only
 * member, it may vote, and it has no write-ahead log to wait for.
 */
export function watchOnlyMember(kit: PolicyKit): (key: string) => boolean {
  const { self, catchUp, isDurable, membership, onStop } = kit;

  function isOnlyMember(): boolean {
    const { members, previous } = membership.configuration;
    return !isDurable && previous === null && members.length === 1 && members[0]?.id === self;
  }

  let isAlone = isOnlyMember();
  membership.onMove(() => {
    isAlone = isOnlyMember();
  });
  onStop(() => {
    isAlone = false;
  });
  return (key) => isAlone && catchUp.mayVote(key);
}
