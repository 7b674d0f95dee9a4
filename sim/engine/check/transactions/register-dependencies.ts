import type { DirectFindings } from "./anomalies.ts";
import { at } from "./columns.ts";
import { addAllBefore, addEdge, type DependencyGraph, RW, WR } from "./dependency-graph.ts";
import type { Evidence } from "./evidence.ts";
import { INITIAL, type RegisterReads } from "./register-reads.ts";
import { shownPart } from "./shown.ts";
import { WRITE } from "./transaction-log.ts";

/**
 * Adds the dependencies that register operations reveal. Values are unique, so each read identifies its
 * writer (wr). The successor of a version is known in two cases: all writes follow the initial value, and a
 * transaction that reads a value and then overwrites it follows all other readers of that value (rw).
 */
export function linkRegisters(
  graph: DependencyGraph,
  evidence: Evidence,
  { parts, versions }: RegisterReads,
  findings: DirectFindings,
): void {
  const { log, isCommitted, isIntermediate } = evidence;
  const { kinds, keys, owners, keyNames } = log;
  /**
   * The head of a linked list of reads for each version. Versions are indexed by their write, followed by
   * each key's initial value.
   */
  const firstRead = new Int32Array(kinds.length + keyNames.length).fill(-1);
  const nextRead = new Int32Array(parts.length);
  for (let read = parts.length - 1; read >= 0; read--) {
    const version = at(versions, read);
    const place = version === INITIAL ? kinds.length + at(keys, at(parts, read)) : version;
    nextRead[read] = firstRead[place] as number;
    firstRead[place] = read;
  }
  const writersOf = finalWriters();

  for (let version = 0; version < firstRead.length; version++) {
    const first = firstRead[version] as number;
    if (first === -1) continue;
    const key = at(keys, at(parts, first));
    const readers = new Set<number>();
    const updaters = new Set<number>();
    for (let read = first; read !== -1; read = nextRead[read] as number) {
      const part = at(parts, read);
      readers.add(at(owners, part));
      if (writesAfter(part)) updaters.add(at(owners, part));
    }
    if (updaters.size > 1) reportLostUpdate([...updaters], at(parts, first));
    if (version >= kinds.length) addAllBefore(graph, [...readers], writersOf.get(key) ?? [], key);
    else {
      const writer = at(owners, version);
      for (const reader of readers) {
        addEdge(graph, writer, reader, WR, key);
        if (isIntermediate[version] === 1) addEdge(graph, reader, writer, RW, key);
      }
      addAllBefore(graph, [...readers], [...updaters], key);
    }
  }

  /** The committed writers of each key whose initial value was read. */
  function finalWriters(): Map<number, number[]> {
    const found = new Map<number, number[]>();
    for (let key = 0; key < keyNames.length; key++)
      if (firstRead[kinds.length + key] !== -1) found.set(key, []);
    for (let part = 0; part < kinds.length; part++) {
      const isFinal =
        at(kinds, part) === WRITE && isIntermediate[part] === 0 && isCommitted[at(owners, part)] === 1;
      if (isFinal) found.get(at(keys, part))?.push(at(owners, part));
    }
    return found;
  }

  function writesAfter(read: number): boolean {
    const owner = at(owners, read);
    const end = at(log.partsFrom, owner + 1);
    for (let part = read + 1; part < end; part++) {
      if (at(kinds, part) === WRITE && at(keys, part) === at(keys, read)) return true;
    }
    return false;
  }

  function reportLostUpdate(updaters: readonly number[], read: number): void {
    findings.add(
      "lost-update",
      at(keys, read),
      updaters.slice(0, 2),
      (t1, t2) =>
        `${t1} and ${t2} both read ${shownPart(log, read)} and replaced it: one of them did not see what the other did`,
    );
  }
}
