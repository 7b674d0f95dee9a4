import { abd } from "./abd.ts";
import type { Policy } from "./policy.ts";
import { asyncPrimary } from "./async-primary.ts";
import { chain } from "./chain.ts";
import { multiPaxos } from "./multi-paxos.ts";
import { naive } from "./naive.ts";
import { paxos } from "./paxos.ts";
import { quorum } from "./quorum.ts";

const present = [naive, abd, quorum, asyncPrimary, paxos, multiPaxos, chain];

/** Policies that had another name first. Programs, settings, plans and earlier releases still use it. */
const RENAMED = [
  { policy: naive, firstName: "seed" },
  { policy: multiPaxos, firstName: "raft" },
];

/** Those to choose from. */
export const policyNames: readonly string[] = present.map(({ name }) => name);

/** Every policy that comes with the cache, the baseline first; last, what is there under a name that it had before. */
export const policies: readonly Policy[] = [
  ...present,
  ...RENAMED.map(({ policy, firstName }) => ({ ...policy, name: firstName })),
];

/** The policy of that name, if it is one of those. */
export function policyNamed(name: string): Policy | undefined {
  return policies.find((policy) => policy.name === name);
}

/** `multi-paxos` for `raft`. Any other name stays. */
export function presentNameOf(name: string): string {
  return RENAMED.find(({ firstName }) => firstName === name)?.policy.name ?? name;
}

/** A policy and its parameters as every release knows them: `raft(reads=lease)` for `multi-paxos(reads=lease)`. */
export function withFirstName(text: string): string {
  return text.replace(/^[\w-]+/, (name) => {
    return RENAMED.find(({ policy }) => policy.name === name.toLowerCase())?.firstName ?? name;
  });
}
