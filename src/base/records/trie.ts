/**
 * A persistent trie of entries, in the order of their keys' hashes. A change copies one path, and nothing is ever rehashed.
 *
 * Each node knows the earliest expiry below it, of values and of tombstones apart. So a walk for what has expired skips the rest.
 */
import { BRANCHES, DEPTH_MAX } from "../tree-path.ts";
import { endOf, type Entry, hasValue, keyOf } from "./packing.ts";

export interface TrieNode {
  /** Null for a leaf. */
  readonly children: TrieNode[] | null;
  /** Of a leaf: `hash, entry, mark` for each key, ascending. Hashes are signed here, so that V8 does not box them. */
  readonly cells: Cell[];
  /** Infinity where there is none. */
  readonly valueEndMs: number;
  readonly tombstoneEndMs: number;
}

type Cell = number | Entry;

/** Which entries a walk visits. All bounds are inclusive. */
export interface Selection {
  readonly from: number;
  readonly to: number;
  readonly valueEndMs: number;
  readonly tombstoneEndMs: number;
}

export const ENTRY = 1;
export const MARK = 2;
const STRIDE = 3;
const LEAF_MAX = 48;
const NO_CELLS: Cell[] = [];
export const EMPTY: TrieNode = leafOf(NO_CELLS);

/** Those of the leaf that has the hash. */
export function cellsAt(root: TrieNode, hash: number): Cell[] {
  let node = root;
  for (let depth = 0; node.children !== null; depth++)
    node = node.children[branchOf(hash, depth)] as TrieNode;
  return node.cells;
}

/** Where the key is, or the complement (`~`) of where it belongs. */
export function placeIn(cells: readonly Cell[], hash: number, key: string): number {
  let place = 0;
  while (place < cells.length && (cells[place] as number) >>> 0 < hash) place += STRIDE;
  for (; place < cells.length && cells[place] === (hash | 0); place += STRIDE) {
    if (keyOf(cells[place + ENTRY] as Entry) === key) return place;
  }
  return ~place;
}

/**
 * @param place as `placeIn` has said
 * @param entry null removes the one that is there
 * @param shared the node at this place in the latest trie that anybody may still read. Nodes made since then are changed in place.
 */
export function changed(
  node: TrieNode,
  hash: number,
  place: number,
  entry: Entry | null,
  mark: number,
  shared: TrieNode | undefined,
  depth = 0,
): TrieNode {
  const isSpent = node !== shared;
  if (
    isSpent &&
    node.cells.length > 0 &&
    place < 0 &&
    entry !== null &&
    endOf(entry) >= (hasValue(entry) ? node.valueEndMs : node.tombstoneEndMs)
  ) {
    node.cells.splice(~place, 0, hash | 0, entry, mark);
    return split(node, depth);
  }
  if (node.children === null) return split(changedLeaf(node, hash, place, entry, mark), depth);
  const branch = branchOf(hash, depth);
  const before = node.children[branch] as TrieNode;
  const child = changed(before, hash, place, entry, mark, shared?.children?.[branch], depth + 1);
  const children = isSpent ? node.children : node.children.slice();
  children[branch] = child;
  const { valueEndMs, tombstoneEndMs } = node;
  const hasLostFirst =
    (before.valueEndMs === valueEndMs && child.valueEndMs > valueEndMs) ||
    (before.tombstoneEndMs === tombstoneEndMs && child.tombstoneEndMs > tombstoneEndMs);
  if (hasLostFirst) return parentOf(children);
  if (isSpent && child.valueEndMs >= valueEndMs && child.tombstoneEndMs >= tombstoneEndMs) return node;
  return {
    children,
    cells: NO_CELLS,
    valueEndMs: Math.min(valueEndMs, child.valueEndMs),
    tombstoneEndMs: Math.min(tombstoneEndMs, child.tombstoneEndMs),
  };
}

/** Visits in ascending order, while `visit` returns true. Returns whether it came to the end. */
export function walk(
  node: TrieNode,
  selection: Selection,
  visit: (entry: Entry, hash: number, mark: number) => boolean,
  first = 0,
  width = 4_294_967_296,
): boolean {
  const { from, to, valueEndMs, tombstoneEndMs } = selection;
  if (node.valueEndMs > valueEndMs && node.tombstoneEndMs > tombstoneEndMs) return true;
  const { children, cells } = node;
  if (children !== null) {
    const each = width / BRANCHES;
    const last = Math.min(BRANCHES - 1, Math.floor((to - first) / each));
    for (let branch = Math.max(0, Math.floor((from - first) / each)); branch <= last; branch++) {
      if (!walk(children[branch] as TrieNode, selection, visit, first + branch * each, each)) return false;
    }
  }
  for (let place = 0; place < cells.length; place += STRIDE) {
    const hash = (cells[place] as number) >>> 0;
    const entry = cells[place + ENTRY] as Entry;
    if (hash < from || hash > to || endOf(entry) > (hasValue(entry) ? valueEndMs : tombstoneEndMs)) continue;
    if (!visit(entry, hash, cells[place + MARK] as number)) return false;
  }
  return true;
}

function changedLeaf(
  leaf: TrieNode,
  hash: number,
  place: number,
  entry: Entry | null,
  mark: number,
): TrieNode {
  if (entry === null)
    return leaf.cells.length === STRIDE ? EMPTY : leafOf(leaf.cells.toSpliced(place, STRIDE));
  let { cells, valueEndMs, tombstoneEndMs } = leaf;
  if (place < 0) cells = cells.toSpliced(~place, 0, hash | 0, entry, mark);
  else {
    const replacedEndMs = endOf(cells[place + ENTRY] as Entry);
    cells = cells.slice();
    cells[place + ENTRY] = entry;
    cells[place + MARK] = mark;
    if (replacedEndMs === valueEndMs || replacedEndMs === tombstoneEndMs) return leafOf(cells);
  }
  if (hasValue(entry)) valueEndMs = Math.min(valueEndMs, endOf(entry));
  else tombstoneEndMs = Math.min(tombstoneEndMs, endOf(entry));
  return { children: null, cells, valueEndMs, tombstoneEndMs };
}

/** A child that is still too full is split by its next change. */
function split(leaf: TrieNode, depth: number): TrieNode {
  const { cells } = leaf;
  if (cells.length <= LEAF_MAX * STRIDE || depth === DEPTH_MAX) return leaf;
  const children: TrieNode[] = [];
  for (let branch = 0, end = 0; branch < BRANCHES; branch++) {
    const start = end;
    while (end < cells.length && branchOf(cells[end] as number, depth) === branch) end += STRIDE;
    children.push(end === start ? EMPTY : leafOf(cells.slice(start, end)));
  }
  return parentOf(children);
}

function leafOf(cells: Cell[]): TrieNode {
  let valueEndMs = Infinity;
  let tombstoneEndMs = Infinity;
  for (let place = ENTRY; place < cells.length; place += STRIDE) {
    const entry = cells[place] as Entry;
    if (hasValue(entry)) valueEndMs = Math.min(valueEndMs, endOf(entry));
    else tombstoneEndMs = Math.min(tombstoneEndMs, endOf(entry));
  }
  return { children: null, cells, valueEndMs, tombstoneEndMs };
}

function parentOf(children: TrieNode[]): TrieNode {
  if (children.every((child) => child === EMPTY)) return EMPTY;
  let valueEndMs = Infinity;
  let tombstoneEndMs = Infinity;
  for (const child of children) {
    valueEndMs = Math.min(valueEndMs, child.valueEndMs);
    tombstoneEndMs = Math.min(tombstoneEndMs, child.tombstoneEndMs);
  }
  return { children, cells: NO_CELLS, valueEndMs, tombstoneEndMs };
}

function branchOf(hash: number, depth: number): number {
  return (hash >>> (28 - 4 * depth)) & (BRANCHES - 1);
}
