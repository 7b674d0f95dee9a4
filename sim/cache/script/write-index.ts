/**
 * The checkers need to know which write a read has seen, but a script may write one value many times. So each
 * write of a key gets a unique label, and a read gets the label of the only write that can explain it.
 *
 * With `set a; set b; set a; get -> a` in sequence, the first write was overwritten before the read began, so
 * the read has seen the third. With `set a; set a; set b; get -> a` both were overwritten: the read is stale
 * whichever it saw, and gets the later one. If two writes of `a` overlap, either may be the source. A guess
 * could raise a false alarm, so only the specification judges the read.
 */
import { runningBest } from "../../engine/check/register/running-best.ts";
import { countBelow, countUpTo } from "../../engine/check/register/sorted-search.ts";
import { latestUseUs } from "../../engine/check/register/touches.ts";
import type { Operation } from "../../engine/contract/history.ts";
import { memoized } from "../../engine/kernel/collections.ts";

export interface WriteIndex {
  /** Registers a write of a JSON text, and returns its label. Add all writes before the first `sourceOf`. */
  add(write: Operation, text: string): string;
  /** The label of the write that a read has seen, or undefined if several are possible. */
  sourceOf(read: Operation, text: string): string | undefined;
  /**
   * Returns a cutoff time for a read: every write that took effect before the cutoff had been overwritten
   * when the read began.
   */
  overwrittenUs(read: Operation): number;
}

const isCertain = ({ result, effect }: Operation): boolean => result === "ok" && effect !== "loaded";

const effectEndUs = (write: Operation): number =>
  isCertain(write) || write.result === "fail" ? write.returnUs : Infinity;

/** The writes of one value, in the order of their calls. */
interface SameWrites {
  readonly writes: Operation[];
  readonly callsUs: number[];
  /** For each write, the time by which that write and all earlier ones had taken effect. */
  readonly endsUs: number[];
}

/** @param operations all operations on one key */
export function createWriteIndex(operations: readonly Operation[]): WriteIndex {
  const writesOf = new Map<string, SameWrites>();
  const labels = new Set<string>();
  const isTouched = operations.some(({ f }) => f === "touch");
  const lastOverwrite = runningBest(
    operations.filter((each) => isCertain(each) && ["set", "delete", "getOrLoad"].includes(each.kind)),
    ({ returnUs }) => returnUs,
    ({ callUs }) => callUs,
  );
  const overwrittenBefore = (read: Operation): number =>
    lastOverwrite.below(read.callUs)?.callUs ?? -Infinity;

  function newLabel(text: string, { id }: Operation): string {
    let label = text.startsWith('"') ? (JSON.parse(text) as string) : text;
    while (labels.has(label)) label += ` (${id})`;
    labels.add(label);
    return label;
  }

  return {
    overwrittenUs: overwrittenBefore,
    add(write, text) {
      const same = memoized(writesOf, text, () => ({ writes: [], callsUs: [], endsUs: [] }));
      same.writes.push(write);
      same.callsUs.push(write.callUs);
      same.endsUs.push(Math.max(same.endsUs.at(-1) ?? 0, effectEndUs(write)));
      return newLabel(text, write);
    },
    sourceOf(read, text) {
      const { writes = [], callsUs = [], endsUs = [] } = writesOf.get(text) ?? {};
      const hasBegun = (write: Operation): boolean =>
        write !== read && write.result !== "fail" && write.callUs <= read.returnUs;
      const isLive = (write: Operation): boolean =>
        hasBegun(write) && (isTouched || read.callUs <= latestUseUs(write));
      const overwrittenUs = overwrittenBefore(read);
      const current = writes
        .slice(countBelow(endsUs, overwrittenUs), countUpTo(callsUs, read.returnUs))
        .filter((write) => isLive(write) && effectEndUs(write) >= overwrittenUs);
      if (current.length > 1) return undefined;
      const source = current[0] ?? writes.findLast(isLive) ?? writes.findLast(hasBegun) ?? writes[0];
      return source?.value ?? newLabel(text, read);
    },
  };
}
