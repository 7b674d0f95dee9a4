/**
 * Orders the writes to one key, and identifies each uniquely.
 *
 * The same counter can be issued twice: by two coordinators that read the same state, or by one before and
 * after it lost its memory. So a version also includes the node and its incarnation.
 */
export interface Version {
  /**
   * One more than the highest counter that the coordinator knew of. It is 0 only in policies that do not
   * order writes.
   */
  readonly counter: number;
  /** The coordinator of the write. */
  readonly node: string;
  /** The incarnation of the coordinator. It grows with each restart, and may be derived from the time. */
  readonly incarnation: number;
  /**
   * Present if the record was made by a load or a touch (a TTL change), not by a set or delete. The other
   * fields then name the write that it follows.
   */
  readonly revision?: Revision | undefined;
}

/**
 * Identifies a load, or a touch (a TTL change), that follows a write. It sorts after that write and before
 * every later write, so a delayed load or touch overwrites nothing.
 */
export interface Revision {
  /** At least 1, and higher than every other revision of the same write that its author knew of. */
  readonly number: number;
  /** The revision's author. With `incarnation`, this makes the revision unique. */
  readonly node: string;
  readonly incarnation: number;
  /**
   * Present if the loaded value's TTL was changed afterwards. That touch sorts after this load, and before
   * every later load.
   */
  readonly touch?: Revision | undefined;
}

/** Negative when `a` is older, positive when it is newer, 0 when both name the same write. */
export function compareVersions(a: Version, b: Version): number {
  if (a.counter !== b.counter) return a.counter - b.counter;
  if (a.node !== b.node) return a.node < b.node ? -1 : 1;
  if (a.incarnation !== b.incarnation) return a.incarnation - b.incarnation;
  if (a.revision === undefined) return b.revision === undefined ? 0 : -1;
  return b.revision === undefined ? 1 : compareRevisions(a.revision, b.revision);
}

function compareRevisions(a: Revision, b: Revision): number {
  if (a.number !== b.number) return a.number - b.number;
  if (a.node !== b.node) return a.node < b.node ? -1 : 1;
  if (a.incarnation !== b.incarnation) return a.incarnation - b.incarnation;
  if (a.touch === undefined) return b.touch === undefined ? 0 : -1;
  return b.touch === undefined ? 1 : compareRevisions(a.touch, b.touch);
}

/**
 * Whether a new counter exceeds an earlier one, for assertions. A peer or a wrong clock can push a counter
 * beyond the safe integers, where adding 1 changes nothing. That must not stop a node, so such a counter
 * always passes.
 */
export function rises(counter: number, earlier: number): boolean {
  return counter > earlier || !Number.isSafeInteger(counter);
}

/** Like `compareVersions`, with null older than every version. */
export function compareMaybeVersions(a: Version | null, b: Version | null): number {
  if (a === null) return b === null ? 0 : -1;
  return b === null ? 1 : compareVersions(a, b);
}

/**
 * Formats a version as `counter.node@incarnation`, followed by `+number.node@incarnation` for each revision.
 */
export function formatVersion({ counter, node, incarnation, revision }: Version): string {
  const write = `${digitsOf(counter)}.${node}@${incarnation}`;
  return revision === undefined ? write : write + formatRevision(revision);
}

const THREE_DIGITS = Array.from({ length: 1000 }, (_, number) => String(number).padStart(3, "0"));

/**
 * Formats a counter three digits at a time. Counters that come from a clock have more than 31 bits, and V8
 * prints such numbers slowly, as floating point.
 */
function digitsOf(counter: number): string {
  if (counter <= 0x7fff_ffff || !Number.isSafeInteger(counter)) return String(counter);
  const thousands = Math.floor(counter / 1000);
  return digitsOf(thousands) + (THREE_DIGITS[counter - thousands * 1000] as string);
}

function formatRevision({ number, node, incarnation, touch }: Revision): string {
  const own = `+${number}.${node}@${incarnation}`;
  return touch === undefined ? own : own + formatRevision(touch);
}
