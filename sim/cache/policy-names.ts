/**
 * The built-in policy names, for commands that should not have to load the cache. A test keeps this list in
 * sync with the policies.
 */
export const POLICY_NAMES: readonly string[] = [
  "naive",
  "abd",
  "quorum",
  "async-primary",
  "paxos",
  "multi-paxos",
  "chain",
];
