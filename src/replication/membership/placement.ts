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
 * Which nodes own a key: rendezvous hashing (Thaler and Ravishankar, 1998). Every node gets a score for the
 * key; the replicas are the N highest, best first. All nodes compute the same list without talking, it depends on
 * no one's view of who is healthy, and a node that joins n others takes over about 1/(n+1) of the keys while
 * no other key moves.
 *
 * Where nodes have zones, the replicas are the best of each zone, and after that the best of the rest: they lie in as
 * many zones as there are, and if nobody says where nodes are they are the N highest. A node that comes or goes
 * then moves hardly more keys than without zones, though some of them between others.
 */
export interface Placement {
  /** How many replicas each key has: the replication, or all nodes when there are fewer. */
  readonly replication: number;
  /** The key's replicas in order of preference. O(nodes) the first time, then from a bounded memo, which ends with the configuration. */
  ownersOf(key: string): readonly string[];
  /** The same nodes, and how they count. */
  quorumsOf(key: string): Owners;
}

export interface PlacementOptions {
  readonly nodes: readonly string[];
  /** 3 by default. */
  readonly replication?: number | undefined;
  /** The zone of each node that has one. */
  readonly zones?: ReadonlyMap<string, string> | undefined;
}

/** Replicas of each key, where nothing is said. */
export const DEFAULT_REPLICATION = 3;

/** Any two sets of so many of them share one. */
export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

/** The placement of a cluster whose members stay. Throws `InvalidArgumentError` without nodes. */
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
 * The placement of one configuration.
 *
 * @param keysMax the memo of `ownersOf` starts anew at this many keys: recomputing costs less than remembering them all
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
 * The replicas of a key, sorted by name, for work on all keys. It remembers no keys, and mostly allocates nothing: keys with the same
 * replicas share one array.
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

/** So many nodes have few enough subsets to remember. */
const MASK_BITS = 16;

/** The members of each zone, with a bit for each of the names. Without zones, all are in one. */
function zoneMasksOf(members: readonly Member[], names: readonly string[]): number[] {
  const zones = zonesOf(members);
  const masks: number[] = [];
  for (const [index, { id }] of members.entries()) {
    const zone = zones?.[index] ?? 0;
    masks[zone] = (masks[zone] ?? 0) | (1 << names.indexOf(id));
  }
  return masks;
}

/** What `bestWithZones` chooses, as a mask. */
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

/** Candidates and result have a bit for each index. Of equal scores the lowest index wins, as in `Top`. */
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

/** Finds a key's replicas among the members in one pass over their scores, and no sorting of all. O(members). */
function createRanking(members: readonly Member[], replication: number): (key: string) => readonly string[] {
  // Sorted, so that the order in which a node lists its peers makes no difference, not even in a tie.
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

/** A number for the zone of each node, from 0; null if no node says where it is. A node that does not is one by itself. */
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

/** First the best of each zone, then the best of the rest. */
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

/** The indexes with the highest scores among those that were added, the best first; of equal ones the lowest. */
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
