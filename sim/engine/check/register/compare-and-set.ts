import { inTimeOrder } from "../certificate.ts";
import type { RegisterOperation } from "./register-operation.ts";
import type { BrokenCondition, Cluster, RegisterConflict } from "./cluster.ts";

/**
 * Supports compare-and-set in a register with unique written values. If a set of b replaced a, the cluster of
 * b must directly follow that of a. A chain of such replacements is therefore one uninterrupted block of the
 * linearization, and is merged into a single cluster.
 *
 * The order within a chain is fixed, so a chain can be wrong in three ways:
 * - `replaced-twice`: two sets replaced the same value;
 * - `replaced-in-a-circle`: sets replaced each other's values, so that none can have been first;
 * - `replaced-too-early`: an operation ended before an operation of an earlier cluster was called.
 *
 * The zone algorithm finds all other violations. An indeterminate set is part of a chain only if its value
 * was seen.
 */
export function joinChains(
  clusters: readonly Cluster[],
  byValue: ReadonlyMap<string, Cluster>,
): { readonly clusters: readonly Cluster[] } | RegisterConflict {
  const nextOf = new Map<Cluster, Cluster>();
  const roots: Cluster[] = [];
  for (const cluster of clusters) {
    const { replaces } = cluster.write;
    if (replaces === undefined) {
      roots.push(cluster);
      continue;
    }
    const before = byValue.get(replaces);
    if (before === undefined) return conflict("thin-air", [], [cluster.write]);
    const rival = nextOf.get(before);
    if (rival !== undefined) {
      return conflict("replaced-twice", [before, rival, cluster], [before.write, rival.write, cluster.write]);
    }
    nextOf.set(before, cluster);
  }

  const joined: Cluster[] = [];
  const reached = new Set<Cluster>();
  for (const root of roots) {
    const chain = [root];
    for (let next = nextOf.get(root); next !== undefined; next = nextOf.get(next)) chain.push(next);
    for (const cluster of chain) reached.add(cluster);
    const block = joinChain(chain);
    if ("condition" in block) return block;
    joined.push(block);
  }
  const lost = clusters.find((cluster) => !reached.has(cluster));
  return lost === undefined ? { clusters: joined } : circle(lost, nextOf);
}

function joinChain(chain: readonly Cluster[]): Cluster | RegisterConflict {
  const [root] = chain as [Cluster];
  if (chain.length === 1) return root;
  let first = root;
  let latest = root;
  for (const [index, cluster] of chain.entries()) {
    if (cluster.earliestEndUs < latest.latestCallUs && cluster !== latest) {
      const writes = chain.slice(0, index + 1).map(({ write }) => write);
      return conflict(
        "replaced-too-early",
        [latest, cluster],
        [...writes, latest.latestCall, cluster.earliestEnd],
      );
    }
    if (cluster.earliestEndUs < first.earliestEndUs) first = cluster;
    if (cluster.latestCallUs > latest.latestCallUs) latest = cluster;
  }
  const end = Math.max(chain.indexOf(first), chain.indexOf(latest));
  return {
    write: root.write,
    earliestEnd: first.earliestEnd,
    earliestEndUs: first.earliestEndUs,
    latestCall: latest.latestCall,
    latestCallUs: latest.latestCallUs,
    links: chain.slice(1, end + 1).map(({ write }) => write),
    last: (chain.at(-1) as Cluster).write,
  };
}

/**
 * Reports compare-and-sets that replaced each other's values in a cycle, starting from one write in that
 * cycle.
 */
function circle(start: Cluster, nextOf: ReadonlyMap<Cluster, Cluster>): RegisterConflict {
  const writes = [start.write];
  for (let at = nextOf.get(start); at !== undefined && at !== start; at = nextOf.get(at))
    writes.push(at.write);
  return conflict("replaced-in-a-circle", [], writes);
}

export function conflict(
  condition: BrokenCondition,
  clusters: readonly Cluster[],
  operations: readonly RegisterOperation[],
): RegisterConflict {
  return { condition, clusters, operations: inTimeOrder(operations) };
}
