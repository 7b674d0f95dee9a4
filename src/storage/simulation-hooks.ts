import type { IncarnationState } from "./wal/log-format.ts";
import type { FoundLog } from "./wal/read-log.ts";
import type { RecordLog } from "./wal/record-log.ts";
import type { SnapshotFiles } from "./wal/snapshot-file.ts";
import type { WireFormat } from "../wire/codec.ts";
import type { Hooks } from "../base/hooks.ts";

/** The hook points, and what a simulation replaces or watches of wire formats and files. The package exports it as `Hooks`. */
export interface SimulationHooks extends Hooks {
  readonly journal?: JournalWitness | undefined;
  /** The versions of messages that the node speaks, in place of those of this release. */
  readonly wireFormats?: readonly WireFormat[] | undefined;
  /** Where snapshots are, in place of the files of the computer. */
  readonly files?: SnapshotFiles | undefined;
}

/** Compares what a journal is relied on for with what is found in it later. */
export interface JournalWitness {
  /** What a node has found in its journal. */
  found(log: FoundLog): void;
  /** The journal has been written anew, and begins with this incarnation. Returns what the node is to use in its place. */
  watch(log: RecordLog, incarnationState: IncarnationState): RecordLog;
}
