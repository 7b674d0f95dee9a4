/** How much of the heap the records of a node may take, whatever its limits say. A process that runs out of heap dies. */
// oxlint-disable no-restricted-imports, no-restricted-properties -- this is about the real process, and simulated stores stay far below it
import { getHeapStatistics } from "node:v8";

const MIB = 1_048_576;
/** The heap limit includes the young generation, which has up to this size, depending on the version of Node.js. */
const YOUNG_BYTES_MAX = 192 * MIB;
/** What a process needs of its container's memory without any records. */
const PROCESS_BYTES = 96 * MIB;

/**
 * The room for long-lived objects in this process, within the memory limit of its container. It is read once, since it does not change.
 */
export const HEAP_BYTES = Math.min(
  oldGenerationBytes(),
  less(process.constrainedMemory() || Infinity, PROCESS_BYTES),
);

/** What each store of copies may take besides: near copies, those in the making, hints, and writes on their way to replicas. */
export const COPIES_HEAP_BYTES = HEAP_BYTES / 16;

/** Of the long values that a node remembers as the bases of patches, for its peers and for its log each. Mostly the store holds them anyway. */
export const LONG_VALUES_CHARACTERS = HEAP_BYTES / 64;

function oldGenerationBytes(): number {
  const limit = getHeapStatistics().heap_size_limit;
  const flags = [process.env["NODE_OPTIONS"], ...process.execArgv].join(" ");
  const given = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]) * MIB;
  // A worker thread may have less than the flag says.
  return given > 0 && given < limit ? given : less(limit, YOUNG_BYTES_MAX);
}

function less(bytes: number, neededBytes: number): number {
  return Math.max(bytes - neededBytes, bytes / 4);
}
