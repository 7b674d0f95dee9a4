import { abd } from "./abd.ts";
import type { Policy } from "./policy.ts";
import { asyncPrimary } from "./async-primary.ts";
import { chain } from "./chain.ts";
import { multiPaxos } from "./multi-paxos.ts";
import { naive } from "./naive.ts";
import { paxos } from "./paxos.ts";
import { quorum } from "./quorum.ts";

const present = [naive, abd, quorum, asyncPrimary, paxos, multiPaxos, chain];

/** Renamed policies. Programs, settings, plans and earlier releases still use the original names. */
const RENAMED = [
  { policy: naive, firstName: "seed" },
  { policy: multiPaxos, firstName: "raft" },
];

export const policyNames: readonly string[] = present.map(({ name }) => name);

/** All built-in policies, starting with the baseline, followed by aliases under their former names. */
export const policies: readonly Policy[] = [
  ...present,
  ...RENAMED.map(({ policy, firstName }) => ({ ...policy, name: firstName })),
];

/** Looks up a built-in policy by its current or former name. */
export function policyNamed(name: string): Policy | undefined {
  return policies.find((policy) => policy.name === name);
}

/**
 * Maps a former policy name to the current one, such as `raft` to `multi-paxos`. Other names are unchanged.
 */
export function presentNameOf(name: string): string {
  return RENAMED.find(({ firstName }) => firstName === name)?.policy.name ?? name;
}

/**
 * Rewrites a policy spec with the name that all releases know: `multi-paxos(reads=lease)` becomes
 * `raft(reads=lease)`.
 */
export function withFirstName(text: string): string {
  return text.replace(/^[\w-]+/, (name) => {
    return RENAMED.find(({ policy }) => policy.name === name.toLowerCase())?.firstName ?? name;
  });
}
