/**
 * A persistent trie that is updated in place. The previous version keeps an undo list, and rebuilds its own
 * trie only if it is read again (after H. Baker, "Shallow binding makes functional arrays fast", 1991). Path
 * copying would triple the garbage collector's work. A batch of writes makes one version, with one undo list.
 */
import { type Entry, keyOf, lengthOf } from "./packing.ts";
import { changed, EMPTY, ENTRY, leafAt, MARK, placeIn, type TrieNode } from "./trie.ts";

/**
 * Consecutive trie versions that share their nodes. Holding one version keeps all later undo lists alive, so
 * their total size is limited.
 */
interface Series {
  undoBytesLeft: number;
}

/**
 * The heap size of a trie version with an empty undo list, and of each change in that list, excluding the
 * record's text.
 */
const OVERHEAD_BYTES = { version: 104, change: 48 };
/** In an undo list, this value in place of a mark means that the change added the entry. */
const ADDED = -1;
const UNDO_STRIDE = 3;

export class TrieVersion {
  /** The root node, or null if the `next` version has taken the nodes over and changes them in place. */
  private nodes: TrieNode | null;
  private readonly series: Series;
  private next: TrieVersion | null = null;
  /**
   * The undo list: the `hash, entry, mark` triple of each cell that the `next` version has replaced, earliest
   * first.
   */
  private undo: (number | Entry)[] | null = null;

  constructor(nodes: TrieNode = EMPTY, series: Series = { undoBytesLeft: 0 }) {
    this.nodes = nodes;
    this.series = series;
  }

  /**
   * The root, valid until the next change. The first read of an old version rebuilds it in O(changes since
   * then).
   */
  get root(): TrieNode {
    return this.nodes ?? this.restore();
  }

  /**
   * Returns the next version, in which one entry is changed; see `changed` for the arguments.
   * @param undoBytesMax the size limit of the undo log, if this change starts a new series of versions that
   * share their nodes. With 0, each change copies the nodes from the root to its leaf.
   */
  with(hash: number, place: number, entry: Entry | null, mark: number, undoBytesMax: number): TrieVersion {
    const { root } = this;
    const isInPlace = this.series.undoBytesLeft > 0;
    const series = isInPlace ? this.series : { undoBytesLeft: undoBytesMax };
    if (!isInPlace) return new TrieVersion(changed(root, hash, place, entry, mark, series), series);
    this.noteUndo(root, hash, place, entry);
    this.nodes = null;
    return (this.next = new TrieVersion(changed(root, hash, place, entry, mark, series), series));
  }

  /**
   * Changes this version in place, which is allowed only before other code has a reference to it. Returns
   * false, and changes nothing, if the change cannot be recorded in the undo list of `previous`.
   */
  amend(previous: TrieVersion, hash: number, place: number, entry: Entry, mark: number): boolean {
    const { nodes, series } = this;
    if (previous.next !== this || nodes === null || series.undoBytesLeft <= 0) return false;
    previous.noteUndo(nodes, hash, place, entry);
    this.nodes = changed(nodes, hash, place, entry, mark, series);
    return true;
  }

  private noteUndo(root: TrieNode, hash: number, place: number, added: Entry | null): void {
    const { cells } = leafAt(root, hash);
    const entry = (place < 0 ? added : cells[place + ENTRY]) as Entry;
    const mark = place < 0 ? ADDED : (cells[place + MARK] as number);
    if (this.undo === null) {
      this.undo = [hash | 0, entry, mark];
      this.series.undoBytesLeft -= OVERHEAD_BYTES.version;
    } else this.undo.push(hash | 0, entry, mark);
    this.series.undoBytesLeft -= OVERHEAD_BYTES.change + lengthOf(entry);
  }

  private restore(): TrieNode {
    const undone: TrieVersion[] = [this];
    let later = this.next as TrieVersion;
    for (; later.nodes === null; later = later.next as TrieVersion) undone.push(later);
    // The two tries share nodes from now on, so neither may change nodes in place.
    this.series.undoBytesLeft = 0;
    const owner = {};
    let root = later.nodes;
    for (const version of undone.toReversed()) {
      const undo = version.undo ?? [];
      for (let at = undo.length - UNDO_STRIDE; at >= 0; at -= UNDO_STRIDE) {
        const hash = undo[at] as number;
        const entry = undo[at + ENTRY] as Entry;
        const mark = undo[at + MARK] as number;
        const place = placeIn(leafAt(root, hash), hash >>> 0, keyOf(entry));
        root = changed(root, hash, place, mark === ADDED ? null : entry, mark, owner);
      }
    }
    this.next = this.undo = null;
    return (this.nodes = root);
  }
}
