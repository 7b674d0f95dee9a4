/**
 * What a log still holds after whatever happened.
 *
 * It is read to its first entry that is not as it was written. Two things may be wrong there:
 * - The file *ends within the entry*, or holds nothing but zeros from there on. A crash leaves just that of what
 *   was appended and not synced. Nobody was notified of it, so nothing is lost: the log is whole.
 * - The entry is *damaged*: all of it is there, but a checksum does not match. What was synced may have changed since, in this
 *   entry and any after it. The lost entries may have replaced or deleted any earlier value, so none of those may be served.
 *
 * One kind of damage is a torn tail too: zeros from a sector boundary within the last entry, as a power cut leaves them when the file's
 * length reached the disk before its data. The earlier values stay then, but a node with peers still catches up before it votes.
 *
 * No mark of how much was synced is needed, and none would do: the mark for the last sync would itself have to be
 * synced. The price is an assumption about the disk: what it loses of unsynced bytes is their end, or it reads as
 * zeros. If a crash leaves other bytes there, the log counts as damaged, which costs its data but yields no wrong value.
 */
import type { Clock } from "@phyxius/clock";
import { type Disk, UnopenedError } from "./disk.ts";
import type { KeptKeys } from "../../base/configuration.ts";
import { SIZES } from "../../base/sizes.ts";
import { type IncarnationState, type LogFormat, PREFIX_BYTES } from "./log-format.ts";
import type { RecordMap } from "../../base/records/record-map.ts";
import { type PatchChain, PatchReader } from "./patch-reader.ts";
import { PolicyEntries } from "./policy-entries.ts";
import { ReplayedRecords } from "./replayed-records.ts";

export interface FoundLog {
  /** `none`: no file, or an empty one. `damaged`: it may have held more than it does. */
  readonly status: "none" | "whole" | "damaged";
  /** As far as it can be told. */
  readonly life: IncarnationState | null;
  /** The newest of each key; of the same version the last one in the log. Known votes are marked. */
  readonly records: RecordMap;
  /** The keys of those, as they are marked now. O(records). */
  readonly votes: ReadonlySet<string>;
  /** The policy's durable log, if it has one. */
  readonly policyEntries?: PolicyEntries;
  /** Bytes after the last entry that is as it was written, as far as they were looked at. */
  readonly droppedBytes: number;
  /** Where those bytes begin, if there are any. */
  readonly droppedAt?: number;
  /** Earlier releases cannot read it then. */
  readonly hasPatches?: boolean;
  /** The damage is what a power cut can leave of an unsynced append, so the records are up to date. */
  readonly isTorn?: boolean;
  /** How many readable records were left out of `records`, because damage may have hidden later writes. */
  readonly discarded?: number;
  /** What is wrong with a damaged one. */
  readonly problem: string | null;
}

const SECTOR_BYTES = 512;
const NO_BYTES = new Uint8Array(0);

/** One getter for all logs. A getter in a literal would keep the node alive until V8's next full collection. */
const VOTES: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: FoundLog): ReadonlySet<string> {
    const { records } = this;
    const all = records.observed().page({}).records;
    return new Set(all.filter((record) => records.isVoted(record)).map(({ key }) => key));
  },
};

/**
 * @param keptKeys a log does not record which records the node dropped when members changed, so this decides it again
 * @param makeRoom nor does it record every value that was evicted or freed
 * @param giveWay lets the rest of the process run during long work
 * @throws InvalidArgumentError when a release that knew more wrote it, UnopenedError
 */
export async function readLog(
  disk: Disk,
  format: LogFormat,
  bytesPerRead: number = SIZES.journalBytesPerRead,
  keptKeys: KeptKeys = () => null,
  makeRoom: (records: RecordMap) => RecordMap = (records) => records,
  giveWay?: Clock["giveWay"],
): Promise<FoundLog> {
  const replayed = new ReplayedRecords();
  let life = null as IncarnationState | null;
  let policyEntries: PolicyEntries | undefined;
  let offset = 0;
  /** What was read and not yet understood. */
  let rest: Uint8Array = NO_BYTES;

  const patches = new PatchReader(disk, format);
  let unpatched: string | null = null;

  async function applyPatches(chain: PatchChain): Promise<void> {
    const records = await replayed.all(giveWay);
    try {
      replayed.records = await patches.apply(chain, records);
    } catch (error) {
      if (error instanceof UnopenedError) throw error;
      unpatched ??= error instanceof Error ? error.message : String(error);
      replayed.records = records.remove(chain.last.key);
    }
    replayed.records = makeRoom(replayed.records);
  }

  async function result(
    status: FoundLog["status"],
    droppedBytes: number,
    problem: string | null,
    isTorn = false,
  ): Promise<FoundLog> {
    for (const chain of patches.open()) await applyPatches(chain);
    const found = {
      status: unpatched === null ? status : "damaged",
      life,
      records: makeRoom(await replayed.all(giveWay)),
      droppedBytes,
      ...(droppedBytes > 0 && { droppedAt: offset - droppedBytes }),
      ...(policyEntries && { policyEntries }),
      ...(patches.hasPatches && { hasPatches: true }),
      ...(isTorn && unpatched === null && { isTorn }),
      problem: problem ?? unpatched,
    };
    return Object.defineProperty(found, "votes", VOTES) as FoundLog;
  }

  async function moveOn(next: IncarnationState): Promise<void> {
    const [from, to] = [life?.membership?.configuration, next.membership?.configuration];
    life = next;
    const isKept =
      from === undefined || to === undefined || to.epoch <= from.epoch ? null : keptKeys(next.node, from, to);
    if (isKept !== null) replayed.records = await (await replayed.all(giveWay)).only(isKept, giveWay);
  }

  for (let isLast = false; !isLast;) {
    let piece: Uint8Array;
    try {
      piece = await disk.read(offset, bytesPerRead);
    } catch (error) {
      // Whoever took that for damage would write a new log in place of a good one.
      if (error instanceof UnopenedError) throw error;
      return result("damaged", rest.length, error instanceof Error ? error.message : String(error));
    }
    offset += piece.length;
    isLast = piece.length < bytesPerRead;
    const bytes = rest.length === 0 ? piece : Buffer.concat([rest, piece]);
    let position = 0;
    for (;;) {
      const size = format.sizeAt(bytes, position);
      if (size === "incomplete") break;
      const entry = size === "damaged" ? null : format.entryAt(bytes, position, size);
      // The incarnation comes first; without it the beginning of the log is lost.
      if (entry === null || size === "damaged" || (life === null && entry.type !== "life")) {
        const left = bytes.subarray(position);
        const isBlank =
          entry === null && life !== null && (await isBlankToTheEnd(disk, left, offset, bytesPerRead));
        if (isBlank) return result("whole", left.length, null);
        const place = offset - bytes.length + position;
        const lastByte = place + (size === "damaged" ? PREFIX_BYTES : size) - 1;
        const lastSector = left.subarray(Math.max(0, lastByte - (lastByte % SECTOR_BYTES) - place));
        const isTorn = life !== null && (await isBlankToTheEnd(disk, lastSector, offset, bytesPerRead));
        return result("damaged", left.length, `the entry at byte ${place} is not as it was written`, isTorn);
      }
      if (entry.type === "record") {
        const ended = patches.noteWhole(entry.record, offset - bytes.length + position, size);
        if (ended !== null) await applyPatches(ended);
        replayed.add(entry.record, life?.promised !== undefined);
      } else if (entry.type === "patch") {
        const record = patches.notePatch(entry);
        if (record !== null) replayed.add(record, life?.promised !== undefined);
      } else if (entry.type === "entries") {
        if (!(policyEntries ??= new PolicyEntries()).apply(entry.change))
          return result("damaged", bytes.length - position, "the policy's log has a gap");
      } else {
        const { votes: signed = [], ...rest } = entry.life;
        await moveOn(rest);
        for (const sign of signed) replayed.vote(sign);
      }
      position += size;
    }
    rest = bytes.subarray(position);
    replayed.records = makeRoom(replayed.isFull ? await replayed.all(giveWay) : replayed.records);
  }
  if (offset === 0) return result("none", 0, null);
  // A log is created whole, with an incarnation at its beginning.
  if (life === null) return result("damaged", rest.length, "the log ends within its first entry");
  return result("whole", rest.length, null);
}

/** Drops the records and policy entries of a damaged log, since the unreadable part may have replaced or deleted any of them. */
export function withoutOutdated(found: FoundLog): FoundLog {
  const { status, isTorn, life, records, droppedBytes, problem } = found;
  if (status !== "damaged" || isTorn === true) return found;
  return {
    status,
    // Later writes must not get the versions of the dropped records again.
    life: life && { ...life, forgotten: Math.max(life.forgotten, records.counterMax) },
    records: records.emptied(),
    votes: new Set(),
    droppedBytes,
    discarded: records.size,
    problem,
  };
}

async function isBlankToTheEnd(
  disk: Disk,
  bytes: Uint8Array,
  offset: number,
  bytesPerRead: number,
): Promise<boolean> {
  let piece = bytes;
  for (let next = offset; ; next += piece.length) {
    if (piece.some((byte) => byte !== 0)) return false;
    try {
      piece = await disk.read(next, bytesPerRead);
    } catch {
      return false;
    }
    if (piece.length === 0) return true;
  }
}
