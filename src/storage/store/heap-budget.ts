/**
 * Limits on the heap memory that a node's records may use, regardless of its configured limits. Running out
 * of heap kills the process.
 */
// oxlint-disable no-restricted-imports, no-restricted-properties -- this is about the real process, and simulated stores stay far below it
import { getHeapStatistics } from "node:v8";

const MIB = 1_048_576;
/**
 * The heap limit includes the young generation, which has up to this size, depending on the version of
 * Node.js.
 */
const YOUNG_BYTES_MAX = 192 * MIB;
/** The memory that a process needs in its container before it stores any records. */
const PROCESS_BYTES = 96 * MIB;

/**
 * The heap capacity for long-lived objects, capped by the container's memory limit. It is read once, since it
 * does not change.
 */
export const HEAP_BYTES = Math.min(
  oldGenerationBytes(),
  less(process.constrainedMemory() || Infinity, PROCESS_BYTES),
);

/**
 * The additional heap that each auxiliary store may use: near copies, pending near copies, hints, and writes
 * queued for replicas.
 */
export const COPIES_HEAP_BYTES = HEAP_BYTES / 16;

/**
 * The total length of the long values that are kept so that later writes can be encoded as differences from
 * them. The limit applies separately to peer messages and to the log. Most of these values are in the store
 * anyway.
 */
export const LONG_VALUES_CHARACTERS = HEAP_BYTES / 64;

function oldGenerationBytes(): number {
  const limit = getHeapStatistics().heap_size_limit;
  const flags = [process.env["NODE_OPTIONS"], ...process.execArgv].join(" ");
  const given = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]) * MIB;
  // Use `--max-old-space-size` only if it is below the actual heap limit, which can be lower in a worker
  // thread.
  return given > 0 && given < limit ? given : less(limit, YOUNG_BYTES_MAX);
}

function less(bytes: number, neededBytes: number): number {
  return Math.max(bytes - neededBytes, bytes / 4);
}
