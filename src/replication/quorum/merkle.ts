/**
 * A Merkle tree that finds the keys on which two replicas differ, without listing them all.
 *
 * R. Merkle, "A digital signature based on a conventional encryption function" (CRYPTO '87), as Dynamo uses
 * it for anti-entropy. The tree covers the keys in hash order, and each node has a digest of everything below
 * it. Replicas compare digests from the root down, so one difference among n records takes log16(n)
 * comparisons and one leaf.
 *
 * A digest is the sum, modulo 2^53, of a hash of each key and version. So it is independent of the tree's
 * depth, a change costs one addition, and any range can be queried. A malicious writer could forge a sum.
 * Between trusted replicas, different ranges collide about once in 10^16 comparisons, and only until the next
 * change.
 */
import { hashText, mix32 } from "../../base/hash.ts";
import type { CacheRecord } from "../../base/record.ts";
import { plainRevision } from "../../base/plain-revision.ts";
import type { Revision, Version } from "../../base/version.ts";
import { BRANCHES, DEPTH_MAX, type TreePath } from "../../base/tree-path.ts";
import type { RecordMap } from "../../base/records/record-map.ts";

export const ROOT: TreePath = { depth: 0, bits: 0 };
const BRANCH_BITS = 4;
const HIGH_MASK = 0x1f_ffff;
const LOW_VALUES = 4_294_967_296;

/** A 53-bit digest, split into 21 high and 32 low bits. */
interface Digest {
  readonly high: number;
  readonly low: number;
}

export function childPaths({ depth, bits }: TreePath): TreePath[] {
  const paths: TreePath[] = [];
  for (let branch = 0; branch < BRANCHES; branch++)
    paths.push({ depth: depth + 1, bits: bits * BRANCHES + branch });
  return paths;
}

/** Each range has three sums: the record count, and the high and low parts of the digest. */
const STRIDE = 3;

/**
 * Stores the sums of all ranges down to a fixed depth, and computes smaller ranges from the records on
 * demand. A write updates only its leaf. The ranges above it are updated lazily, when they are next read.
 */
export class MerkleTree {
  private readonly depth: number;
  private readonly records: () => RecordMap;
  private readonly includes: ((key: string) => boolean) | undefined;
  /** The sums of all ranges, level by level. They wrap around on overflow. */
  private readonly sums: Uint32Array;
  /** 1 for each range above the leaves whose sums are out of date. Its ancestors are then out of date too. */
  private readonly stale: Uint8Array;
  /** Caches the digest of the last record's writer, which most records in a batch share. */
  private readonly writer = { node: "", incarnation: NaN, digest: 0 };

  /**
   * The caller must pass every change of an included record to `replace`. By default all records are
   * included.
   */
  constructor(depth: number, records: () => RecordMap, includes?: (key: string) => boolean) {
    this.depth = depth;
    this.records = records;
    this.includes = includes;
    this.sums = new Uint32Array(placeOf(depth + 1, 0));
    this.stale = new Uint8Array(indexOf(depth, 0));
  }

  replace(before: CacheRecord | undefined, after: CacheRecord | undefined, hash: number): void {
    if (before !== undefined) this.add(before, hash, -1);
    if (after !== undefined) this.add(after, hash, 1);
  }

  /** Returns the digest of all records in the range, or 0 if it is empty. */
  digestAt(path: TreePath): number {
    if (path.depth > this.depth) {
      const range = new MerkleTree(0, this.records);
      for (const record of this.recordsAt(path)) range.add(record, hashText(record.key), 1);
      return range.digestAt(ROOT);
    }
    const place = this.refresh(path.depth, path.bits);
    return ((this.sums[place + 1] ?? 0) & HIGH_MASK) * LOW_VALUES + (this.sums[place + 2] ?? 0);
  }

  countAt(path: TreePath): number {
    return path.depth > this.depth
      ? this.recordsAt(path).length
      : (this.sums[this.refresh(path.depth, path.bits)] ?? 0);
  }

  recordsAt(path: TreePath): CacheRecord[] {
    const { depth, bits } = path;
    const { includes } = this;
    if (depth <= this.depth && this.countAt(path) === 0) return [];
    // A filtered tree may include only a few of the store's records, so use its record counts to skip empty
    // ranges instead of scanning them.
    if (depth < this.depth && includes !== undefined) {
      const found: CacheRecord[] = [];
      for (let child = bits * BRANCHES; child < (bits + 1) * BRANCHES; child++) {
        if (this.sums[placeOf(depth + 1, child)] === 0) continue;
        for (const record of this.recordsAt({ depth: depth + 1, bits: child })) found.push(record);
      }
      return found;
    }
    const width = depth === 0 ? LOW_VALUES : 1 << (BRANCH_BITS * (DEPTH_MAX - depth));
    const { records } = this.records().page({ from: bits * width, to: (bits + 1) * width - 1 });
    return includes === undefined ? records : records.filter(({ key }) => includes(key));
  }

  private add({ version }: CacheRecord, hash: number, sign: 1 | -1): void {
    const { sums, stale, depth } = this;
    const { node, incarnation } = version;
    if (node !== this.writer.node || incarnation !== this.writer.incarnation) {
      this.writer.node = node;
      this.writer.incarnation = incarnation;
      this.writer.digest = mix32(hashText(node) ^ mix32(incarnation));
    }
    const { high, low } = digestOf(version, this.writer.digest, hash);
    // Depth 0 is a special case, because JavaScript treats a shift by 32 as a shift by 0.
    let index = indexOf(depth, depth === 0 ? 0 : hash >>> (BRANCH_BITS * (DEPTH_MAX - depth)));
    const place = STRIDE * index;
    sums[place] = (sums[place] as number) + sign;
    sums[place + 1] = (sums[place + 1] as number) + sign * high;
    sums[place + 2] = (sums[place + 2] as number) + sign * low;
    while (index > 0) {
      index = (index - 1) >>> BRANCH_BITS;
      if (stale[index] === 1) break;
      stale[index] = 1;
    }
  }

  /** Updates the sums of a range and its subranges, and returns the range's offset in `sums`. */
  private refresh(depth: number, bits: number): number {
    const { sums, stale } = this;
    const index = indexOf(depth, bits);
    const place = STRIDE * index;
    if (depth === this.depth || stale[index] !== 1) return place;
    stale[index] = 0;
    if (depth + 1 < this.depth)
      for (let branch = 0; branch < BRANCHES; branch++) this.refresh(depth + 1, bits * BRANCHES + branch);
    const first = placeOf(depth + 1, bits * BRANCHES);
    const end = first + STRIDE * BRANCHES;
    for (let part = 0; part < STRIDE; part++) {
      let sum = 0;
      for (let child = first + part; child < end; child += STRIDE) sum = (sum + (sums[child] as number)) | 0;
      sums[place + part] = sum;
    }
    return place;
  }
}

/** Numbers the ranges level by level, from 0 at the root. */
function indexOf(depth: number, bits: number): number {
  return ((1 << (BRANCH_BITS * depth)) - 1) / (BRANCHES - 1) + bits;
}

function placeOf(depth: number, bits: number): number {
  return STRIDE * indexOf(depth, bits);
}

function digestOf({ counter, revision }: Version, incarnationNumber: number, hash: number): Digest {
  const writer =
    revision === undefined ? incarnationNumber : mix32(incarnationNumber + digestOfRevision(revision));
  const time = mix32((counter >>> 0) ^ mix32(Math.floor(counter / LOW_VALUES) ^ writer));
  const low = mix32(hash ^ time);
  return { low, high: mix32(low ^ mix32(time + 1)) & HIGH_MASK };
}

/**
 * This must give the same result in all releases, or replicas with equal records would have different trees.
 */
function digestOfRevision(revision: Revision): number {
  const { number, node, incarnation } = plainRevision(revision);
  return mix32(mix32(hashText(node) + incarnation) + number);
}
