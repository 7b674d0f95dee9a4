import {
  type Configuration,
  firstConfiguration,
  type Member,
  type Owners,
  nodesOf,
} from "../../base/configuration.ts";
import { InvalidArgumentError } from "../../base/errors.ts";
import { hashText, mix32 } from "../../base/hash.ts";
import { describe, requireOptions } from "../../base/names.ts";
import { SIZES } from "../../base/sizes.ts";

/**
 * Assigns keys to nodes by rendezvous hashing (Thaler and Ravishankar, 1998). Every node gets a score for the
 * key, and the N highest are its replicas, best first. All nodes compute the same list without communication,
 * regardless of health. A node that joins n others takes over about 1/(n+1) of the keys, and no other key
 * moves.
 *
 * With zones, the best node of each zone comes first, then the best of the rest, so the replicas span as many
 * zones as possible. A membership change then moves only slightly more keys, though some move between nodes
 * that stay.
 */
export interface Placement {
  /** How many replicas each key has: the replication, or all nodes when there are fewer. */
  readonly replication: number;
  /**
   * The key's replicas in order of preference. O(nodes) the first time, then served from a bounded cache for
   * this configuration.
   */
  ownersOf(key: string): readonly string[];
  /** The key's replicas, and the groups among them that each need a quorum. */
  quorumsOf(key: string): Owners;
}

export interface PlacementOptions {
  readonly nodes: readonly string[];
  /** The number of replicas per key. Default: 3. */
  readonly replication?: number | undefined;
  /** The zone of each node that has one. */
  readonly zones?: ReadonlyMap<string, string> | undefined;
}

export const DEFAULT_REPLICATION = 3;

/** Returns the smallest subset size at which any two subsets of `count` nodes overlap. */
export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

/**
 * Creates the placement of a cluster with fixed members. Throws `InvalidArgumentError` if there are no nodes.
 */
export function createPlacement(options: PlacementOptions): Placement {
  requireOptions("", options, ["nodes", "replication", "zones"]);
  const { nodes, replication = DEFAULT_REPLICATION, zones } = options ?? {};
  if (!Array.isArray(nodes)) {
    const problem = `option nodes: expected the names of all nodes, got ${describe(nodes)}`;
    throw new InvalidArgumentError("invalid-options", problem);
  }
  const members = [...new Set(nodes)].map((id) => ({ id, zone: zones?.get(id) ?? null }));
  return createConfiguredPlacement(firstConfiguration(members), Math.min(replication, members.length));
}

/**
 * Creates the placement of one configuration.
 * @param keysMax the cache of `ownersOf` is cleared at this size, since recomputing is cheaper than
 * remembering every key
 */
export function createConfiguredPlacement(
  { members, previous }: Configuration,
  replication: number,
  keysMax: number = SIZES.ownersKnown,
): Placement {
  const rank = createRanking(members, replication);
  const rankBefore = previous === null ? null : createRanking(previous, replication);
  const places: number[] = [];
  while (places.length < replication) places.push(places.length);
  const usualGroups = [places];
  const memo = new Map<string, Owners>();

  function compute(key: string): Owners {
    const replicas = rank(key);
    if (rankBefore === null) return { nodes: replicas, groups: usualGroups };
    const before = rankBefore(key);
    const nodes = [...before, ...replicas.filter((node) => !before.includes(node))];
    const placesOf = (group: readonly string[]): number[] => group.map((node) => nodes.indexOf(node));
    return { nodes, groups: [placesOf(before), placesOf(replicas)] };
  }

  function quorumsOf(key: string): Owners {
    const known = memo.get(key);
    if (known !== undefined) return known;
    if (memo.size >= keysMax) memo.clear();
    const replicas = compute(key);
    memo.set(key, replicas);
    return replicas;
  }

  return { replication, quorumsOf, ownersOf: (key) => quorumsOf(key).nodes };
}

/**
 * Returns a lookup of a key's replicas, sorted by name, for scans of all keys. It caches no keys and rarely
 * allocates, because keys with the same replicas share one array.
 */
export function createReplicaSets(
  configuration: Configuration,
  replication: number,
): (key: string) => readonly string[] {
  const { members, previous } = configuration;
  const names = nodesOf(configuration).toSorted();
  const groups = previous === null ? [members] : [members, previous];
  if (groups.every(({ length }) => length <= replication)) return () => names;
  if (names.length > MASK_BITS) {
    const rankings = groups.map((group) => createRanking(group, replication));
    return (key) => [...new Set(rankings.flatMap((rank) => rank(key)))].sort();
  }
  const hashes = names.map(hashText);
  const scores = new Uint32Array(names.length);
  const masks = groups.map((group) => zoneMasksOf(group, names));
  const sets = new Map<number, readonly string[]>();
  return (key) => {
    score(scores, hashes, key);
    let replicas = 0;
    for (const zones of masks) replicas |= bestAcross(scores, zones, replication);
    let set = sets.get(replicas);
    if (set === undefined)
      sets.set(replicas, (set = names.filter((_, index) => ((replicas >> index) & 1) === 1)));
    return set;
  };
}

/** Up to this many nodes, replica sets are represented as bit masks and cached. */
const MASK_BITS = 16;

/**
 * Returns a bit mask of each zone's members, with one bit per name. Without zones, there is one mask for all
 * members.
 */
function zoneMasksOf(members: readonly Member[], names: readonly string[]): number[] {
  const zones = zonesOf(members);
  const masks: number[] = [];
  for (const [index, { id }] of members.entries()) {
    const zone = zones?.[index] ?? 0;
    masks[zone] = (masks[zone] ?? 0) | (1 << names.indexOf(id));
  }
  return masks;
}

/** Makes the same choice as `bestWithZones`, and returns it as a bit mask. */
function bestAcross(scores: Uint32Array, zones: readonly number[], count: number): number {
  let all = 0;
  let firsts = 0;
  for (const zone of zones) {
    all |= zone;
    firsts |= bestAmong(scores, zone, 1);
  }
  if (zones.length >= count) return bestAmong(scores, firsts, count);
  return firsts | bestAmong(scores, all ^ firsts, count - zones.length);
}

/**
 * Picks the `count` best candidates. Input and result are bit masks. On a tie the lowest index wins, as in
 * `Top`.
 */
function bestAmong(scores: Uint32Array, candidates: number, count: number): number {
  let left = candidates;
  for (let place = 0; place < count && left !== 0; place++) {
    let best = -1;
    for (let index = 0; index < scores.length; index++) {
      if (((left >> index) & 1) === 1 && (best < 0 || (scores[index] as number) > (scores[best] as number)))
        best = index;
    }
    left ^= 1 << best;
  }
  return candidates ^ left;
}

function score(scores: Uint32Array, nodeHashes: readonly number[], key: string): void {
  const keyHash = hashText(key);
  for (let index = 0; index < nodeHashes.length; index++) {
    const nodeHash = nodeHashes[index] as number;
    scores[index] = mix32(mix32(nodeHash ^ keyHash) + nodeHash);
  }
}

/** Returns a function that finds a key's replicas in one pass over the members' scores, in O(members). */
function createRanking(members: readonly Member[], replication: number): (key: string) => readonly string[] {
  // Sort the members, so that the order in which a node lists its peers cannot affect ties.
  const isSorted = members.every(({ id }, place) => place === 0 || (members[place - 1] as Member).id < id);
  const nodes = isSorted ? members : members.toSorted((a, b) => (a.id < b.id ? -1 : 1));
  const nodeHashes = nodes.map(({ id }) => hashText(id));
  const zones = zonesOf(nodes);
  const scores = new Uint32Array(nodes.length);

  return (key) => {
    score(scores, nodeHashes, key);
    const best = zones === null ? new Top(scores, replication) : bestWithZones(scores, zones, replication);
    if (zones === null) for (let index = 0; index < scores.length; index++) best.add(index);
    const replicas: string[] = [];
    for (const index of best.indexes) replicas.push((nodes[index] as Member).id);
    return replicas;
  };
}

/**
 * Returns each node's zone number, from 0, or null if no node has a zone. A node without a zone gets its own
 * number.
 */
function zonesOf(nodes: readonly Member[]): readonly number[] | null {
  if (nodes.every(({ zone }) => zone === null)) return null;
  const numbers = new Map<string, number>();
  let count = 0;
  return nodes.map(({ zone }) => {
    const number = (zone === null ? undefined : numbers.get(zone)) ?? count++;
    if (zone !== null) numbers.set(zone, number);
    return number;
  });
}

/** Picks the best node of each zone first, then the best of the remaining nodes. */
function bestWithZones(scores: Uint32Array, zones: readonly number[], count: number): Top {
  const firsts: number[] = [];
  for (let index = 0; index < zones.length; index++) {
    const zone = zones[index] as number;
    const first = firsts[zone];
    if (first === undefined || (scores[index] as number) > (scores[first] as number)) firsts[zone] = index;
  }
  const best = new Top(scores, count);
  for (const first of firsts) best.add(first);
  const left = count - best.indexes.length;
  if (left === 0) return best;
  const rest = new Top(scores, left);
  for (let index = 0; index < zones.length; index++)
    if (firsts[zones[index] as number] !== index) rest.add(index);
  best.indexes.push(...rest.indexes);
  return best;
}

/**
 * Keeps the indexes with the highest scores among those added, best first. On a tie the lowest index wins.
 */
class Top {
  readonly indexes: number[] = [];
  private readonly scores: Uint32Array;
  private readonly countMax: number;

  constructor(scores: Uint32Array, countMax: number) {
    this.scores = scores;
    this.countMax = countMax;
  }

  add(index: number): void {
    const { indexes, countMax } = this;
    let place = indexes.length;
    for (; place > 0 && this.isBetter(index, indexes[place - 1] as number); place--) {
      if (place < countMax) indexes[place] = indexes[place - 1] as number;
    }
    if (place < countMax) indexes[place] = index;
  }

  private isBetter(a: number, b: number): boolean {
    const difference = (this.scores[a] as number) - (this.scores[b] as number);
    return difference > 0 || (difference === 0 && a < b);
  }
}
