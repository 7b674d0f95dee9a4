import { at } from "./columns.ts";
import type { Evidence } from "./evidence.ts";
import type { UnseenAppends } from "./list-dependencies.ts";
import type { RegisterReads } from "./register-reads.ts";
import { WRITE } from "./transaction-log.ts";

export interface Version {
  readonly writer: number;
  readonly readers: readonly number[];
}

/** Two writes of one key whose order the history does not show directly. */
export interface WritePair {
  readonly key: number;
  readonly one: Version;
  readonly other: Version;
  /** The order that the transactions' times suggest, which the search tries first. */
  readonly isOneLikelyFirst: boolean;
}

/**
 * Lists the pairs of appends that no read returned. Only pairs within one strongly connected component
 * matter, because others can follow the order of the rest of the graph.
 *
 * @param components the component of each transaction, or -1
 * @param component the only component to consider; all by default
 * @returns null if there are more than `pairsMax` pairs
 */
export function pairAppends(
  unseen: UnseenAppends,
  components: Int32Array,
  pairsMax: number,
  component?: number,
): WritePair[] | null {
  const pairs: WritePair[] = [];
  for (const [key, writers] of unseen) {
    const own = writers.filter(
      (writer) => components[writer] !== -1 && (component ?? components[writer]) === components[writer],
    );
    for (const [place, one] of own.entries()) {
      for (let next = place + 1; next < own.length; next++) {
        const other = own[next] as number;
        if (components[other] !== components[one]) continue;
        if (pairs.length === pairsMax) return null;
        pairs.push({
          key,
          one: { writer: one, readers: [] },
          other: { writer: other, readers: [] },
          isOneLikelyFirst: true,
        });
      }
    }
  }
  return pairs;
}

/**
 * Lists all pairs of writes to the same register.
 *
 * @returns null if there are more than `pairsMax` pairs
 */
export function pairWrites(
  { log, isCommitted, isIntermediate }: Evidence,
  reads: RegisterReads,
  pairsMax: number,
): WritePair[] | null {
  const readersOf = new Map<number, Set<number>>();
  for (let read = 0; read < reads.parts.length; read++) {
    const version = at(reads.versions, read);
    const readers = readersOf.get(version);
    const reader = at(log.owners, at(reads.parts, read));
    if (readers === undefined) readersOf.set(version, new Set([reader]));
    else readers.add(reader);
  }
  const versions = new Map<number, Version[]>();
  let pairCount = 0;
  for (let part = 0; part < log.kinds.length; part++) {
    const writer = at(log.owners, part);
    if (at(log.kinds, part) !== WRITE || isIntermediate[part] === 1 || isCommitted[writer] === 0) continue;
    const version = { writer, readers: [...(readersOf.get(part) ?? [])] };
    const key = at(log.keys, part);
    const others = versions.get(key);
    if (others === undefined) versions.set(key, [version]);
    else pairCount += others.push(version) - 1;
    if (pairCount > pairsMax) return null;
  }
  const middleOf = (transaction: number): number => {
    const end = log.ends[transaction] as number;
    const begin = log.begins[transaction] as number;
    return end === Number.POSITIVE_INFINITY ? begin : (begin + end) / 2;
  };
  const isLikelyFirst = (one: Version, other: Version): boolean =>
    middleOf(one.writer) <= middleOf(other.writer);
  // List the pairs of later writes first, so that most orders follow by transitivity from earlier decisions.
  return Array.from(versions, ([key, own]) =>
    own
      .map((one, place) =>
        own
          .slice(place + 1)
          .map((other) => ({ key, one, other, isOneLikelyFirst: isLikelyFirst(one, other) })),
      )
      .reverse()
      .flat(),
  ).flat();
}
