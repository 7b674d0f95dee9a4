import { abd } from "./abd.ts";
import type { Policy } from "./policy.ts";
import { asyncPrimary } from "./async-primary.ts";
import { chain } from "./chain.ts";
import { naive } from "./naive.ts";
import { paxos } from "./paxos.ts";
import { quorum } from "./quorum.ts";
import { raft } from "./multi-paxos.ts";

/** The name that `naive` had first: programs, plans and reports written before use it. */
const seed: Policy = { ...naive, name: "seed" };

const present = [naive, abd, quorum, asyncPrimary, paxos, raft, chain];

/** Those to choose from. */
export const policyNames: readonly string[] = present.map(({ name }) => name);

/** Every policy that comes with the cache, the baseline first; last, what is there under a name that it had before. */
export const policies: readonly Policy[] = [...present, seed];

/** The policy of that name, if it is one of those. */
export function policyNamed(name: string): Policy | undefined {
  return policies.find((policy) => policy.name === name);
}
