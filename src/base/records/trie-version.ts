/**
 * An immutable trie that a write changes in place. The version before it keeps how to undo that, and gets a trie of its own only if it is
 * read again (after H. Baker, "Shallow binding makes functional arrays fast", 1991). Copying a path for each write would leave the garbage
 * collector three times as much to move.
 */
import { type Entry, keyOf, lengthOf } from "./packing.ts";
import { changed, EMPTY, ENTRY, leafAt, MARK, placeIn, type TrieNode } from "./trie.ts";

/** Versions that share their nodes. Whoever keeps one keeps the undo log up to the last of them, so that has a limit. */
interface Series {
  undoBytesLeft: number;
}

/** Of a version and the header of its entry. */
const OVERHEAD_BYTES = 96;
/** In the place of a mark: the change has added the entry. */
const ADDED = -1;

export class TrieVersion {
  /** Null while the nodes belong to `next`. */
  private nodes: TrieNode | null;
  private readonly series: Series;
  private next: TrieVersion | null = null;
  // The cells that `next` has replaced.
  private hash = 0;
  private entry: Entry = "";
  private mark = 0;

  constructor(nodes: TrieNode = EMPTY, series: Series = { undoBytesLeft: 0 }) {
    this.nodes = nodes;
    this.series = series;
  }

  /** Valid until the next change. The first read of an earlier version takes O(changes since then), and gives another object. */
  get root(): TrieNode {
    return this.nodes ?? this.restore();
  }

  /**
   * See `changed`.
   * @param undoBytesMax the limit of the undo log, if a new one begins. With 0, each change copies its path.
   */
  with(hash: number, place: number, entry: Entry | null, mark: number, undoBytesMax: number): TrieVersion {
    const { root } = this;
    const isInPlace = this.series.undoBytesLeft > 0;
    const series = isInPlace ? this.series : { undoBytesLeft: undoBytesMax };
    if (!isInPlace) return new TrieVersion(changed(root, hash, place, entry, mark, series), series);
    const { cells } = leafAt(root, hash);
    this.hash = hash | 0;
    this.entry = (place < 0 ? entry : cells[place + ENTRY]) as Entry;
    this.mark = place < 0 ? ADDED : (cells[place + MARK] as number);
    this.nodes = null;
    series.undoBytesLeft -= OVERHEAD_BYTES + lengthOf(this.entry);
    return (this.next = new TrieVersion(changed(root, hash, place, entry, mark, series), series));
  }

  private restore(): TrieNode {
    const undone: TrieVersion[] = [this];
    let later = this.next as TrieVersion;
    for (; later.nodes === null; later = later.next as TrieVersion) undone.push(later);
    // Both tries have those nodes from now on.
    this.series.undoBytesLeft = 0;
    const owner = {};
    this.nodes = undone.reduceRight((root, { hash, entry, mark }) => {
      const place = placeIn(leafAt(root, hash), hash >>> 0, keyOf(entry));
      return changed(root, hash, place, mark === ADDED ? null : entry, mark, owner);
    }, later.nodes);
    this.next = null;
    return this.nodes;
  }
}
