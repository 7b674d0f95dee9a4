/** The names of the shipped policies, for commands that must not wait for the cache to load. A test compares them with the policies. */
export const POLICY_NAMES: readonly string[] = [
  "naive",
  "abd",
  "quorum",
  "async-primary",
  "paxos",
  "multi-paxos",
  "chain",
];
