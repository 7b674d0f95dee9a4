import { BRANCHES, DEPTH_MAX, type TreePath } from "../base/tree-path.ts";
import { readHeldVersion, readList, writeHeldVersion, writeList } from "./fields.ts";
import type { FrameReader } from "./frame-reader.ts";
import type { FrameWriter } from "./frame-writer.ts";
import type { TreeBranch, TreeRange } from "../base/messages.ts";
import { WireError } from "./wire-error.ts";

export function writeRange(writer: FrameWriter, range: TreeRange): void {
  writePath(writer, range);
  writer.varint(range.digest);
}

export function readRange(reader: FrameReader): TreeRange {
  const { depth, bits } = readPath(reader);
  return { depth, bits, digest: reader.varint() };
}

export function writeBranch(writer: FrameWriter, branch: TreeBranch): void {
  writePath(writer, branch);
  writer.byte(branch.digests.length === 0 ? 0 : 1);
  for (const digest of branch.digests) writer.varint(digest);
  writeList(writer, branch.held, writeHeldVersion);
}

export function readBranch(reader: FrameReader): TreeBranch {
  const { depth, bits } = readPath(reader);
  const digests: number[] = [];
  if (reader.flag()) for (let branch = 0; branch < BRANCHES; branch++) digests.push(reader.varint());
  return { depth, bits, digests, held: readList(reader, readHeldVersion) };
}

function writePath(writer: FrameWriter, { depth, bits }: TreePath): void {
  writer.byte(depth);
  writer.varint(bits);
}

function readPath(reader: FrameReader): TreePath {
  const depth = reader.byte();
  const bits = reader.varint();
  // Each level takes four bits. Shift in two steps, because JavaScript treats a shift by 32 as a shift by 0.
  const isWithin =
    depth <= DEPTH_MAX && bits <= (0xffff_ffff >>> (2 * (DEPTH_MAX - depth))) >>> (2 * (DEPTH_MAX - depth));
  if (!isWithin) throw new WireError("malformed", `a range of depth ${depth} that begins with ${bits}`);
  return { depth, bits };
}
